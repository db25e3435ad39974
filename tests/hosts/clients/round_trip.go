// Sends each sample on stdin through the generated client to the URL in its argument, and prints what the client has made of the reply.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"reflect"
	"strings"

	"restock/awkward"
)

type sample struct {
	Handler string
	Request json.RawMessage
}

func main() {
	config := awkward.NewConfiguration()
	config.Servers = awkward.ServerConfigurations{{URL: os.Args[1]}}
	api := reflect.ValueOf(awkward.NewAPIClient(config).DefaultAPI)

	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var next sample
		if err := json.Unmarshal(lines.Bytes(), &next); err != nil {
			log.Fatal(err)
		}

		text, err := roundTrip(api, next)
		if err != nil {
			text, _ = json.Marshal(err.Error())
		}
		fmt.Println(string(text))
	}
}

// For the handler `small`, this is `api.Small(ctx).SmallRequest(request).Execute()`.
func roundTrip(api reflect.Value, next sample) ([]byte, error) {
	name := ""
	for _, word := range strings.Split(next.Handler, "_") {
		name += strings.ToUpper(word[:1]) + word[1:]
	}

	call := api.MethodByName(name).Call([]reflect.Value{reflect.ValueOf(context.Background())})[0]
	withBody := call.MethodByName(name + "Request")
	request := reflect.New(withBody.Type().In(0))
	if err := json.Unmarshal(next.Request, request.Interface()); err != nil {
		return nil, err
	}

	// `run` takes this function from the guide.
	fillEmpty(request)

	results := withBody.Call([]reflect.Value{request.Elem()})[0].MethodByName("Execute").Call(nil)
	reply := results[0].Interface()

	if err, failed := results[2].Interface().(error); failed {
		var refusal *awkward.GenericOpenAPIError
		if !errors.As(err, &refusal) || refusal.Model() == nil {
			return nil, err
		}
		reply = refusal.Model()
	}

	if field := untypedField(reflect.ValueOf(reply)); field != "" {
		return nil, fmt.Errorf("the reply's type has no field %q", field)
	}
	return json.Marshal(reply)
}

// A model keeps the fields that it does not know, which would hide a wrong type. Only `extra` belongs there.
func untypedField(value reflect.Value) string {
	var parts []reflect.Value

	switch value.Kind() {
	case reflect.Pointer, reflect.Interface:
		parts = append(parts, value.Elem())
	case reflect.Slice:
		for index := 0; index < value.Len(); index++ {
			parts = append(parts, value.Index(index))
		}
	case reflect.Map:
		for _, key := range value.MapKeys() {
			parts = append(parts, value.MapIndex(key))
		}
	case reflect.Struct:
		for index := 0; index < value.NumField(); index++ {
			parts = append(parts, value.Field(index))
		}
		if others := value.FieldByName("AdditionalProperties"); others.IsValid() {
			for _, key := range others.MapKeys() {
				if key.String() != "extra" {
					return key.String()
				}
			}
		}
	}

	for _, part := range parts {
		if field := untypedField(part); field != "" {
			return field
		}
	}
	return ""
}
