// Pushes a task with the wire protocol, and prints its result.
// SPDX-License-Identifier: MPL-2.0
use stp::{Session, Value::*};

const DONE: u64 = 4;

fn main() -> stp::Result<()> {
    let payload = std::env::args().nth(1).expect("a payload");
    let push = [
        ("r", Number(1)),
        ("g", Bytes("upper".into())),
        ("p", Number(stp::random())), // a push that is repeated with this number adds no task
        ("s", Number(1)),
        ("t", List(vec![Number(1)])),
    ];
    let mut task = 0;
    loop {
        let session = Session::new()?;
        let collect =
            |task| session.post(stp::COLLECT, &[("r", Number(2)), ("i", Number(task))], &[]);
        match task {
            0 => session.post(stp::PUSH, &push, &[payload.as_bytes()])?,
            _ => collect(task)?,
        }
        while let Some(message) = session.receive()? {
            if message.command == stp::ACCEPTED {
                task = message.field("i").number();
                collect(task)?;
            } else if message.command == stp::OUTCOME {
                let outcome = message.field("t").list()[0].list();
                let body = String::from_utf8_lossy(message.body(outcome.get(4)));
                if outcome[2].number() != DONE {
                    return Err(format!("task {task} has failed: {body}").into());
                }
                println!("{body}");
                return Ok(());
            }
        }
    }
}
