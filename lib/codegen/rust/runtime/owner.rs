//! Tells a child of `fork` from the process that made a client.
//!
//! A child shares the sockets of its parent and has none of its threads. So it must not read, write or shut down such a
//! socket, and must not wait for a lock that one of these threads held.

use super::error::{CellError, Code, Result};

#[derive(Clone, Copy, PartialEq)]
pub struct Owner(u32);

impl Owner {
    pub fn current() -> Self {
        Self(std::process::id())
    }

    pub fn is_current(self) -> bool {
        self == Self::current()
    }

    /// Fails in any other process.
    pub fn check(self, has_call_begun: bool) -> Result<()> {
        if self.is_current() {
            return Ok(());
        }
        let message = format!("the client belongs to process {}: make a new client after fork", self.0);
        let error = CellError::new(Code::FailedPrecondition, message);
        Err(if has_call_begun { error } else { error.not_started() })
    }
}
