// Pushes a task with the command stint, and prints its result.
// SPDX-License-Identifier: MPL-2.0
use std::io::{self, Write};
use std::process::{exit, Command, Stdio};

fn main() -> io::Result<()> {
    let payload = std::env::args().nth(1).expect("a payload");
    let mut stint = Command::new("stint")
        .args(["push", "--wait", "upper", "-"])
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .spawn()?;
    stint.stdin.take().unwrap().write_all(payload.as_bytes())?;
    let output = stint.wait_with_output()?;
    if !output.status.success() {
        exit(1); // stint has printed the reason
    }
    println!("{}", String::from_utf8_lossy(&output.stdout));
    Ok(())
}
