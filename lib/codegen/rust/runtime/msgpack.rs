//! MessagePack, as far as the protocol uses it.

use std::fmt;
use std::sync::Arc;

use super::refusal::{Checked, Refusal, show_text};

/// Lists and maps inside one another.
const LEVELS_MAX: isize = 128;
/// Elements and entries of one message. One byte may become a much larger value.
const ELEMENTS_MAX: usize = 2 << 20;
/// Failed tries of the variants of unions in one message, beside one per byte. Tries nest, so they could take forever.
const TRIES_MAX: usize = 65_536;
/// How far a date may be from 1970.
pub const DATE_MS_MAX: i64 = 8_640_000_000_000_000;

fn check_level(level: isize) -> Checked<()> {
    if level > LEVELS_MAX {
        return Err(Refusal::expected(format_args!("at most {LEVELS_MAX} levels"), "more"));
    }
    Ok(())
}

#[derive(Default)]
pub struct Writer {
    pub bytes: Vec<u8>,
    /// The receiver.
    pub service: Option<Arc<str>>,
    level: isize,
}

impl Writer {
    /// The list of the arguments does not count as a level.
    pub fn for_arguments() -> Self {
        Self { bytes: Vec::with_capacity(64), service: None, level: -1 }
    }

    fn put(&mut self, lead: u8, rest: &[u8]) {
        self.bytes.push(lead);
        self.bytes.extend_from_slice(rest);
    }

    pub fn nil(&mut self) {
        self.bytes.push(0xc0);
    }

    pub fn boolean(&mut self, value: bool) {
        self.bytes.push(0xc2 + u8::from(value));
    }

    /// An integer of at most 32 bits in its shortest format; every other number as float 64.
    pub fn number(&mut self, value: f64) {
        let whole = value as i64;
        match whole {
            _ if (whole as f64).to_bits() != value.to_bits() => self.put(0xcb, &value.to_be_bytes()),
            -32..=0x7f => self.bytes.push(whole as u8),
            0x80..=0xff => self.put(0xcc, &[whole as u8]),
            0x100..=0xffff => self.put(0xcd, &(whole as u16).to_be_bytes()),
            0x1_0000..=0xffff_ffff => self.put(0xce, &(whole as u32).to_be_bytes()),
            -0x80..=-33 => self.put(0xd0, &[whole as u8]),
            -0x8000..=-0x81 => self.put(0xd1, &(whole as i16).to_be_bytes()),
            -0x8000_0000..=-0x8001 => self.put(0xd2, &(whole as i32).to_be_bytes()),
            _ => self.put(0xcb, &value.to_be_bytes()),
        }
    }

    pub fn single(&mut self, value: f32) {
        self.put(0xca, &value.to_be_bytes());
    }

    pub fn signed(&mut self, value: i64) {
        self.put(0xd3, &value.to_be_bytes());
    }

    pub fn unsigned(&mut self, value: u64) {
        self.put(0xcf, &value.to_be_bytes());
    }

    /// `lead` is that of the format with 16 bits; the one with 32 bits follows it.
    fn long_header(&mut self, lead: u8, count: usize) {
        match u16::try_from(count) {
            Ok(count) => self.put(lead, &count.to_be_bytes()),
            // A message that is too long for 32 bits is refused for its size.
            Err(_) => self.put(lead + 1, &(count as u32).to_be_bytes()),
        }
    }

    pub fn text(&mut self, text: &str) {
        match text.len() {
            count @ 0..=31 => self.bytes.push(0xa0 | count as u8),
            count @ 32..=255 => self.put(0xd9, &[count as u8]),
            count => self.long_header(0xda, count),
        }
        self.bytes.extend_from_slice(text.as_bytes());
    }

    pub fn binary(&mut self, bytes: &[u8]) {
        match bytes.len() {
            count @ 0..=255 => self.put(0xc4, &[count as u8]),
            count => self.long_header(0xc5, count),
        }
        self.bytes.extend_from_slice(bytes);
    }

    pub fn date(&mut self, time_ms: i64) {
        let (seconds, nanos) = (time_ms.div_euclid(1000), time_ms.rem_euclid(1000) * 1_000_000);
        if seconds >> 34 != 0 {
            self.put(0xc7, &[12, 0xff]);
            self.bytes.extend_from_slice(&(nanos as u32).to_be_bytes());
            self.bytes.extend_from_slice(&seconds.to_be_bytes());
        } else if nanos == 0 && seconds >> 32 == 0 {
            self.bytes.push(0xd6);
            self.put(0xff, &(seconds as u32).to_be_bytes());
        } else {
            self.bytes.push(0xd7);
            self.put(0xff, &((nanos as u64) << 34 | seconds as u64).to_be_bytes());
        }
    }

    /// Writes a list. `write` gives the number of its elements.
    pub fn list(&mut self, write: impl FnOnce(&mut Self) -> Checked<usize>) -> Checked<()> {
        self.nested(0x90, 0xdc, write)
    }

    /// Writes a map. `write` gives the number of its entries.
    pub fn map(&mut self, write: impl FnOnce(&mut Self) -> Checked<usize>) -> Checked<()> {
        self.nested(0x80, 0xde, write)
    }

    fn nested(&mut self, short: u8, long: u8, write: impl FnOnce(&mut Self) -> Checked<usize>) -> Checked<()> {
        check_level(self.level + 1)?;
        let start = self.bytes.len();
        self.bytes.push(short);
        self.level += 1;
        let count = write(self)?;
        self.level -= 1;
        if count < 16 {
            self.bytes[start] |= count as u8;
        } else {
            let mut header = Self::default();
            header.long_header(long, count);
            self.bytes.splice(start..=start, header.bytes);
        }
        Ok(())
    }
}

/// A value without parts, or the header of one with parts.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Token<'a> {
    Nil,
    Bool(bool),
    /// An integer in a format of at most 32 bits, or a float.
    Number {
        value: f64,
        is_float: bool,
    },
    /// An integer in a format of 64 bits.
    Wide(i128),
    /// Not checked to be UTF-8.
    Text(&'a [u8]),
    Binary(&'a [u8]),
    /// Milliseconds since 1970.
    Date(i64),
    List(usize),
    Map(usize),
    /// An extension that is no valid timestamp.
    Extension,
    /// The message has ended.
    End,
}

impl Token<'_> {
    /// The number, if a double holds it exactly.
    pub fn number(self) -> Option<f64> {
        match self {
            Self::Number { value, .. } => Some(value),
            Self::Wide(value) if value as f64 as i128 == value => Some(value as f64),
            _ => None,
        }
    }

    /// The integer, in any format but a float.
    pub fn integer(self) -> Option<i128> {
        match self {
            Self::Number { value, is_float: false } => Some(value as i128),
            Self::Wide(value) => Some(value),
            _ => None,
        }
    }
}

impl fmt::Display for Token<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.write_str("null"),
            Self::Bool(value) => write!(f, "boolean {value}"),
            Self::Number { value, .. } => write!(f, "number {value}"),
            Self::Wide(value) => write!(f, "integer {value}"),
            Self::Text(bytes) => write!(f, "string {}", show_text(&String::from_utf8_lossy(bytes))),
            Self::Binary(bytes) => write!(f, "binary data of {} bytes", bytes.len()),
            Self::Date(_) => f.write_str("a date"),
            Self::List(count) => write!(f, "array of {count}"),
            Self::Map(count) => write!(f, "map of {count}"),
            Self::Extension => f.write_str("an extension of another type or size"),
            Self::End => f.write_str("the end of the message"),
        }
    }
}

pub struct Reader<'a> {
    /// What is left of the message. A decoder may set it back in order to read a value again.
    pub rest: &'a [u8],
    pub elements_left: usize,
    pub tries_left: usize,
    /// The sender.
    pub service: Option<&'a str>,
    level: isize,
}

impl<'a> Reader<'a> {
    pub fn new(message: &'a [u8]) -> Self {
        let tries_left = TRIES_MAX + message.len();
        Self { rest: message, elements_left: ELEMENTS_MAX, tries_left, service: None, level: 0 }
    }

    /// Refuses `count` things of `bytes_each` if the message is too short for them.
    fn claim(&self, what: &str, count: usize, bytes_each: usize) -> Checked<usize> {
        let left = self.rest.len();
        if count > left / bytes_each {
            return Err(Refusal::new(format!(
                "{what} of {count} cannot be in the {left} bytes that are left of the message"
            )));
        }
        Ok(count)
    }

    fn take(&mut self, what: &str, count: usize) -> Checked<&'a [u8]> {
        let (taken, rest) = self.rest.split_at(self.claim(what, count, 1)?);
        self.rest = rest;
        Ok(taken)
    }

    fn unsigned(&mut self, width: usize) -> Checked<u64> {
        if width > self.rest.len() {
            return Err(Refusal::expected("a whole value", Token::End));
        }
        self.take("a number", width).map(big_endian)
    }

    fn length(&mut self, width: usize) -> Checked<usize> {
        self.unsigned(width).map(|length| length as usize)
    }

    pub fn token(&mut self) -> Checked<Token<'a>> {
        let Some((&lead, rest)) = self.rest.split_first() else { return Ok(Token::End) };
        self.rest = rest;
        let integer = |value| Token::Number { value, is_float: false };
        let float = |value| Token::Number { value, is_float: true };
        Ok(match lead {
            0x00..=0x7f | 0xe0..=0xff => integer((lead as i8).into()),
            0x80..=0x8f => Token::Map(self.claim("a map", (lead & 0x0f).into(), 2)?),
            0x90..=0x9f => Token::List(self.claim("an array", (lead & 0x0f).into(), 1)?),
            0xa0..=0xbf => Token::Text(self.take("a string", (lead & 0x1f).into())?),
            0xc0 => Token::Nil,
            0xc1 => return Err(Refusal::expected("a value", "the byte 0xc1, which begins none")),
            0xc2 | 0xc3 => Token::Bool(lead == 0xc3),
            0xc4..=0xc6 => Token::Binary(self.length(1 << (lead - 0xc4)).and_then(|n| self.take("binary data", n))?),
            0xc7..=0xc9 => self.length(1 << (lead - 0xc7)).and_then(|length| self.extension(length))?,
            0xca => float(f32::from_bits(self.unsigned(4)? as u32).into()),
            0xcb => float(f64::from_bits(self.unsigned(8)?)),
            0xcc..=0xce => integer(self.unsigned(1 << (lead - 0xcc))? as f64),
            0xcf => Token::Wide(self.unsigned(8)?.into()),
            0xd0 => integer((self.unsigned(1)? as i8).into()),
            0xd1 => integer((self.unsigned(2)? as i16).into()),
            0xd2 => integer((self.unsigned(4)? as i32).into()),
            0xd3 => Token::Wide((self.unsigned(8)? as i64).into()),
            0xd4..=0xd8 => self.extension(1 << (lead - 0xd4))?,
            0xd9..=0xdb => Token::Text(self.length(1 << (lead - 0xd9)).and_then(|n| self.take("a string", n))?),
            0xdc | 0xdd => Token::List(self.length(2 << (lead - 0xdc)).and_then(|n| self.claim("an array", n, 1))?),
            0xde | 0xdf => Token::Map(self.length(2 << (lead - 0xde)).and_then(|n| self.claim("a map", n, 2))?),
        })
    }

    fn extension(&mut self, length: usize) -> Checked<Token<'a>> {
        let is_timestamp = self.unsigned(1)? == 0xff;
        let bytes = self.take("an extension", length)?;
        let (seconds, nanos) = match length {
            4 | 8 => ((big_endian(bytes) & 0x3_ffff_ffff) as i64, big_endian(bytes) >> 34),
            12 => (big_endian(&bytes[4..]) as i64, big_endian(&bytes[..4])),
            _ => return Ok(Token::Extension),
        };
        let time_ms = i128::from(seconds) * 1000 + i128::from(nanos / 1_000_000);
        let is_valid = is_timestamp && nanos < 1_000_000_000 && time_ms.abs() <= DATE_MS_MAX.into();
        Ok(if is_valid { Token::Date(time_ms as i64) } else { Token::Extension })
    }

    pub fn peek(&mut self) -> Checked<Token<'a>> {
        let rest = self.rest;
        let token = self.token();
        self.rest = rest;
        token
    }

    /// Reads a token, and gives what `pick` makes of it. Refuses the token if that is nothing.
    pub fn expect<T>(&mut self, expected: &str, pick: impl FnOnce(Token<'a>) -> Option<T>) -> Checked<T> {
        let token = self.token()?;
        pick(token).ok_or_else(|| Refusal::expected(expected, token))
    }

    pub fn list_header(&mut self, expected: &str) -> Checked<usize> {
        self.expect(expected, |token| if let Token::List(count) = token { Some(count) } else { None })
    }

    pub fn map_header(&mut self, expected: &str) -> Checked<usize> {
        self.expect(expected, |token| if let Token::Map(count) = token { Some(count) } else { None })
    }

    /// Reads nil if it comes next.
    pub fn take_nil(&mut self) -> bool {
        self.rest.strip_prefix(&[0xc0]).map(|rest| self.rest = rest).is_some()
    }

    /// Passes over one value.
    pub fn skip(&mut self) -> Checked<()> {
        let mut left = 1_usize;
        while left > 0 {
            let parts = match self.token()? {
                Token::List(count) => count,
                Token::Map(count) => 2 * count,
                Token::End => return Err(Refusal::expected("a value", Token::End)),
                _ => 0,
            };
            left = (left - 1).saturating_add(parts);
        }
        Ok(())
    }

    pub fn count_elements(&mut self, count: usize) -> Checked<()> {
        let too_many = || Refusal::expected(format_args!("at most {ELEMENTS_MAX} elements in one message"), "more");
        self.elements_left = self.elements_left.checked_sub(count).ok_or_else(too_many)?;
        Ok(())
    }

    /// Reads the parts of a list or a map.
    pub fn nested<T>(&mut self, read: impl FnOnce(&mut Self) -> Checked<T>) -> Checked<T> {
        check_level(self.level + 1)?;
        self.level += 1;
        let value = read(self);
        self.level -= 1;
        value
    }
}

fn big_endian(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0, |value, &byte| value << 8 | u64::from(byte))
}

pub fn utf8(bytes: &[u8]) -> Checked<&str> {
    std::str::from_utf8(bytes).map_err(|_| Refusal::expected("UTF-8", "other bytes"))
}
