//! The parts from which generated code writes tuples and arguments, and reads tuples.

use std::borrow::Borrow;

use super::codec::{Codec, read_items};
use super::msgpack::{Reader, Writer};
use super::refusal::{Checked, Refusal};

/// A tuple that is being written. Absent elements are left out at the end, and are nil before others.
pub struct Elements<'a> {
    w: &'a mut Writer,
    count: usize,
    /// Absent elements since the last one that was written.
    absent: usize,
}

impl Elements<'_> {
    pub fn write(w: &mut Writer, write: impl FnOnce(&mut Elements<'_>) -> Checked<()>) -> Checked<()> {
        w.list(|w| {
            let mut elements = Elements { w, count: 0, absent: 0 };
            write(&mut elements).map(|()| elements.count)
        })
    }

    pub fn put<C: Codec>(&mut self, value: &C::View) -> Checked<()> {
        (0..self.absent).for_each(|_| self.w.nil());
        self.count += std::mem::take(&mut self.absent) + 1;
        C::write(self.w, value).map_err(|refusal| refusal.at_index(self.count - 1))
    }

    pub fn optional<C: Codec>(&mut self, value: Option<&C::View>) -> Checked<()> {
        self.absent += usize::from(value.is_none());
        value.map_or(Ok(()), |value| self.put::<C>(value))
    }

    pub fn nullable<C: Codec>(&mut self, value: Option<&C::View>) -> Checked<()> {
        match value {
            Some(value) => self.put::<C>(value),
            None => self.put::<()>(&()),
        }
    }

    pub fn optional_nullable<C: Codec>(&mut self, value: Option<Option<&C::View>>) -> Checked<()> {
        self.absent += usize::from(value.is_none());
        value.map_or(Ok(()), |value| self.nullable::<C>(value))
    }

    pub fn rest<C: Codec>(&mut self, values: &[C::Value]) -> Checked<()> {
        values.iter().try_for_each(|value| self.put::<C>(value.borrow()))
    }
}

/// The view of an optional value, for `Elements::optional`.
pub fn view<C: Codec>(value: &Option<C::Value>) -> Option<&C::View> {
    value.as_ref().map(Borrow::borrow)
}

/// A tuple that is being read.
pub struct Tuple<'r, 'a> {
    r: &'r mut Reader<'a>,
    count: usize,
    index: usize,
}

impl Tuple<'_, '_> {
    pub fn read<T>(
        r: &mut Reader<'_>,
        expected: &str,
        read: impl FnOnce(&mut Tuple<'_, '_>) -> Checked<T>,
    ) -> Checked<T> {
        let count = r.list_header(expected)?;
        r.nested(|r| {
            let mut tuple = Tuple { r, count, index: 0 };
            let value = read(&mut tuple)?;
            if tuple.index < count {
                return Err(Refusal::expected(format_args!("at most {} elements", tuple.index), count));
            }
            Ok(value)
        })
    }

    pub fn optional<C: Codec>(&mut self) -> Checked<Option<C::Value>> {
        self.index += 1;
        (self.index <= self.count).then(|| C::read(self.r)).transpose().map_err(|no| no.at_index(self.index - 1))
    }

    pub fn required<C: Codec>(&mut self, expected: &str) -> Checked<C::Value> {
        self.optional::<C>()?.ok_or_else(|| Refusal::missing(expected).at_index(self.index - 1))
    }

    pub fn rest<C: Codec>(&mut self) -> Checked<Vec<C::Value>> {
        let first = std::mem::replace(&mut self.index, self.count);
        read_items::<C>(self.r, first, self.count)
    }
}
