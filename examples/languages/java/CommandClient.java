// Pushes a task with the command stint, and prints its result.
// SPDX-License-Identifier: MPL-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

public class CommandClient {
    public static void main(String[] args) throws Exception {
        var stint = new ProcessBuilder("stint", "push", "--wait", "upper", "-")
            .redirectError(ProcessBuilder.Redirect.INHERIT)
            .start();
        try (var payload = stint.getOutputStream()) {
            payload.write(args[0].getBytes(UTF_8));
        }
        var result = new String(stint.getInputStream().readAllBytes(), UTF_8);
        if (stint.waitFor() != 0) {
            System.exit(1); // stint has printed the reason
        }
        System.out.println(result);
    }
}
