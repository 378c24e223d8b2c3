// Answers the requests of stint-door, as a Paranoid Pirate worker (ZeroMQ RFC 6).
// SPDX-License-Identifier: MPL-2.0
const READY: &str = "\x01";
const HEARTBEAT: &str = "\x02";

fn main() -> zmq::Result<()> {
    let socket = zmq::Context::new().socket(zmq::DEALER)?;
    socket.set_rcvtimeo(1000)?;
    socket.connect("tcp://127.0.0.1:5556")?;
    socket.send(READY, 0)?;
    loop {
        if let Ok([address, empty, payload]) = socket.recv_multipart(0).as_deref() {
            socket.send_multipart([address, empty, &payload.to_ascii_uppercase()], 0)?;
        } else {
            socket.send(HEARTBEAT, 0)?; // also registers the worker after a restart of the door
        }
    }
}
