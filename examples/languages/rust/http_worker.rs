// Takes tasks over HTTP, and reports how they end.
// SPDX-License-Identifier: MPL-2.0
mod http;

use std::{error::Error, thread::sleep, time::Duration};

fn work(payload: &[u8]) -> Result<Vec<u8>, Box<dyn Error>> {
    if payload.is_empty() {
        return Err("the payload is empty".into());
    }
    Ok(payload.to_ascii_uppercase())
}

/// Repeats a request until the server answers it.
fn post(path: &str, body: &[u8]) -> http::Answer {
    loop {
        match http::post(path, body) {
            // 409: the attempt has ended meanwhile
            Ok(answer) if matches!(answer.status, 200 | 204 | 409) => return answer,
            Ok(http::Answer { status, body, .. }) => {
                eprintln!("{status} {}", String::from_utf8_lossy(&body));
                if status < 500 {
                    std::process::exit(1);
                }
            }
            Err(error) => eprintln!("{error}"),
        }
        sleep(Duration::from_secs(1));
    }
}

fn main() {
    loop {
        let task = post("take/upper?wait=20s&lease=30s", b"");
        if let Some(receipt) = task.headers.get("stint-receipt") {
            match work(&task.body) {
                Ok(result) => post(&format!("done/{receipt}"), &result),
                Err(error) => post(&format!("fail/{receipt}"), error.to_string().as_bytes()),
            };
        }
    }
}
