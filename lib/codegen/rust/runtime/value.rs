//! The values of the type `unknown`.

use std::collections::HashSet;
use std::time::SystemTime;

use super::codec::{Bytes, Codec, Pairs};
use super::msgpack::{Reader, Token, Writer};
use super::object::Properties;
use super::refusal::{Checked, Refusal, check_key, show_text};

/// Up to here a double holds every integer.
const SAFE_INTEGER_MAX: i128 = 1 << 53;

/// Anything that can cross the wire. `Value::from` makes one of a Rust value; collecting pairs of a name and a value
/// makes an object.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum Value {
    /// `null` or `undefined`.
    #[default]
    Null,
    /// `true` or `false`.
    Bool(bool),
    /// A number of JavaScript.
    Number(f64),
    /// An integer of 64 bits, signed or not. One of at most 2^53 comes back as a number.
    BigInt(i128),
    /// Text.
    String(String),
    /// A `Uint8Array`.
    Bytes(Vec<u8>),
    /// A point in time, to the millisecond.
    Date(SystemTime),
    /// An array or a set.
    Array(Vec<Value>),
    /// Properties in their order.
    Object(Vec<(String, Value)>),
    /// A map of which some key is no string.
    Map(Vec<(Value, Value)>),
}

impl Value {
    /// The property of an object.
    pub fn get(&self, key: &str) -> Option<&Self> {
        let Self::Object(properties) = self else { return None };
        properties.iter().find(|(name, _)| name == key).map(|(_, value)| value)
    }

    /// The boolean that this is.
    pub fn as_bool(&self) -> Option<bool> {
        let Self::Bool(value) = self else { return None };
        Some(*value)
    }

    /// The number that this is.
    pub fn as_f64(&self) -> Option<f64> {
        let Self::Number(value) = self else { return None };
        Some(*value)
    }

    /// The string that this is.
    pub fn as_str(&self) -> Option<&str> {
        let Self::String(value) = self else { return None };
        Some(value)
    }

    /// The elements of the array that this is.
    pub fn as_array(&self) -> Option<&[Self]> {
        let Self::Array(values) = self else { return None };
        Some(values)
    }

    /// An object if all keys are strings.
    fn of_entries(entries: Vec<(Self, Self)>) -> Checked<Self> {
        for key in entries.iter().filter_map(|(key, _)| key.as_str()) {
            check_key(key)?;
        }
        if entries.iter().any(|(key, _)| key.as_str().is_none()) {
            return Ok(Self::Map(entries));
        }
        let property = |(key, value)| if let Self::String(name) = key { Some((name, value)) } else { None };
        Ok(Self::Object(entries.into_iter().filter_map(property).collect()))
    }
}

macro_rules! value_from {
    ($($type:ty => $variant:ident),*) => {$(
        impl From<$type> for Value {
            fn from(value: $type) -> Self {
                Self::$variant(value.into())
            }
        }
    )*};
}

value_from!(bool => Bool, f64 => Number, i32 => Number, u32 => Number, i64 => BigInt, u64 => BigInt);
value_from!(&str => String, String => String, &[u8] => Bytes, SystemTime => Date, Vec<Value> => Array);

impl<K: Into<String>, V: Into<Value>> FromIterator<(K, V)> for Value {
    fn from_iter<I: IntoIterator<Item = (K, V)>>(properties: I) -> Self {
        Self::Object(properties.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
    }
}

impl Codec for Value {
    type Value = Self;
    type View = Self;

    fn write(w: &mut Writer, value: &Self) -> Checked<()> {
        match value {
            Self::Null => <()>::write(w, &()),
            Self::Bool(value) => bool::write(w, value),
            Self::Number(value) => f64::write(w, value),
            Self::BigInt(value) => match u64::try_from(*value) {
                Ok(value) => u64::write(w, &value),
                Err(_) => i128::write(w, value),
            },
            Self::String(value) => String::write(w, value),
            Self::Bytes(value) => Bytes::write(w, value),
            Self::Date(value) => SystemTime::write(w, value),
            Self::Array(values) => Vec::<Self>::write(w, values),
            Self::Object(properties) => Properties::write(w, |object| {
                let mut seen = HashSet::new();
                properties.iter().try_for_each(|(key, value)| {
                    if !seen.insert(key) {
                        return Err(Refusal::duplicate_key(show_text(key)));
                    }
                    object.put::<Self>(check_key(key)?, value)
                })
            }),
            Self::Map(entries) => {
                entries.iter().filter_map(|(key, _)| key.as_str()).try_for_each(|key| check_key(key).map(drop))?;
                Pairs::<Self, Self>::write(w, entries)
            }
        }
    }

    fn read(r: &mut Reader<'_>) -> Checked<Self> {
        match r.peek()? {
            Token::Text(_) => String::read(r).map(Self::String),
            Token::Date(_) => SystemTime::read(r).map(Self::Date),
            Token::List(_) => Vec::<Self>::read(r).map(Self::Array),
            Token::Map(_) => Self::of_entries(Pairs::<Self, Self>::read(r)?),
            _ => r.expect("a value", |token| match token {
                Token::Nil => Some(Self::Null),
                Token::Bool(value) => Some(Self::Bool(value)),
                Token::Wide(value) if value.abs() > SAFE_INTEGER_MAX => Some(Self::BigInt(value)),
                Token::Binary(bytes) => Some(bytes.into()),
                _ => token.number().map(Self::Number),
            }),
        }
    }
}
