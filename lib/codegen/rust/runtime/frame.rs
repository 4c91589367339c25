//! Frames: a header of 20 bytes and a payload (section 2 of the protocol).

use std::io::{self, Read};

pub const HEADER_BYTES: usize = 20;
/// The longest payload that this client reads.
pub const MESSAGE_BYTES_MAX: usize = 16 << 20;
const READ_BYTES: usize = 64 << 10;

pub const FLAG_METADATA: u8 = 1;
pub const FLAG_LAST: u8 = 2;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Request = 1,
    Response,
    Error,
    Item,
    End,
    Cancel,
    Credit,
    Ping,
    Pong,
    Goaway,
    Upgrade,
}

#[derive(Clone, Copy, Debug)]
pub struct Header {
    pub length: usize,
    pub kind: Kind,
    pub flags: u8,
    pub method: u16,
    pub call_id: u32,
    /// The gene of a request, or the bytes that a pong gives back.
    pub last8: [u8; 8],
}

impl Header {
    pub fn new(kind: Kind, call_id: u32) -> Self {
        Self { length: 0, kind, flags: 0, method: 0, call_id, last8: [0; 8] }
    }

    /// Fails with the violation if the kind does not exist, or does not allow the flags or the length.
    fn parse(bytes: &[u8]) -> Result<Self, String> {
        let word = |at: usize| u32::from_le_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]]);
        let (kind, flags_allowed, length_max) = match bytes[4] {
            1 => (Kind::Request, FLAG_METADATA, u32::MAX),
            2 => (Kind::Response, 0, u32::MAX),
            3 => (Kind::Error, 0, u32::MAX),
            4 => (Kind::Item, FLAG_LAST, u32::MAX),
            5 => (Kind::End, 0, 0),
            6 => (Kind::Cancel, 0, 0),
            7 => (Kind::Credit, 0, 9),
            8 => (Kind::Ping, 0, 0),
            9 => (Kind::Pong, 0, 0),
            10 => (Kind::Goaway, 0, 4096),
            11 => (Kind::Upgrade, 0, 1024),
            other => return Err(format!("a frame of the unknown kind {other}")),
        };
        let (length, flags) = (word(0), bytes[5]);
        if flags & !flags_allowed != 0 {
            return Err(format!("a frame of kind {} with the flags {flags}", bytes[4]));
        }
        if length > length_max {
            return Err(format!("a frame of kind {} with {length} bytes", bytes[4]));
        }
        let method = u16::from_le_bytes([bytes[6], bytes[7]]);
        let mut last8 = [0; 8];
        last8.copy_from_slice(&bytes[12..HEADER_BYTES]);
        Ok(Self { length: length as usize, kind, flags, method, call_id: word(8), last8 })
    }

    /// Appends a frame with this header. Its payload is the parts, one after the other.
    pub fn write(&self, parts: &[&[u8]], out: &mut Vec<u8>) {
        let length: usize = parts.iter().map(|part| part.len()).sum();
        out.reserve(HEADER_BYTES + length);
        out.extend_from_slice(&(length as u32).to_le_bytes());
        out.extend_from_slice(&[self.kind as u8, self.flags]);
        out.extend_from_slice(&self.method.to_le_bytes());
        out.extend_from_slice(&self.call_id.to_le_bytes());
        out.extend_from_slice(&self.last8);
        for part in parts {
            out.extend_from_slice(part);
        }
    }
}

pub enum Frame {
    Whole(Header, Vec<u8>),
    /// The payload is beyond the limit, and is dropped as it arrives.
    Oversized(Header),
}

/// Cuts a stream of bytes into frames.
pub struct FrameReader {
    payload_bytes_max: usize,
    buffer: Vec<u8>,
    /// The bytes from `start` to `end` have arrived and are not handed out yet.
    start: usize,
    end: usize,
    /// The frame that has begun, and its payload so far.
    partial: Option<(Header, Vec<u8>)>,
    dropping_bytes: usize,
}

impl FrameReader {
    pub fn new(payload_bytes_max: usize) -> Self {
        Self { payload_bytes_max, buffer: vec![0; READ_BYTES], start: 0, end: 0, partial: None, dropping_bytes: 0 }
    }

    /// Reads once. Gives the number of bytes, 0 at the end of the stream.
    pub fn fill(&mut self, mut source: impl Read) -> io::Result<usize> {
        self.buffer.copy_within(self.start..self.end, 0);
        (self.start, self.end) = (0, self.end - self.start);
        let count = source.read(&mut self.buffer[self.end..])?;
        self.end += count;
        Ok(count)
    }

    /// Whether a frame has begun and is not complete.
    pub fn is_inside_frame(&self) -> bool {
        self.start < self.end || self.partial.is_some() || self.dropping_bytes > 0
    }

    /// The next frame that has arrived, or the violation that its header is.
    pub fn next_frame(&mut self) -> Result<Option<Frame>, String> {
        self.dropping_bytes -= self.take(self.dropping_bytes).len();
        let (header, mut payload) = match self.partial.take() {
            Some(partial) => partial,
            None if self.end - self.start < HEADER_BYTES => return Ok(None),
            None => {
                let header = Header::parse(self.take(HEADER_BYTES))?;
                if header.length > self.payload_bytes_max {
                    self.dropping_bytes = header.length;
                    return Ok(Some(Frame::Oversized(header)));
                }
                (header, Vec::with_capacity(header.length))
            }
        };
        payload.extend_from_slice(self.take(header.length - payload.len()));
        if payload.len() == header.length {
            return Ok(Some(Frame::Whole(header, payload)));
        }
        self.partial = Some((header, payload));
        Ok(None)
    }

    fn take(&mut self, bytes_max: usize) -> &[u8] {
        let start = self.start;
        self.start += bytes_max.min(self.end - start);
        &self.buffer[start..self.start]
    }
}
