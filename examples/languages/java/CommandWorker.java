// Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
// SPDX-License-Identifier: MPL-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

public class CommandWorker {
    public static void main(String[] args) throws Exception {
        var payload = new String(System.in.readAllBytes(), UTF_8);
        if (payload.isEmpty()) {
            throw new IllegalArgumentException("the payload is empty");
        }
        System.out.write(payload.toUpperCase().getBytes(UTF_8));
    }
}
