// Runs one task after another for stint-worker --coproc.
// SPDX-License-Identifier: MPL-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;

public class CoprocWorker {
    static String work(String payload) {
        if (payload.isEmpty()) {
            throw new IllegalArgumentException("the payload is empty");
        }
        return payload.toUpperCase();
    }

    // Returns the first word of the next line, or -1 when the worker stops.
    // A Reader would take the beginning of the payload, too.
    static int readSize() throws IOException {
        var line = new StringBuilder();
        for (int next; (next = System.in.read()) != '\n'; line.append((char) next)) {
            if (next < 0) {
                return -1;
            }
        }
        return Integer.parseInt(line.substring(0, line.indexOf(" ")));
    }

    public static void main(String[] args) throws IOException {
        for (int size; (size = readSize()) >= 0; System.out.flush()) {
            var payload = new String(System.in.readNBytes(size), UTF_8);
            try {
                var result = work(payload).getBytes(UTF_8);
                System.out.print("done " + result.length + "\n");
                System.out.write(result);
            } catch (RuntimeException error) {
                System.out.print("retry " + error.toString().replace('\n', ' ') + "\n");
            }
        }
    }
}
