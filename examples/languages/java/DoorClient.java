// Sends a request to stint-door, and prints the reply.
// SPDX-License-Identifier: MPL-2.0
import org.zeromq.ZMQ;

public class DoorClient {
    public static void main(String[] args) {
        try (var context = ZMQ.context(1); var socket = context.socket(ZMQ.REQ)) {
            socket.setReceiveTimeOut(10_000); // a task that fails gets no reply
            socket.setLinger(0);
            socket.connect("tcp://127.0.0.1:5555");
            socket.send(args[0]);
            var result = socket.recvStr();
            if (result == null) {
                throw new IllegalStateException("no reply within 10 seconds");
            }
            System.out.println(result);
        }
    }
}
