//! The parts from which generated code writes and reads objects.

use std::borrow::Borrow;
use std::collections::BTreeMap;

use super::carried::{Carried, write_carried};
use super::codec::{Codec, read_str};
use super::literal::Literal;
use super::msgpack::{Reader, Writer};
use super::refusal::{Checked, Refusal, check_key, show_text};

/// An object that is being written.
pub struct Properties<'a> {
    w: &'a mut Writer,
    count: usize,
}

impl Properties<'_> {
    pub fn write(w: &mut Writer, write: impl FnOnce(&mut Properties<'_>) -> Checked<()>) -> Checked<()> {
        w.map(|w| {
            let mut properties = Properties { w, count: 0 };
            write(&mut properties).map(|()| properties.count)
        })
    }

    fn key(&mut self, key: &str) -> &mut Writer {
        self.count += 1;
        self.w.text(key);
        self.w
    }

    pub fn put<C: Codec>(&mut self, key: &str, value: &C::View) -> Checked<()> {
        C::write(self.key(key), value).map_err(|refusal| refusal.at_key(key))
    }

    pub fn optional<C: Codec>(&mut self, key: &str, value: &Option<C::Value>) -> Checked<()> {
        value.as_ref().map_or(Ok(()), |value| self.put::<C>(key, value.borrow()))
    }

    pub fn literal(&mut self, key: &str, literal: Literal) -> Checked<()> {
        literal.write(self.key(key))
    }

    pub fn carried(&mut self, carried: &Carried) {
        self.count += write_carried(self.w, carried);
    }

    /// The properties of an index signature. None may have the name of a declared one.
    pub fn others<C: Codec>(&mut self, declared: &[&str], others: &BTreeMap<String, C::Value>) -> Checked<()> {
        others.iter().try_for_each(|(key, value)| {
            if declared.contains(&key.as_str()) {
                return Err(Refusal::duplicate_key(show_text(key)));
            }
            self.put::<C>(check_key(key)?, value.borrow())
        })
    }
}

/// Reads an object. `read` reads the value of a key, and gives whether the key is new.
pub fn read_object(
    r: &mut Reader<'_>,
    expected: &str,
    mut read: impl FnMut(&mut Reader<'_>, &str) -> Checked<bool>,
) -> Checked<()> {
    let count = r.map_header(expected)?;
    r.nested(|r| {
        for _ in 0..count {
            let key = check_key(read_str(r, "a string as key")?)?;
            if !read(r, key).map_err(|refusal| refusal.at_key(key))? {
                return Err(Refusal::duplicate_key(show_text(key)));
            }
        }
        Ok(())
    })
}

/// Keeps the value of a declared property.
pub fn keep<T>(place: &mut Option<T>, value: Checked<T>) -> Checked<bool> {
    Ok(place.replace(value?).is_none())
}

/// Reads a property of an index signature.
pub fn keep_other<C: Codec>(r: &mut Reader<'_>, others: &mut BTreeMap<String, C::Value>, key: &str) -> Checked<bool> {
    r.count_elements(1)?;
    Ok(others.insert(key.to_owned(), C::read(r)?).is_none())
}

/// Passes over a property that the type does not declare.
pub fn skip_other(r: &mut Reader<'_>) -> Checked<bool> {
    r.skip().map(|()| true)
}

pub fn required<T>(value: Option<T>, key: &str, expected: &str) -> Checked<T> {
    value.ok_or_else(|| Refusal::missing(expected).at_key(key))
}
