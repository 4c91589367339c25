//! The literals of the schema.

use std::fmt;

use super::codec::Codec;
use super::msgpack::{Reader, Token, Writer};
use super::refusal::{Checked, Refusal};

#[derive(Clone, Copy)]
pub enum Literal {
    Nil,
    Bool(bool),
    Number(f64),
    BigInt(i128),
    Text(&'static str),
}

impl Literal {
    pub fn matches(self, token: Token<'_>) -> bool {
        match self {
            Self::Nil => token == Token::Nil,
            Self::Bool(value) => token == Token::Bool(value),
            Self::Number(value) => token.number() == Some(value),
            Self::BigInt(value) => token.integer() == Some(value),
            Self::Text(value) => token == Token::Text(value.as_bytes()),
        }
    }

    pub fn write(self, w: &mut Writer) -> Checked<()> {
        match self {
            Self::Nil => <()>::write(w, &()),
            Self::Bool(value) => bool::write(w, &value),
            Self::Number(value) => f64::write(w, &value),
            Self::BigInt(value) => i128::write(w, &value),
            Self::Text(value) => String::write(w, value),
        }
    }

    pub fn read(self, r: &mut Reader<'_>, expected: &str) -> Checked<()> {
        r.expect(expected, |token| self.matches(token).then_some(()))
    }
}

impl fmt::Display for Literal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Nil => f.pad("null"),
            Self::Bool(value) => value.fmt(f),
            Self::Number(value) => value.fmt(f),
            Self::BigInt(value) => value.fmt(f),
            Self::Text(value) => f.pad(value),
        }
    }
}

/// Reads the member of an enum. Of `1 | 1n`, an integer of 64 bits is the bigint.
pub fn read_member<T: Copy>(r: &mut Reader<'_>, expected: &str, members: &[(T, Literal)]) -> Checked<T> {
    let token = r.token()?;
    let mut matching = members.iter().filter(|(_, literal)| literal.matches(token));
    let found = if let Token::Wide(_) = token {
        matching.max_by_key(|(_, literal)| matches!(literal, Literal::BigInt(_)))
    } else {
        matching.next()
    };
    found.map(|(member, _)| *member).ok_or_else(|| Refusal::expected(expected, token))
}
