// Runs one task for stint-worker --exec. An exit code other than 0 fails the attempt.
// SPDX-License-Identifier: MPL-2.0
use std::io::{self, Read, Write};

fn main() -> Result<(), Box<dyn std::error::Error>> {
    let mut payload = Vec::new();
    io::stdin().read_to_end(&mut payload)?;
    if payload.is_empty() {
        return Err("the payload is empty".into());
    }
    Ok(io::stdout().write_all(&payload.to_ascii_uppercase())?)
}
