import com.fasterxml.jackson.annotation.JsonInclude;
import org.openapitools.client.ApiClient;
import org.openapitools.client.api.DefaultApi;
import org.openapitools.client.model.Patch;
import org.openapitools.client.model.PatchRequest;

/** Sends `null` in the guide's way to the URL in its argument, and prints what the node has received. */
public class SendNull {
    public static void main(String[] arguments) throws Exception {
        var client = new ApiClient().setObjectMapper(Guide.MAPPER);
        client.updateBaseUri(arguments[0]);

        var patch = new Patch() { @Override @JsonInclude public String getOwner() { return null; } };

        System.out.println(new DefaultApi(client).patch(new PatchRequest().value(patch), null).getReceived());
    }
}
