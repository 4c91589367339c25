//! Drives a session over a Unix socket.
//!
//! A caller that blocks reads the socket itself, which saves two switches between threads per call. The thread of the
//! link reads for all other tasks, and for calls that no task waits for: pings must be answered. A caller writes what
//! the socket takes at once, and leaves the rest to a further thread, so that no task waits for a write.

use std::io::{ErrorKind, Write};
use std::net::Shutdown;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Condvar, Mutex, MutexGuard};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};
use std::{io, mem};

use super::codec::encode;
use super::error::{CellError, Code, Result};
use super::frame::{FrameReader, Header, Kind, MESSAGE_BYTES_MAX};
use super::session::Session;
use super::value::Value;
use super::waiting::{lock, spawn, wait_for};

/// The longest single read, and the longest time for which the socket is not read.
const TICK: Duration = Duration::from_secs(2);
/// The shortest timeout of a socket. The standard library has no single write that does not block.
const AT_ONCE: Duration = Duration::from_micros(1);
/// After this silence with a call in flight the server is pinged.
const PING_AFTER: Duration = Duration::from_secs(30);
/// After this silence with a call in flight the connection is given up.
const SILENCE_MAX: Duration = Duration::from_secs(90);
/// How long a frame that has begun may stand still, in either direction.
const STALL_MAX: Duration = Duration::from_secs(30);

/// The right to read the socket, and what only the reader needs.
struct Inbox {
    frames: FrameReader,
    timeout: Option<Duration>,
    /// Only time that was spent in reads counts: a process that was suspended has not listened.
    silence: Duration,
}

struct State {
    session: Session,
    /// None while a thread reads.
    inbox: Option<Inbox>,
    is_writing: bool,
    is_shut: bool,
    has_failed_write: bool,
    /// Whether a caller that would read by itself has come since the thread of the link last looked.
    has_blocking_caller: bool,
}

pub struct Link {
    socket: UnixStream,
    state: Mutex<State>,
    needs_reader: Condvar,
}

impl Link {
    pub fn start(socket: UnixStream, service: &str) -> io::Result<Arc<Self>> {
        socket.set_write_timeout(Some(AT_ONCE))?;
        let state = State {
            session: Session::new(service),
            inbox: Some(Inbox { frames: FrameReader::new(MESSAGE_BYTES_MAX), timeout: None, silence: Duration::ZERO }),
            is_writing: false,
            is_shut: false,
            has_failed_write: false,
            has_blocking_caller: false,
        };
        let link = Arc::new(Self { socket, state: Mutex::new(state), needs_reader: Condvar::new() });
        let own = link.clone();
        spawn("cell-reader", move || own.read_for_others())?;
        Ok(link)
    }

    /// Changes the session, and does what follows from that.
    pub fn update<T>(self: &Arc<Self>, change: impl FnOnce(&mut Session) -> T) -> T {
        let mut state = lock(&self.state);
        let result = change(&mut state.session);
        self.settle(state);
        result
    }

    pub fn takes_calls(&self) -> bool {
        let state = lock(&self.state);
        state.session.ending.is_none() && !state.has_failed_write
    }

    /// Takes in what has arrived while no thread was reading, such as a goaway.
    pub fn catch_up(self: &Arc<Self>) {
        let mut state = lock(&self.state);
        // The mode is that of both directions, so the lock stays held, and no write may be under way.
        let Some(mut inbox) = (if state.is_writing { None } else { state.inbox.take() }) else { return };
        if self.socket.set_nonblocking(true).is_ok() {
            let filled = inbox.frames.fill(&self.socket);
            let _ = self.socket.set_nonblocking(false);
            self.take_in(&mut state, &mut inbox, filled, Duration::ZERO);
        }
        state.inbox = Some(inbox);
        self.settle(state);
    }

    /// Ends the connection. Its open calls fail with the error.
    pub fn close(self: &Arc<Self>, error: CellError) {
        let mut state = lock(&self.state);
        state.session.ending = Some((error, None));
        self.shut(&mut state);
        self.settle(state);
    }

    /// The result or the next item of a call. With `may_read` this blocks until that or the deadline has come.
    pub fn poll_call(
        self: &Arc<Self>,
        call_id: u32,
        waker: &Waker,
        deadline: Option<Instant>,
        may_read: bool,
    ) -> Poll<Result<Option<Vec<u8>>>> {
        loop {
            let mut state = lock(&self.state);
            state.has_blocking_caller |= may_read;
            let mut taken = state.session.take(call_id);
            let mut is_done = true;
            if taken.is_pending() {
                let left = deadline.map_or(TICK, |deadline| deadline.saturating_duration_since(Instant::now()));
                let inbox = if may_read && !left.is_zero() && !state.is_shut { state.inbox.take() } else { None };
                if let Some(inbox) = inbox {
                    drop(state);
                    state = self.read(inbox, left.min(TICK));
                    taken = state.session.take(call_id);
                    is_done = taken.is_ready();
                } else {
                    state.session.wake_caller_by(call_id, waker);
                }
            }
            self.settle(state);
            if is_done {
                return taken;
            }
        }
    }

    fn read_for_others(self: Arc<Self>) {
        let mut state = lock(&self.state);
        while !state.is_shut {
            let is_needed = state.session.has_sleepers() || !mem::take(&mut state.has_blocking_caller);
            let Some(inbox) = (if is_needed { state.inbox.take() } else { None }) else {
                state = wait_for(&self.needs_reader, state, TICK);
                continue;
            };
            drop(state);
            self.settle(self.read(inbox, TICK));
            state = lock(&self.state);
        }
    }

    /// Reads once, hands the frames to the session, and puts the inbox back.
    fn read(&self, mut inbox: Inbox, timeout: Duration) -> MutexGuard<'_, State> {
        // This fails only for a socket that has ended, and then the read does not block.
        if inbox.timeout.replace(timeout) != Some(timeout) {
            let _ = self.socket.set_read_timeout(Some(timeout));
        }
        let filled = inbox.frames.fill(&self.socket);
        let mut state = lock(&self.state);
        self.take_in(&mut state, &mut inbox, filled, timeout);
        state.inbox = Some(inbox);
        state
    }

    fn take_in(&self, state: &mut State, inbox: &mut Inbox, filled: io::Result<usize>, timeout: Duration) {
        match filled {
            Ok(0) => self.lose(state, "the server closed it"),
            Ok(_) => self.receive(state, inbox),
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) if error.kind() == ErrorKind::WouldBlock => self.note_silence(state, inbox, timeout),
            Err(error) => self.lose(state, &error.to_string()),
        }
    }

    fn receive(&self, state: &mut State, inbox: &mut Inbox) {
        inbox.silence = Duration::ZERO;
        let mut frames = std::iter::from_fn(|| inbox.frames.next_frame().transpose());
        let Err(violation) = frames.try_for_each(|frame| state.session.receive(frame?)) else { return };
        if !state.is_writing {
            let fields = Value::from_iter([("reason", "protocol"), ("message", &violation)]);
            let mut goaway = Vec::new();
            Header::new(Kind::Goaway, 0).write(&[&encode::<Value>(&fields).unwrap_or_default()], &mut goaway);
            let _ = (&self.socket).write(&goaway);
        }
        let message = format!("{} broke the protocol: {violation}", state.session.service);
        state.session.ending = Some((CellError::new(Code::Internal, message), None));
        self.shut(state);
    }

    fn note_silence(&self, state: &mut State, inbox: &mut Inbox, waited: Duration) {
        let is_inside_frame = inbox.frames.is_inside_frame();
        let before = inbox.silence;
        inbox.silence = if is_inside_frame || state.session.open_calls > 0 { before + waited } else { Duration::ZERO };
        if inbox.silence >= if is_inside_frame { STALL_MAX } else { SILENCE_MAX } {
            self.lose(state, &format!("no sign of life for {} s", inbox.silence.as_secs()));
        } else if before < PING_AFTER && inbox.silence >= PING_AFTER {
            state.session.send(Header::new(Kind::Ping, 0), &[]);
        }
    }

    /// A goaway that came before stays the reason.
    fn lose(&self, state: &mut State, why: &str) {
        let message = format!("the connection to {} was lost: {why}", state.session.service);
        state.session.ending.get_or_insert((CellError::new(Code::Unavailable, message), None));
        self.shut(state);
    }

    fn shut(&self, state: &mut State) {
        if !mem::replace(&mut state.is_shut, true) {
            let _ = self.socket.shutdown(Shutdown::Both);
            self.needs_reader.notify_one();
        }
    }

    /// Writes what the session wants written, lets go of the lock, and wakes whom it wants woken.
    fn settle<'a>(self: &'a Arc<Self>, mut state: MutexGuard<'a, State>) {
        if !state.is_writing && self.has_output(&state) {
            state.is_writing = true;
            state = self.write(state).0;
            let own = self.has_output(&state).then(|| self.clone());
            state.is_writing = own.is_some();
            if let Some(Err(error)) = own.map(|own| spawn("cell-writer", move || own.write_patiently())) {
                state.is_writing = false;
                self.lose(&mut state, &error.to_string());
            }
        }
        if state.session.ending.is_some() && state.session.open_calls == 0 {
            self.shut(&mut state);
        }
        // Only a write that has returned tells which requests have left.
        if state.is_shut && !state.is_writing {
            state.session.fail_open_calls();
        }
        if state.inbox.is_some() && state.session.has_sleepers() {
            self.needs_reader.notify_one();
        }
        let woken = mem::take(&mut state.session.woken);
        drop(state);
        woken.into_iter().for_each(Waker::wake);
    }

    fn has_output(&self, state: &State) -> bool {
        !state.session.outbox.is_empty() && !state.is_shut && !state.has_failed_write
    }

    /// Writes once, outside of the lock. Gives whether the time of the write ran out before any byte was taken.
    fn write<'a>(&'a self, mut state: MutexGuard<'a, State>) -> (MutexGuard<'a, State>, bool) {
        let mut bytes = mem::take(&mut state.session.outbox);
        drop(state);
        let written = (&self.socket).write(&bytes).map_err(|error| error.kind());
        let count = written.unwrap_or(0);
        bytes.drain(..count);
        let mut state = lock(&self.state);
        state.session.written_bytes += count as u64;
        if !bytes.is_empty() {
            bytes.append(&mut state.session.outbox);
            state.session.outbox = bytes;
        }
        // The reader concludes what this means: a goaway may be waiting for it.
        state.has_failed_write |= !matches!(written, Ok(_) | Err(ErrorKind::WouldBlock | ErrorKind::Interrupted));
        (state, written == Err(ErrorKind::WouldBlock))
    }

    fn write_patiently(self: Arc<Self>) {
        let _ = self.socket.set_write_timeout(Some(STALL_MAX));
        let mut state = lock(&self.state);
        while self.has_output(&state) {
            let has_stalled;
            (state, has_stalled) = self.write(state);
            if has_stalled {
                self.lose(&mut state, &format!("the server took no byte for {} s", STALL_MAX.as_secs()));
            }
        }
        let _ = self.socket.set_write_timeout(Some(AT_ONCE));
        state.is_writing = false;
        self.settle(state);
    }
}
