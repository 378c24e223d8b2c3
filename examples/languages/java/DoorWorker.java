// Answers the requests of stint-door, as a Paranoid Pirate worker (ZeroMQ RFC 6).
// SPDX-License-Identifier: MPL-2.0
import org.zeromq.ZMQ;

public class DoorWorker {
    static final String READY = "\1", HEARTBEAT = "\2";

    public static void main(String[] args) {
        try (var context = ZMQ.context(1); var socket = context.socket(ZMQ.DEALER)) {
            socket.setReceiveTimeOut(1000);
            socket.setLinger(0);
            socket.connect("tcp://127.0.0.1:5556");
            socket.send(READY);
            while (true) {
                var address = socket.recv();
                if (address != null && socket.hasReceiveMore()) {
                    socket.recv(); // an empty frame
                    var result = socket.recvStr().toUpperCase();
                    socket.sendMore(address);
                    socket.sendMore("");
                    socket.send(result);
                } else {
                    socket.send(HEARTBEAT); // also registers the worker after a restart of the door
                }
            }
        }
    }
}
