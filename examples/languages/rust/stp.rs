// A session with the broker, as common/PROTOCOL.md describes it.
// SPDX-License-Identifier: MPL-2.0
use rmp::{decode, encode, Marker::*};
use std::hash::{BuildHasher, Hasher};
use std::{collections::hash_map::RandomState, error::Error, thread::sleep, time::Duration};
use Value::*;

pub const PUSH: u8 = 0x01;
pub const COLLECT: u8 = 0x03;
pub const READY: u8 = 0x21;
pub const RESULT: u8 = 0x23;
pub const HEARTBEAT: u8 = 0x41;
pub const BYE: u8 = 0x42;
pub const ACCEPTED: u8 = 0x61;
pub const TASK: u8 = 0x62;
pub const OUTCOME: u8 = 0x63;
pub const FULL: u8 = 0x67;
pub const ERROR: u8 = 0x68;

pub type Result<T> = std::result::Result<T, Box<dyn Error>>;

/// The part of msgpack that the protocol uses. A map that was read is a list of keys and values.
pub enum Value {
    Number(u64),
    Bytes(Vec<u8>),
    List(Vec<Value>),
}

impl Value {
    pub fn number(&self) -> u64 {
        match self {
            Number(number) => *number,
            _ => 0,
        }
    }

    pub fn bytes(&self) -> &[u8] {
        match self {
            Bytes(bytes) => bytes,
            _ => &[],
        }
    }

    pub fn list(&self) -> &[Value] {
        match self {
            List(list) => list,
            _ => &[],
        }
    }

    fn read(input: &mut &[u8]) -> Result<Value> {
        let bytes = |size: u32, input: &mut &[u8]| {
            let (bytes, rest) = input.split_at(size as usize);
            *input = rest;
            Bytes(bytes.to_vec())
        };
        let list = |count: u32, input: &mut &[u8]| {
            (0..count)
                .map(|_| Value::read(input))
                .collect::<Result<_>>()
        };
        Ok(match rmp::Marker::from_u8(input[0]) {
            Null => decode::read_nil(input).map(|()| Bytes(vec![]))?,
            FixStr(_) | Str8 | Str16 | Str32 => bytes(decode::read_str_len(input)?, input),
            Bin8 | Bin16 | Bin32 => bytes(decode::read_bin_len(input)?, input),
            FixArray(_) | Array16 | Array32 => List(list(decode::read_array_len(input)?, input)?),
            FixMap(_) | Map16 | Map32 => List(list(2 * decode::read_map_len(input)?, input)?),
            _ => Number(decode::read_int(input)?),
        })
    }

    fn write(&self, output: &mut Vec<u8>) -> Result<()> {
        match self {
            Number(number) => encode::write_u64(output, *number)?,
            Bytes(text) => encode::write_str(output, std::str::from_utf8(text)?)?,
            List(list) => {
                encode::write_array_len(output, list.len() as u32)?;
                list.iter().try_for_each(|value| value.write(output))?
            }
        }
        Ok(())
    }
}

pub struct Message {
    pub command: u8,
    fields: Value,
    frames: Vec<Vec<u8>>,
}

impl Message {
    pub fn field(&self, name: &str) -> &Value {
        let mut pairs = self.fields.list().chunks(2);
        let pair = pairs.find(|pair| pair[0].bytes() == name.as_bytes());
        pair.map_or(&Number(0), |pair| &pair[1])
    }

    /// Returns a body: its bytes, or the frame with its number.
    pub fn body<'a>(&'a self, value: Option<&'a Value>) -> &'a [u8] {
        match value {
            Some(Number(frame)) => &self.frames[*frame as usize],
            _ => value.map_or(&[], Value::bytes),
        }
    }
}

/// Returns a random number other than 0.
pub fn random() -> u64 {
    RandomState::new().build_hasher().finish() | 1
}

pub struct Session(zmq::Socket);

impl Session {
    pub fn new() -> Result<Session> {
        let socket = zmq::Context::new().socket(zmq::DEALER)?;
        socket.set_linger(0)?;
        socket.set_rcvtimeo(3000)?;
        socket.connect(&std::env::var("STINT_BROKER").or(Err("set STINT_BROKER"))?)?;
        Ok(Session(socket))
    }

    /// Sends a message. In the fields, the body 1 stands for the first frame.
    pub fn post(&self, command: u8, fields: &[(&str, Value)], frames: &[&[u8]]) -> Result<()> {
        let mut header = vec![b'S', b'T', b'P', 1, command];
        encode::write_map_len(&mut header, fields.len() as u32)?;
        for (name, value) in fields {
            encode::write_str(&mut header, name)?;
            value.write(&mut header)?;
        }
        Ok(self
            .0
            .send_multipart([&[&header[..]], frames].concat(), 0)?)
    }

    /// Returns the next message, or none if a new session is needed.
    pub fn receive(&self) -> Result<Option<Message>> {
        while let Ok(frames) = self.0.recv_multipart(0) {
            let command = frames[0][4];
            let fields = match &frames[0][5..] {
                [] => List(vec![]),
                mut map => Value::read(&mut map)?,
            };
            let message = Message {
                command,
                fields,
                frames,
            };
            let number = |name| message.field(name).number();
            let text = |name| String::from_utf8_lossy(message.field(name).bytes());
            if number("u") > 0 {
                self.0.set_rcvtimeo((number("u") * number("y")) as i32)?;
            }
            if command == BYE || command == FULL || text("e") == "stopping" {
                sleep(Duration::from_millis(number("d") + 800 + random() % 400));
                break;
            }
            match command {
                ERROR => return Err(format!("{}: {}", text("e"), text("m")).into()),
                HEARTBEAT => self.post(HEARTBEAT, &[], &[])?,
                _ => return Ok(Some(message)),
            }
        }
        Ok(None)
    }
}
