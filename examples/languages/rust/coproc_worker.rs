// Runs one task after another for stint-worker --coproc.
// SPDX-License-Identifier: MPL-2.0
use std::error::Error;
use std::io::{self, BufRead, Read, Write};

fn work(payload: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    if payload.is_empty() {
        return Err("the payload is empty".into());
    }
    Ok(payload.to_ascii_uppercase())
}

fn main() -> Result<(), Box<dyn Error>> {
    let (mut tasks, mut answers) = (io::stdin().lock(), io::stdout().lock());
    while let Some(line) = tasks.by_ref().lines().next().transpose()? {
        let (size, _) = line.split_once(' ').ok_or("no task")?;
        let mut payload = vec![0; size.parse()?];
        tasks.read_exact(&mut payload)?;
        match work(&payload) {
            Ok(result) => {
                writeln!(answers, "done {}", result.len())?;
                answers.write_all(&result)?;
            }
            Err(error) => writeln!(answers, "retry {}", error.to_string().replace('\n', " "))?,
        }
        answers.flush()?;
    }
    Ok(())
}
