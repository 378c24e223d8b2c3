// Serves a group with the wire protocol.
// SPDX-License-Identifier: MPL-2.0
import java.io.IOException;
import java.security.SecureRandom;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

public class WireWorker {
    static String work(String payload) {
        if (payload.isEmpty()) {
            throw new IllegalArgumentException("the payload is empty");
        }
        return payload.toUpperCase();
    }

    record Result(long task, long fence, int verdict, String body) {
        static Result run(long task, long fence, String payload) {
            try {
                return new Result(task, fence, 0, work(payload)); // verdict 0: done
            } catch (RuntimeException error) {
                return new Result(task, fence, 1, error.toString()); // verdict 1: failed
            }
        }

        void report(Stp stp, long request) throws IOException {
            var element = List.of(task, fence, verdict, 1);
            stp.post(Stp.RESULT, Map.of("r", request, "t", List.of(element)), body);
        }
    }

    public static void main(String[] args) throws Exception {
        long worker = new SecureRandom().nextLong(1, Long.MAX_VALUE);
        var results = new HashMap<Long, Result>(); // by request, until the broker has them on its disk
        long request = 0;
        while (true) {
            try (var stp = new Stp()) {
                var held = results.values().stream().map(it -> List.of(it.task, it.fence)).toList();
                stp.post(Stp.READY, Map.of("r", 0, "w", worker, "h", List.of("upper"), "c", 1, "t", held));
                for (var result : results.entrySet()) {
                    result.getValue().report(stp, result.getKey());
                }
                for (Stp.Message message; (message = stp.receive()) != null; ) {
                    if (message.command() == Stp.ACCEPTED) {
                        results.remove(message.number("r"));
                    } else if (message.command() == Stp.TASK) {
                        for (var element : message.elements()) {
                            long task = element.get(0).asIntegerValue().asLong();
                            long fence = element.get(1).asIntegerValue().asLong();
                            var result = Result.run(task, fence, message.body(element.getOrNilValue(3)));
                            results.put(++request, result);
                            result.report(stp, request);
                        }
                    }
                }
            }
        }
    }
}
