// Pushes a task over HTTP, and prints its result.
// SPDX-License-Identifier: MPL-2.0
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

public class HttpTaskClient {
    public static void main(String[] args) throws Exception {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:7119/api/push/upper?wait=10s"))
            .header("X-Stint", "1")
            .POST(BodyPublishers.ofString(args[0]))
            .build();
        var answer = HttpClient.newHttpClient().send(request, BodyHandlers.ofString());
        if (answer.statusCode() != 200) { // 202: it has not ended yet
            System.err.println(answer.statusCode() + " " + answer.body());
            System.exit(1);
        }
        System.out.println(answer.body());
    }
}
