// Pushes a task with the wire protocol, and prints its result.
// SPDX-License-Identifier: MPL-2.0
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;

public class WireClient {
    static final int DONE = 4;

    public static void main(String[] args) throws Exception {
        // A push that is repeated with this number adds no task.
        long producer = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        long task = 0;
        while (true) {
            try (var stp = new Stp()) {
                if (task != 0) {
                    stp.post(Stp.COLLECT, Map.of("r", 2, "i", task));
                } else {
                    var push = Map.of("r", 1, "g", "upper", "p", producer, "s", 1, "t", List.of(1));
                    stp.post(Stp.PUSH, push, args[0]);
                }
                for (Stp.Message message; (message = stp.receive()) != null; ) {
                    if (message.command() == Stp.ACCEPTED) {
                        task = message.number("i");
                        stp.post(Stp.COLLECT, Map.of("r", 2, "i", task));
                    } else if (message.command() == Stp.OUTCOME) {
                        var outcome = message.elements().get(0);
                        var body = message.body(outcome.getOrNilValue(4));
                        if (outcome.get(2).asIntegerValue().asInt() != DONE) {
                            System.err.println("task " + task + " has failed: " + body);
                            System.exit(1);
                        }
                        System.out.println(body);
                        System.exit(0);
                    }
                }
            }
        }
    }
}
