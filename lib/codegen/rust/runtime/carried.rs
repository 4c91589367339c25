//! The fields of a record that a newer release has added. They go back to the service that sent them, and nowhere else.

use std::fmt;

use super::msgpack::{Reader, Writer};
use super::refusal::Checked;

/// What a record has beyond its type. A new record has `Default::default()`. Neither `==` nor `Debug` looks inside.
#[derive(Clone, Default)]
pub struct Carried(Option<Box<Entries>>);

#[derive(Clone)]
struct Entries {
    service: String,
    bytes: Vec<u8>,
    count: usize,
}

/// Keeps a property that the type does not declare.
pub fn carry(r: &mut Reader<'_>, carried: &mut Carried, key: &str) -> Checked<bool> {
    let value = r.rest;
    r.skip()?;
    if let Some(service) = r.service {
        let empty = || Box::new(Entries { service: service.to_owned(), bytes: Vec::new(), count: 0 });
        let (entries, mut w) = (carried.0.get_or_insert_with(empty), Writer::default());
        w.text(key);
        entries.bytes.extend(w.bytes.iter().chain(&value[..value.len() - r.rest.len()]));
        entries.count += 1;
    }
    Ok(true)
}

/// Writes the entries if the writer is for their sender. Returns their number.
pub fn write_carried(w: &mut Writer, carried: &Carried) -> usize {
    let Some(entries) = carried.0.as_ref().filter(|entries| w.service.as_deref() == Some(&entries.service)) else {
        return 0;
    };
    w.bytes.extend_from_slice(&entries.bytes);
    entries.count
}

impl PartialEq for Carried {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl fmt::Debug for Carried {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("..")
    }
}
