// Takes tasks over HTTP, and reports how they end.
// SPDX-License-Identifier: MPL-2.0
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

public class HttpTaskWorker {
    static final HttpClient HTTP = HttpClient.newHttpClient();

    static String work(String payload) {
        if (payload.isEmpty()) {
            throw new IllegalArgumentException("the payload is empty");
        }
        return payload.toUpperCase();
    }

    // Repeats a request until the server answers it.
    static HttpResponse<String> post(String path, String body) throws InterruptedException {
        var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:7119/api/" + path))
            .header("X-Stint", "1")
            .timeout(Duration.ofMinutes(1))
            .POST(BodyPublishers.ofString(body))
            .build();
        for (;; Thread.sleep(1000)) {
            try {
                var answer = HTTP.send(request, BodyHandlers.ofString());
                if (answer.statusCode() < 300 || answer.statusCode() == 409) { // 409: the attempt has ended meanwhile
                    return answer;
                }
                System.err.println(answer.statusCode() + " " + answer.body());
                if (answer.statusCode() < 500) {
                    System.exit(1);
                }
            } catch (IOException error) {
                System.err.println(error);
            }
        }
    }

    public static void main(String[] args) throws InterruptedException {
        while (true) {
            var task = post("take/upper?wait=20s&lease=30s", "");
            if (task.statusCode() == 200) {
                var receipt = task.headers().firstValue("Stint-Receipt").orElseThrow();
                try {
                    post("done/" + receipt, work(task.body()));
                } catch (RuntimeException error) {
                    post("fail/" + receipt, error.toString());
                }
            }
        }
    }
}
