//! Finds the variant of a union that a value belongs to, by the tables that the generator wrote.

use std::borrow::Cow;

use super::literal::Literal;
use super::msgpack::{Reader, Token};
use super::refusal::{Checked, Refusal};

/// Indexes of variants.
type Variants = &'static [u16];

/// The variants that can have what is at a place, and the variants that declare it. Both ascend.
pub type Outcome = (Variants, Variants);

pub struct Union {
    pub expected: &'static str,
    /// The candidates by the row of the value, in the order in which they are tried.
    pub by_row: [Variants; 11],
    pub map_tests: &'static [Test],
    pub list_tests: &'static [Test],
}

pub enum Place {
    Key(&'static str),
    Index(usize),
}

/// Looks at one property or element of a value.
pub struct Test {
    pub at: Place,
    pub expected: &'static str,
    pub literals: &'static [(Literal, Outcome)],
    pub rows: [Outcome; 11],
}

/// How a value begins. The end of the message stands for an absent value.
fn row(token: Token<'_>) -> usize {
    match token {
        Token::End => 0,
        Token::Nil => 1,
        Token::Bool(false) => 2,
        Token::Bool(true) => 3,
        Token::Number { .. } => 4,
        Token::Wide(_) => 5,
        Token::Text(_) => 6,
        Token::Binary(_) => 7,
        Token::Date(_) | Token::Extension => 8,
        Token::List(_) => 9,
        Token::Map(_) => 10,
    }
}

impl Place {
    /// The beginning of what the list or map at the start of `value` has at this place.
    fn find<'a>(&self, value: &'a [u8]) -> Checked<Token<'a>> {
        let mut r = Reader::new(value);
        match (self, r.token()?) {
            (Self::Index(index), Token::List(count)) if *index < count => {
                (0..*index).try_for_each(|_| r.skip())?;
                return r.token();
            }
            (Self::Key(key), Token::Map(count)) => {
                for _ in 0..count {
                    let is_found = r.peek()? == Token::Text(key.as_bytes());
                    r.skip()?;
                    if is_found {
                        return r.token();
                    }
                    r.skip()?;
                }
            }
            _ => {}
        }
        Ok(Token::End)
    }
}

impl Test {
    fn outcome(&self, found: Token<'_>) -> Outcome {
        let literal = self.literals.iter().find(|(literal, _)| literal.matches(found));
        match literal {
            // An integer of 64 bits is a bigint, unless no variant can have one here.
            Some((_, outcome)) if !matches!(found, Token::Wide(_)) || self.rows[row(found)].0.is_empty() => *outcome,
            _ => self.rows[row(found)],
        }
    }

    fn refusal(&self, found: Token<'_>) -> Refusal {
        let refusal =
            if found == Token::End { Refusal::missing(self.expected) } else { Refusal::expected(self.expected, found) };
        match self.at {
            Place::Key(key) => refusal.at_key(key),
            Place::Index(index) => refusal.at_index(index),
        }
    }
}

fn among(variants: &[u16], others: &[u16]) -> Cow<'static, [u16]> {
    variants.iter().copied().filter(|variant| others.binary_search(variant).is_ok()).collect()
}

impl Union {
    /// The variants that are worth a try for the value that begins with `first`.
    fn candidates(&self, first: Token<'_>, value: &[u8]) -> Checked<Cow<'static, [u16]>> {
        let tests = match first {
            Token::Map(_) => self.map_tests,
            Token::List(_) => self.list_tests,
            _ => &[],
        };
        let mut possible = Cow::Borrowed(self.by_row[row(first)]);
        let mut kept = possible.clone();
        for test in tests {
            if possible.len() < 2 {
                break;
            }
            let found = test.at.find(value)?;
            let (having, declaring) = test.outcome(found);
            possible = among(&possible, having);
            match possible.len() {
                0 => return Err(test.refusal(found)),
                1 => return Ok(possible),
                _ => kept = among(&among(&kept, declaring), having),
            }
        }
        Ok(if kept.is_empty() { possible } else { kept })
    }

    /// Reads a value of the union. `read` reads it as the variant with the index.
    pub fn read<T>(&self, r: &mut Reader<'_>, read: fn(&mut Reader<'_>, u16) -> Checked<T>) -> Checked<T> {
        let (value, elements_left, first) = (r.rest, r.elements_left, r.peek()?);
        let has_parts = matches!(first, Token::List(_) | Token::Map(_));
        let candidates = self.candidates(first, value)?;
        let mut first_refusal = None;
        for &variant in candidates.iter() {
            (r.rest, r.elements_left) = (value, elements_left);
            match read(r, variant) {
                Ok(value) => return Ok(value),
                Err(refusal) if has_parts || candidates.len() == 1 => first_refusal = first_refusal.or(Some(refusal)),
                Err(_) => {}
            }
            r.tries_left = r.tries_left.saturating_sub(has_parts.into());
            if r.tries_left == 0 {
                return Err(Refusal::expected("a value whose variant is found in fewer tries", first));
            }
        }
        Err(first_refusal.unwrap_or_else(|| Refusal::expected(self.expected, first)))
    }
}
