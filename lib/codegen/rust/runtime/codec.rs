//! How each type of the schema is written and read. Generated code composes these codecs.

use std::borrow::Borrow;
use std::collections::{BTreeMap, HashSet};
use std::marker::PhantomData;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use super::msgpack::{DATE_MS_MAX, Reader, Token, Writer, utf8};
use super::refusal::{Checked, Refusal, check_key};

/// A list reserves room for at most so many elements before it has read them.
const RESERVED_ELEMENTS_MAX: usize = 4096;

/// A type of the schema. It is not always the Rust type itself: `Vec<u8>` is both bytes and a list of numbers.
pub trait Codec {
    type Value: Borrow<Self::View>;
    /// What a reference to a value points at: `str` for `String`.
    type View: ?Sized;
    /// A value takes a few bytes of memory, so a list of them does not count towards the limit of elements.
    const IS_SMALL: bool = false;

    fn write(w: &mut Writer, value: &Self::View) -> Checked<()>;
    fn read(r: &mut Reader<'_>) -> Checked<Self::Value>;
}

pub fn encode<C: Codec>(value: &C::View) -> Checked<Vec<u8>> {
    encode_for::<C>(None, value)
}

/// Writes a value with the fields that it carries for the service.
pub fn encode_for<C: Codec>(service: Option<Arc<str>>, value: &C::View) -> Checked<Vec<u8>> {
    let mut w = Writer::default();
    w.service = service;
    C::write(&mut w, value)?;
    Ok(w.bytes)
}

/// Reads a message that is one value.
pub fn decode<C: Codec>(message: &[u8]) -> Checked<C::Value> {
    decode_from::<C>(None, message)
}

/// Reads a message, whose records carry the service's further fields.
pub fn decode_from<C: Codec>(service: Option<&str>, message: &[u8]) -> Checked<C::Value> {
    let mut r = Reader::new(message);
    r.service = service;
    let value = C::read(&mut r)?;
    match r.rest.len() {
        0 => Ok(value),
        left => Err(Refusal::expected("the message to end here", format_args!("{left} more bytes"))),
    }
}

/// A small type that is its own codec, and whose every value can be written.
macro_rules! scalar {
    ($type:ty, $expected:expr, $write:expr, $pick:expr) => {
        impl Codec for $type {
            type Value = Self;
            type View = Self;
            const IS_SMALL: bool = true;

            fn write(w: &mut Writer, value: &Self) -> Checked<()> {
                let write: fn(&mut Writer, Self) = $write;
                write(w, *value);
                Ok(())
            }

            fn read(r: &mut Reader<'_>) -> Checked<Self> {
                r.expect($expected, $pick)
            }
        }
    };
}

fn whole<T: TryFrom<i64>>(token: Token<'_>) -> Option<T> {
    token.number().filter(|value| value.fract() == 0.0).and_then(|value| T::try_from(value as i64).ok())
}

fn single(token: Token<'_>) -> Option<f32> {
    token.number().filter(|value| (*value as f32).is_finite() == value.is_finite()).map(|value| value as f32)
}

scalar!((), "null", |w, ()| w.nil(), |token| (token == Token::Nil).then_some(()));
scalar!(bool, "boolean", Writer::boolean, |token| if let Token::Bool(value) = token { Some(value) } else { None });
scalar!(f64, "number", Writer::number, Token::number);
scalar!(f32, "f32", Writer::single, single);
scalar!(i8, "i8", |w, value| w.number(value.into()), whole);
scalar!(u8, "u8", |w, value| w.number(value.into()), whole);
scalar!(i16, "i16", |w, value| w.number(value.into()), whole);
scalar!(u16, "u16", |w, value| w.number(value.into()), whole);
scalar!(i32, "i32", |w, value| w.number(value.into()), whole);
scalar!(u32, "u32", |w, value| w.number(value.into()), whole);
scalar!(i64, "i64", Writer::signed, |token| token.integer()?.try_into().ok());
scalar!(u64, "u64", Writer::unsigned, |token| token.integer()?.try_into().ok());

impl Codec for i128 {
    type Value = Self;
    type View = Self;

    fn write(w: &mut Writer, value: &Self) -> Checked<()> {
        match (i64::try_from(*value), u64::try_from(*value)) {
            (Ok(value), _) => w.signed(value),
            (_, Ok(value)) => w.unsigned(value),
            _ => return Err(Refusal::expected("a bigint of at most 64 bits", value)),
        }
        Ok(())
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self> {
        r.expect("bigint", Token::integer)
    }
}

pub fn read_str<'a>(r: &mut Reader<'a>, expected: &str) -> Checked<&'a str> {
    utf8(r.expect(expected, |token| if let Token::Text(bytes) = token { Some(bytes) } else { None })?)
}

impl Codec for String {
    type Value = Self;
    type View = str;

    fn write(w: &mut Writer, value: &str) -> Checked<()> {
        w.text(value);
        Ok(())
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self> {
        read_str(r, "string").map(str::to_owned)
    }
}

/// The key of a `Record`.
pub struct Key;

impl Codec for Key {
    type Value = String;
    type View = str;

    fn write(w: &mut Writer, value: &str) -> Checked<()> {
        String::write(w, check_key(value)?)
    }

    fn read(r: &mut Reader<'_>) -> Checked<String> {
        check_key(read_str(r, "a string as key")?).map(str::to_owned)
    }
}

pub struct Bytes;

impl Codec for Bytes {
    type Value = Vec<u8>;
    type View = [u8];

    fn write(w: &mut Writer, value: &[u8]) -> Checked<()> {
        w.binary(value);
        Ok(())
    }

    fn read(r: &mut Reader<'_>) -> Checked<Vec<u8>> {
        r.expect("Uint8Array", |token| if let Token::Binary(bytes) = token { Some(bytes.to_vec()) } else { None })
    }
}

impl Codec for SystemTime {
    type Value = Self;
    type View = Self;

    fn write(w: &mut Writer, value: &Self) -> Checked<()> {
        let since_1970 = value.duration_since(Self::UNIX_EPOCH);
        let nanos = since_1970.map_or_else(|before| -(before.duration().as_nanos() as i128), |d| d.as_nanos() as i128);
        let time_ms = nanos.div_euclid(1_000_000);
        if time_ms.abs() > DATE_MS_MAX.into() {
            return Err(Refusal::expected("a date within 100,000,000 days of 1970", "one beyond that"));
        }
        w.date(time_ms as i64);
        Ok(())
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self> {
        r.expect("Date", |token| match token {
            Token::Date(ms) if ms < 0 => Self::UNIX_EPOCH.checked_sub(Duration::from_millis(ms.unsigned_abs())),
            Token::Date(ms) => Self::UNIX_EPOCH.checked_add(Duration::from_millis(ms.unsigned_abs())),
            _ => None,
        })
    }
}

pub struct Nullable<C>(PhantomData<C>);

impl<C: Codec> Codec for Nullable<C> {
    type Value = Option<C::Value>;
    type View = Self::Value;
    const IS_SMALL: bool = C::IS_SMALL;

    fn write(w: &mut Writer, value: &Self::View) -> Checked<()> {
        match value {
            Some(value) => C::write(w, value.borrow()),
            None => <()>::write(w, &()),
        }
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self::Value> {
        if r.take_nil() {
            return Ok(None);
        }
        C::read(r).map(Some)
    }
}

impl<C: Codec> Codec for Box<C> {
    type Value = Box<C::Value>;
    type View = C::Value;

    fn write(w: &mut Writer, value: &Self::View) -> Checked<()> {
        C::write(w, value.borrow())
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self::Value> {
        C::read(r).map(Box::new)
    }
}

impl<C: Codec> Codec for Vec<C> {
    type Value = Vec<C::Value>;
    type View = [C::Value];

    fn write(w: &mut Writer, items: &Self::View) -> Checked<()> {
        w.list(|w| {
            for (index, item) in items.iter().enumerate() {
                C::write(w, item.borrow()).map_err(|refusal| refusal.at_index(index))?;
            }
            Ok(items.len())
        })
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self::Value> {
        let count = r.list_header("an array")?;
        r.nested(|r| read_items::<C>(r, 0, count))
    }
}

/// Reads the elements of a list from the index `first` on.
pub fn read_items<C: Codec>(r: &mut Reader<'_>, first: usize, count: usize) -> Checked<Vec<C::Value>> {
    let left = count.saturating_sub(first);
    r.count_elements(if C::IS_SMALL { 0 } else { left })?;
    let mut items = Vec::with_capacity(left.min(RESERVED_ELEMENTS_MAX));
    for index in first..count {
        items.push(C::read(r).map_err(|refusal| refusal.at_index(index))?);
    }
    Ok(items)
}

/// Writes an entry of a map.
fn write_entry<K: Codec, V: Codec>(w: &mut Writer, key: &K::Value, value: &V::Value) -> Checked<()> {
    let start = w.bytes.len();
    K::write(w, key.borrow())?;
    V::write(w, value.borrow()).map_err(|refusal| at_entry(refusal, &w.bytes[start..]))
}

/// Reads a map. `add` gives whether the key is new.
fn read_entries<K: Codec, V: Codec>(
    r: &mut Reader<'_>,
    mut add: impl FnMut(K::Value, V::Value) -> bool,
) -> Checked<()> {
    let count = r.map_header("a map")?;
    r.count_elements(count)?;
    r.nested(|r| {
        for _ in 0..count {
            let entry = r.rest;
            if !add(K::read(r)?, V::read(r).map_err(|refusal| at_entry(refusal, entry))?) {
                return Err(Refusal::duplicate_key(Reader::new(entry).token()?));
            }
        }
        Ok(())
    })
}

/// `entry` begins with the key.
fn at_entry(refusal: Refusal, entry: &[u8]) -> Refusal {
    let key = match Reader::new(entry).token().unwrap_or(Token::End) {
        Token::Text(key) => return refusal.at_key(&String::from_utf8_lossy(key)),
        Token::Number { value, .. } => value.to_string(),
        Token::Wide(value) => value.to_string(),
        Token::Bool(value) => value.to_string(),
        other => other.to_string(),
    };
    refusal.inside(&format!(".get({key})"))
}

impl<K: Codec, V: Codec> Codec for BTreeMap<K, V>
where
    K::Value: Ord,
{
    type Value = BTreeMap<K::Value, V::Value>;
    type View = Self::Value;

    fn write(w: &mut Writer, map: &Self::View) -> Checked<()> {
        w.map(|w| map.iter().try_for_each(|(key, value)| write_entry::<K, V>(w, key, value)).map(|()| map.len()))
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self::Value> {
        let mut map = BTreeMap::new();
        read_entries::<K, V>(r, |key, value| map.insert(key, value).is_none())?;
        Ok(map)
    }
}

/// A map whose keys have no order, such as `f64`.
pub struct Pairs<K, V>(PhantomData<(K, V)>);

/// The bytes by which keys are compared; None for a key that equals no other, as an object does in JavaScript.
fn identity<K: Codec>(key: &K::Value) -> Option<Vec<u8>> {
    let bytes = encode::<K>(key.borrow()).ok()?;
    match Reader::new(&bytes).token().ok()? {
        Token::List(_) | Token::Map(_) | Token::Binary(_) | Token::Date(_) => None,
        // -0 and 0 are one key.
        Token::Number { value, .. } => encode::<f64>(&(value + 0.0)).ok(),
        _ => Some(bytes),
    }
}

impl<K: Codec, V: Codec> Codec for Pairs<K, V> {
    type Value = Vec<(K::Value, V::Value)>;
    type View = [(K::Value, V::Value)];

    fn write(w: &mut Writer, pairs: &Self::View) -> Checked<()> {
        let mut seen = HashSet::new();
        w.map(|w| {
            for (key, value) in pairs {
                if let Some(again) = identity::<K>(key).and_then(|bytes| seen.replace(bytes)) {
                    return Err(Refusal::duplicate_key(Reader::new(&again).token()?));
                }
                write_entry::<K, V>(w, key, value)?;
            }
            Ok(pairs.len())
        })
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self::Value> {
        let (mut pairs, mut seen) = (Vec::new(), HashSet::new());
        read_entries::<K, V>(r, |key, value| {
            let again = identity::<K>(&key).and_then(|bytes| seen.replace(bytes));
            pairs.push((key, value));
            again.is_none()
        })?;
        Ok(pairs)
    }
}
