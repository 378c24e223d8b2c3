// Posts a request to stint-web. For HTTPS or a proxy, use a crate such as ureq instead.
// SPDX-License-Identifier: MPL-2.0
use std::io::{self, BufRead, BufReader, Read, Write};
use std::{collections::HashMap, net::TcpStream, time::Duration};

const SERVER: &str = "127.0.0.1:7119";

pub struct Answer {
    pub status: u16,
    pub headers: HashMap<String, String>, // with names in lower case
    pub body: Vec<u8>,
}

pub fn post(path: &str, body: &[u8]) -> io::Result<Answer> {
    let mut stream = TcpStream::connect(SERVER)?;
    stream.set_read_timeout(Some(Duration::from_secs(60)))?;
    let head = format!(
        "POST /api/{path} HTTP/1.0\r\nHost: {SERVER}\r\nX-Stint: 1\r\nContent-Length: {}\r\n\r\n",
        body.len()
    );
    stream.write_all(&[head.as_bytes(), body].concat())?;

    let mut stream = BufReader::new(stream);
    let mut lines = stream.by_ref().lines();
    let mut next_line = || lines.next().ok_or(io::ErrorKind::UnexpectedEof)?;
    let status = next_line()?.get(9..12).and_then(|code| code.parse().ok());
    let status = status.ok_or(io::ErrorKind::InvalidData)?;
    let mut headers = HashMap::new();
    while let Some((name, value)) = next_line()?.split_once(": ") {
        headers.insert(name.to_lowercase(), value.to_string());
    }
    let size = headers
        .get("content-length")
        .and_then(|size| size.parse().ok());
    let mut body = vec![0; size.unwrap_or(0)];
    stream.read_exact(&mut body)?;
    Ok(Answer {
        status,
        headers,
        body,
    })
}
