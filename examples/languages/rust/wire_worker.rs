// Serves a group with the wire protocol.
// SPDX-License-Identifier: MPL-2.0
use std::{collections::HashMap, error::Error};
use stp::{Session, Value, Value::*};

fn work(payload: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    if payload.is_empty() {
        return Err("the payload is empty".into());
    }
    Ok(payload.to_ascii_uppercase())
}

fn numbers(numbers: &[u64]) -> Value {
    List(numbers.iter().copied().map(Number).collect())
}

// The element has the task, the fence, the verdict, and the frame of the body.
fn report(
    session: &Session,
    request: u64,
    (element, body): &([u64; 4], Vec<u8>),
) -> stp::Result<()> {
    let fields = [("r", Number(request)), ("t", List(vec![numbers(element)]))];
    session.post(stp::RESULT, &fields, &[body])
}

fn main() -> stp::Result<()> {
    let worker = stp::random();
    // By request, until the broker has them on its disk
    let mut results = HashMap::<u64, ([u64; 4], Vec<u8>)>::new();
    let mut request = 0;
    loop {
        let session = Session::new()?;
        let held = results.values().map(|(element, _)| numbers(&element[..2]));
        let ready = [
            ("r", Number(0)),
            ("w", Number(worker)),
            ("h", List(vec![Bytes("upper".into())])),
            ("c", Number(1)),
            ("t", List(held.collect())),
        ];
        session.post(stp::READY, &ready, &[])?;
        for (number, result) in &results {
            report(&session, *number, result)?;
        }
        while let Some(message) = session.receive()? {
            if message.command == stp::ACCEPTED {
                results.remove(&message.field("r").number());
            } else if message.command == stp::TASK {
                for task in message.field("t").list().iter().map(Value::list) {
                    let (verdict, body) = match work(message.body(task.get(3))) {
                        Ok(result) => (0, result),                   // done
                        Err(error) => (1, error.to_string().into()), // failed
                    };
                    request += 1;
                    results.insert(
                        request,
                        ([task[0].number(), task[1].number(), verdict, 1], body),
                    );
                    report(&session, request, &results[&request])?;
                }
            }
        }
    }
}
