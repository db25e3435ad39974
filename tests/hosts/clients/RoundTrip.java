import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Collection;
import java.util.Map;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.DefaultApi;
import org.openapitools.client.model.RefusalReply;

/** Sends each sample on stdin through the generated client to the URL in its argument, and prints what the client has made of the reply. */
public class RoundTrip {
    static final ObjectMapper MAPPER = Guide.MAPPER;

    public static void main(String[] arguments) throws Exception {
        var client = new ApiClient().setObjectMapper(MAPPER);
        client.updateBaseUri(arguments[0]);
        var api = new DefaultApi(client);

        var input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        var output = new PrintStream(System.out, true, StandardCharsets.UTF_8);

        for (String line : input.lines().toList()) {
            try {
                Object reply = call(api, MAPPER.readTree(line));
                checkFields(reply);
                output.println(MAPPER.writeValueAsString(reply));
            } catch (Exception error) {
                output.println(MAPPER.writeValueAsString(error.toString()));
            }
        }
    }

    /** For the handler `small`, this is `api.small(request, null)`. */
    static Object call(DefaultApi api, JsonNode sample) throws Exception {
        String name = sample.get("handler").asText().replace("_", "");
        Method method = Arrays.stream(DefaultApi.class.getMethods())
                .filter(other -> other.getName().equalsIgnoreCase(name) && other.getParameterCount() == 2)
                .findFirst()
                .orElseThrow();

        // A body that may be left out comes after the key.
        int body = method.getParameterTypes()[0] == String.class ? 1 : 0;
        Object[] values = new Object[2];
        values[body] = MAPPER.readValue(sample.get("request").toString(), method.getParameterTypes()[body]);

        try {
            return method.invoke(api, values);
        } catch (InvocationTargetException error) {
            if (error.getCause() instanceof ApiException refusal && refusal.getCode() == 409) {
                return MAPPER.readValue(refusal.getResponseBody(), RefusalReply.class);
            }
            throw new Exception(error.getCause());
        }
    }

    /** A model keeps the fields that it does not know, which would hide a wrong type. Only `extra` belongs there. */
    static void checkFields(Object value) throws Exception {
        if (value instanceof Collection<?> items) {
            for (Object item : items) checkFields(item);
        } else if (value instanceof Map<?, ?> entries) {
            checkFields(entries.values());
        } else if (value != null && value.getClass().getPackageName().equals(RefusalReply.class.getPackageName())) {
            for (Method getter : value.getClass().getMethods()) {
                if (getter.getName().equals("getAdditionalProperties") && getter.invoke(value) instanceof Map<?, ?> others) {
                    for (Object field : others.keySet()) {
                        if (!field.equals("extra")) throw new Exception("the reply's type has no field " + field);
                    }
                } else if (returnsPart(getter)) {
                    checkFields(getter.invoke(value));
                }
            }
        }
    }

    static boolean returnsPart(Method method) {
        boolean isOfField = method.isAnnotationPresent(JsonProperty.class) && method.getParameterCount() == 0;
        return isOfField || method.getName().equals("getActualInstance");
    }
}
