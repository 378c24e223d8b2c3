// Pushes a task over HTTP, and prints its result.
// SPDX-License-Identifier: MPL-2.0
mod http;

fn main() -> std::io::Result<()> {
    let payload = std::env::args().nth(1).expect("a payload");
    let answer = http::post("push/upper?wait=10s", payload.as_bytes())?;
    let body = String::from_utf8_lossy(&answer.body);
    if answer.status != 200 {
        eprintln!("{} {body}", answer.status); // 202: it has not ended yet
        std::process::exit(1);
    }
    println!("{body}");
    Ok(())
}
