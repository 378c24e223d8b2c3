// Runs tasks over HTTP: several at once, with renewal, steps, cancellation and graceful shutdown.
// SPDX-License-Identifier: MPL-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpHeaders;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Locale;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

public class HttpTaskWorker {
    // This is your code. It must return soon after its thread has been interrupted.
    static byte[] work(Task task) throws Exception {
        if (task.payload().length == 0) {
            throw new IllegalArgumentException("the payload is empty");
        }
        var text = new String(task.payload(), UTF_8);
        return task.step("upper", () -> text.toUpperCase(Locale.ROOT).getBytes(UTF_8));
    }

    static final String API = setting("WORKER_URL", "http://127.0.0.1:7119/api");
    static final String TOKEN = setting("WORKER_TOKEN", "");
    static final String GROUPS = setting("WORKER_GROUPS", "upper");
    static final String OFFERS = setting("WORKER_OFFERS", ""); // of each slot
    static final String NAME = setting("WORKER_NAME",
        String.format("%.50s/%s", setting("HOSTNAME", "java"), ProcessHandle.current().pid()));
    static final int SLOTS = number("WORKER_SLOTS", "4");
    static final long LEASE_MS = 1000L * number("WORKER_LEASE", "30");
    static final long GRACE_MS = 1000L * number("WORKER_GRACE", "20");

    static final HttpClient HTTP = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    static final byte[] EMPTY = {};
    static final Set<Thread> WORKING = ConcurrentHashMap.newKeySet();
    static final CountDownLatch SERVING = new CountDownLatch(SLOTS);
    static volatile boolean stopping; // the worker begins no further task or step
    static volatile boolean overdue; // the grace period is over
    static volatile int exitStatus;

    static String setting(String name, String fallback) {
        var value = System.getenv(name);
        return value == null || value.isEmpty() ? fallback : value;
    }

    static int number(String name, String fallback) {
        if (!setting(name, fallback).matches("[1-9][0-9]{0,8}")) {
            throw new IllegalArgumentException(name + " must be a whole number above 0");
        }
        return Integer.parseInt(setting(name, fallback));
    }

    // Status 0 means that the server did not answer.
    record Answer(int status, HttpHeaders headers, byte[] body) {
        @Override
        public String toString() {
            return status + " " + new String(body, UTF_8).strip();
        }
    }

    static Answer send(String path, byte[] body, long timeoutMs) throws InterruptedException {
        var request = HttpRequest.newBuilder(URI.create(API + "/" + path))
            .header("X-Stint", "1")
            .timeout(Duration.ofMillis(timeoutMs))
            .POST(BodyPublishers.ofByteArray(body));
        if (!TOKEN.isEmpty()) {
            request.header("Authorization", "Bearer " + TOKEN);
        }
        try {
            var response = HTTP.send(request.build(), BodyHandlers.ofByteArray());
            return new Answer(response.statusCode(), response.headers(), response.body());
        } catch (IOException error) {
            return new Answer(0, null, error.toString().getBytes(UTF_8));
        }
    }

    // Repeats a request while the failure is temporary. A step that finds no room must not wait for
    // it, because that would keep its slot from the tasks that can make room.
    static Answer post(String path, byte[] body) throws InterruptedException {
        while (true) {
            var answer = send(path, body, 60_000);
            boolean full = answer.status == 429 && !path.startsWith("begin-step/");
            if ((answer.status != 0 && answer.status < 500 && !full) || (stopping && path.startsWith("take/"))) {
                return answer;
            }
            System.err.println(path + ": " + answer);
            Thread.sleep(ThreadLocalRandom.current().nextLong(500, 1000));
        }
    }

    // Defers a task without using an attempt.
    static class Later extends Exception {
        private static final long serialVersionUID = 1;
    }

    // The headers are Stint-Task, Stint-Group, Stint-Fence, Stint-Attempt and Stint-Meta.
    record Task(byte[] payload, HttpHeaders headers, String receipt) {
        // Returns the result that an earlier attempt has recorded, or else runs the function and
        // records its result. Each step of a task needs a name of its own.
        byte[] step(String name, Callable<byte[]> function) throws Exception {
            var path = receipt + "/" + URLEncoder.encode(name, UTF_8);
            var answer = stopping ? null : post("begin-step/" + path, EMPTY);
            if (answer == null || answer.status == 429) {
                throw new Later();
            }
            if (answer.status == 200) {
                return answer.body;
            }
            if (answer.status == 204) {
                var result = function.call();
                answer = post("end-step/" + path, result);
                if (answer.status == 204) {
                    return result;
                }
            }
            throw new IOException(answer.toString());
        }
    }

    // Renews the lease while the thread runs. Interrupts it when the attempt is over: the task was
    // cancelled, or its lease or time limit has run out. An outage does not end the work.
    static void renew(Task task, Thread thread) throws InterruptedException {
        for (thread.join(LEASE_MS / 3); thread.isAlive();) {
            var answer = send("keep/" + task.receipt, EMPTY, LEASE_MS / 3);
            if (Set.of(401, 403, 409).contains(answer.status)) {
                System.err.println(task.receipt + ": " + answer);
                thread.interrupt();
                thread.join();
            }
            thread.join(answer.status == 204 ? LEASE_MS / 3 : 500);
        }
    }

    // Interrupts the thread if it still runs at the time limit.
    static void limit(Thread thread, long limitMs) {
        Thread.startVirtualThread(new FutureTask<>(() -> {
            thread.join(limitMs);
            thread.interrupt();
            return null;
        }));
    }

    // Reports even a cancelled attempt, so that the broker knows that it has stopped.
    static void run(Task task) throws InterruptedException {
        var outcome = new FutureTask<>(() -> work(task));
        var thread = new Thread(outcome, task.receipt);
        WORKING.add(thread);
        thread.start();
        task.headers.firstValueAsLong("Stint-Time-Limit").ifPresent(limitMs -> limit(thread, limitMs));
        renew(task, thread);
        WORKING.remove(thread);
        var path = "fail/" + task.receipt;
        var reason = new StringWriter();
        try {
            var result = outcome.get();
            var answer = post("done/" + task.receipt, result == null ? EMPTY : result);
            if (answer.status == 204) {
                return;
            }
            reason.write(answer.toString());
        } catch (ExecutionException error) {
            error.getCause().printStackTrace(new PrintWriter(reason));
            if (error.getCause() instanceof Later || overdue) {
                path = "later/" + task.receipt + "?again=1s";
            }
        }
        System.err.println(task.receipt + ": " + reason);
        post(path, reason.toString().getBytes(UTF_8));
    }

    // Runs one task at a time. The wait of a take is short and never interrupted, because a task
    // that is on its way would be stuck until its lease ends.
    static void serve() throws InterruptedException, IOException {
        var take = "take/" + GROUPS + "?wait=3s&lease=" + LEASE_MS + "ms"
            + "&name=" + URLEncoder.encode(NAME, UTF_8)
            + (OFFERS.isEmpty() ? "" : "&offers=" + URLEncoder.encode(OFFERS, UTF_8));
        while (!stopping) {
            var answer = post(take, EMPTY);
            if (answer.status == 200) {
                var receipt = answer.headers.firstValue("Stint-Receipt").orElseThrow();
                if (stopping) {
                    post("later/" + receipt + "?again=0", EMPTY);
                } else {
                    run(new Task(answer.body, answer.headers, receipt));
                }
            } else if (answer.status != 204 && !stopping) {
                throw new IOException(answer.toString());
            }
        }
    }

    // Runs after SIGTERM, SIGINT or System.exit.
    static void shutDown() {
        stopping = true;
        System.err.println("stopping");
        try {
            if (!SERVING.await(GRACE_MS, TimeUnit.MILLISECONDS)) {
                overdue = true;
                WORKING.forEach(Thread::interrupt);
            }
            Runtime.getRuntime().halt(SERVING.await(5, TimeUnit.SECONDS) ? exitStatus : 1);
        } catch (InterruptedException error) {
            Runtime.getRuntime().halt(1);
        }
    }

    public static void main(String[] args) {
        Runtime.getRuntime().addShutdownHook(new Thread(HttpTaskWorker::shutDown));
        for (int slot = 0; slot < SLOTS; slot++) {
            new Thread(() -> {
                try {
                    serve();
                } catch (Exception error) {
                    System.err.println(error);
                    exitStatus = 1;
                } finally {
                    SERVING.countDown();
                }
                System.exit(exitStatus);
            }).start();
        }
    }
}
