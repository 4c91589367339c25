//! How long a call waits for a service that has no instance for it at the moment.

use std::task::Poll;
use std::time::{Duration, Instant};

use super::connection::Deadline;
use super::error::{CellError, Result};
use super::waiting::until;

/// The first pause. Each further one is twice as long, up to `PAUSE_MAX`.
const PAUSE_FIRST: Duration = Duration::from_millis(5);
const PAUSE_MAX: Duration = Duration::from_millis(250);
/// How long a call without a deadline waits.
const ABSENCE_MAX: Duration = Duration::from_secs(15);

pub struct Absence {
    pub began: Instant,
    pause: Duration,
}

impl Absence {
    pub fn begin() -> Self {
        Self { began: Instant::now(), pause: PAUSE_FIRST }
    }

    /// Pauses after an attempt that failed with the error. Fails when there shall be no further attempt.
    pub async fn wait(&mut self, error: CellError, service: &str, deadline: Deadline) -> Result<()> {
        if deadline.at.is_none() && self.began.elapsed() >= ABSENCE_MAX {
            return Err(error);
        }
        sleep(self.pause, deadline).await;
        self.pause = PAUSE_MAX.min(2 * self.pause);
        if deadline.has_passed() {
            let late = deadline.error(service);
            return Err(CellError { message: format!("{}: {}", late.message, error.message), ..late });
        }
        Ok(())
    }
}

/// Waits for the duration, but not beyond the deadline.
pub async fn sleep(duration: Duration, deadline: Deadline) {
    let end = Instant::now() + duration;
    until(Some(deadline.at.map_or(end, |at| at.min(end))), |_| Poll::<()>::Pending).await;
}
