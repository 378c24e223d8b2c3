// Sends a request to stint-door, and prints the reply.
// SPDX-License-Identifier: MPL-2.0
fn main() -> Result<(), Box<dyn std::error::Error>> {
    let payload = std::env::args().nth(1).expect("a payload");
    let socket = zmq::Context::new().socket(zmq::REQ)?;
    socket.set_rcvtimeo(10_000)?; // a task that fails gets no reply
    socket.set_linger(0)?;
    socket.connect("tcp://127.0.0.1:5555")?;
    socket.send(&payload, 0)?;
    let result = socket.recv_bytes(0).or(Err("no reply within 10 seconds"))?;
    println!("{}", String::from_utf8_lossy(&result));
    Ok(())
}
