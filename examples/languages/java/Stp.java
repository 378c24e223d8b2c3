// A session with the broker, as common/PROTOCOL.md describes it.
// SPDX-License-Identifier: MPL-2.0
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.msgpack.core.MessagePack;
import org.msgpack.core.MessagePacker;
import org.msgpack.value.ArrayValue;
import org.msgpack.value.Value;
import org.zeromq.ZFrame;
import org.zeromq.ZMQ;
import org.zeromq.ZMsg;

class Stp implements AutoCloseable {
    static final byte PUSH = 0x01, COLLECT = 0x03, READY = 0x21, RESULT = 0x23, HEARTBEAT = 0x41,
        BYE = 0x42, ACCEPTED = 0x61, TASK = 0x62, OUTCOME = 0x63, FULL = 0x67, ERROR = 0x68;

    record Message(byte command, Map<String, Value> fields, ZFrame[] frames) {
        long number(String name) {
            return fields.containsKey(name) ? fields.get(name).asIntegerValue().asLong() : 0;
        }

        String text(String name) {
            return fields.containsKey(name) ? fields.get(name).toString() : "";
        }

        List<ArrayValue> elements() {
            return fields.get("t").asArrayValue().list().stream().map(Value::asArrayValue).toList();
        }

        // Returns a body as a text: its bytes, or the frame with its number.
        String body(Value value) {
            if (value.isIntegerValue()) {
                return new String(frames[value.asIntegerValue().asInt()].getData(), UTF_8);
            }
            return value.isNilValue() ? "" : new String(value.asRawValue().asByteArray(), UTF_8);
        }
    }

    private static final ZMQ.Context CONTEXT = ZMQ.context(1);
    private final ZMQ.Socket socket = CONTEXT.socket(ZMQ.DEALER);

    Stp() {
        socket.setLinger(0);
        socket.setReceiveTimeOut(3000);
        socket.connect("tcp://127.0.0.1:5570");
    }

    // Sends a message. In the fields, the body 1 stands for the first frame.
    void post(byte command, Map<String, ?> fields, String... frames) throws IOException {
        var header = MessagePack.newDefaultBufferPacker();
        header.writePayload(new byte[] {'S', 'T', 'P', 1, command}).packMapHeader(fields.size());
        for (var field : fields.entrySet()) {
            pack(header.packString(field.getKey()), field.getValue());
        }
        var message = ZMsg.newStringMsg(frames);
        message.push(header.toByteArray());
        message.send(socket);
    }

    private static void pack(MessagePacker packer, Object value) throws IOException {
        if (value instanceof List<?> list) {
            packer.packArrayHeader(list.size());
            for (var element : list) {
                pack(packer, element);
            }
        } else if (value instanceof Number number) {
            packer.packLong(number.longValue());
        } else {
            packer.packString((String) value);
        }
    }

    // Returns the next message, or null if a new session is needed.
    Message receive() throws IOException, InterruptedException {
        for (ZMsg frames; (frames = ZMsg.recvMsg(socket)) != null; post(HEARTBEAT, Map.of())) {
            var header = frames.getFirst().getData();
            var message = new Message(header[4], new HashMap<>(), frames.toArray(ZFrame[]::new));
            var map = MessagePack.newDefaultUnpacker(header, 5, header.length - 5);
            for (int left = map.hasNext() ? map.unpackMapHeader() : 0; left > 0; left--) {
                message.fields.put(map.unpackString(), map.unpackValue());
            }
            if (message.number("u") > 0) {
                socket.setReceiveTimeOut((int) (message.number("u") * message.number("y")));
            }
            if (header[4] == BYE || header[4] == FULL || message.text("e").equals("stopping")) {
                Thread.sleep(message.number("d") + 800 + (long) (400 * Math.random()));
                return null;
            } else if (header[4] == ERROR) {
                throw new IOException(message.text("e") + ": " + message.text("m"));
            } else if (header[4] != HEARTBEAT) {
                return message;
            }
        }
        return null;
    }

    @Override
    public void close() {
        socket.close();
    }
}
