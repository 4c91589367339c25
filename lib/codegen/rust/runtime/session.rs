//! The state of one connection, without I/O: frames come in; frames and wakers go out (sections 4, 5 and 7).

use std::collections::{HashMap, VecDeque};
use std::task::{Poll, Waker};

use super::codec::decode;
use super::error::{CellError, Code, Result};
use super::frame::{FLAG_LAST, Frame, HEADER_BYTES, Header, Kind, MESSAGE_BYTES_MAX};
use super::msgpack::Writer;
use super::value::Value;

/// The credit with which each direction of a stream starts.
const WINDOW_BYTES: i64 = 262_144;

/// One call, from its request until its caller lets go of it.
struct Slot {
    has_result_stream: bool,
    is_open: bool,
    /// The result, or the items that the caller has not taken. Only the credit bounds them.
    payloads: VecDeque<Vec<u8>>,
    error: Option<CellError>,
    /// The value of `Session::queued_bytes` behind the request.
    request_end: u64,
    server_credit: i64,
    /// Bytes that the caller has taken and the server has not got back as credit.
    taken_bytes: i64,
    own_credit: i64,
    wants_items: bool,
    caller: Option<Waker>,
    uploader: Option<Waker>,
}

#[derive(Default)]
pub struct Session {
    pub service: String,
    slots: HashMap<u32, Slot>,
    last_call_id: u32,
    has_wrapped: bool,
    pub open_calls: usize,
    /// Callers that wait until fewer calls are open.
    pub crowd: Vec<Waker>,
    /// Why no further call is sent, and the newest call that the server has accepted, if it said so.
    pub ending: Option<(CellError, Option<u32>)>,
    /// Frames that are not written yet.
    pub outbox: Vec<u8>,
    queued_bytes: u64,
    pub written_bytes: u64,
    /// The driver wakes these when it has let go of the lock.
    pub woken: Vec<Waker>,
}

fn is_newer(call_id: u32, than: u32) -> bool {
    call_id.wrapping_sub(than) as i32 > 0
}

impl Session {
    pub fn new(service: &str) -> Self {
        Self { service: service.to_owned(), ..Self::default() }
    }

    pub fn send(&mut self, header: Header, parts: &[&[u8]]) {
        let before = self.outbox.len();
        header.write(parts, &mut self.outbox);
        self.queued_bytes += (self.outbox.len() - before) as u64;
    }

    /// Sends a request. Gives the id of its call.
    pub fn open(&mut self, request: Header, parts: &[&[u8]], has_result_stream: bool) -> u32 {
        loop {
            self.last_call_id = self.last_call_id.wrapping_add(1);
            self.has_wrapped |= self.last_call_id == 0;
            if self.last_call_id != 0 && !self.slots.contains_key(&self.last_call_id) {
                break;
            }
        }
        let call_id = self.last_call_id;
        self.send(Header { call_id, ..request }, parts);
        let slot = Slot {
            has_result_stream,
            is_open: true,
            payloads: VecDeque::new(),
            error: None,
            request_end: self.queued_bytes,
            server_credit: WINDOW_BYTES,
            taken_bytes: 0,
            own_credit: WINDOW_BYTES,
            wants_items: true,
            caller: None,
            uploader: None,
        };
        self.slots.insert(call_id, slot);
        self.open_calls += 1;
        call_id
    }

    /// Ends a call. Gives whether it was open.
    fn finish(&mut self, call_id: u32, error: Option<CellError>) -> bool {
        let Some(slot) = self.slots.get_mut(&call_id).filter(|slot| slot.is_open) else { return false };
        (slot.is_open, slot.wants_items, slot.error) = (false, false, error);
        self.woken.extend(slot.caller.take().into_iter().chain(slot.uploader.take()));
        self.woken.append(&mut self.crowd);
        self.open_calls -= 1;
        true
    }

    /// Ends a call from this side, and tells the server.
    pub fn cancel(&mut self, call_id: u32, error: Option<CellError>) {
        if self.finish(call_id, error) {
            self.send(Header::new(Kind::Cancel, call_id), &[]);
        }
    }

    pub fn forget(&mut self, call_id: u32) {
        self.cancel(call_id, None);
        self.slots.remove(&call_id);
    }

    /// The result or the next item of a call; None after the last one.
    pub fn take(&mut self, call_id: u32) -> Poll<Result<Option<Vec<u8>>>> {
        let Some(slot) = self.slots.get_mut(&call_id) else { return Poll::Ready(Ok(None)) };
        let Some(payload) = slot.payloads.pop_front() else {
            return if slot.is_open { Poll::Pending } else { Poll::Ready(slot.error.take().map_or(Ok(None), Err)) };
        };
        slot.taken_bytes += (HEADER_BYTES + payload.len()) as i64;
        if slot.is_open && slot.taken_bytes >= WINDOW_BYTES / 2 {
            let mut credit = Writer::default();
            credit.number(slot.taken_bytes as f64);
            slot.server_credit += std::mem::take(&mut slot.taken_bytes);
            self.send(Header::new(Kind::Credit, call_id), &[&credit.bytes]);
        }
        Poll::Ready(Ok(Some(payload)))
    }

    pub fn wake_caller_by(&mut self, call_id: u32, waker: &Waker) {
        if let Some(slot) = self.slots.get_mut(&call_id) {
            slot.caller = Some(waker.clone());
        }
    }

    /// Ready when an item may be sent (true), or when the server wants none any more (false).
    pub fn poll_credit(&mut self, call_id: u32, waker: &Waker) -> Poll<bool> {
        match self.slots.get_mut(&call_id).filter(|slot| slot.wants_items) {
            Some(slot) if slot.own_credit <= 0 => {
                slot.uploader = Some(waker.clone());
                Poll::Pending
            }
            slot => Poll::Ready(slot.is_some()),
        }
    }

    /// Sends an item of a stream parameter, or with None its end.
    pub fn send_item(&mut self, call_id: u32, item: Option<&[u8]>) {
        let Some(slot) = self.slots.get_mut(&call_id).filter(|slot| slot.wants_items) else { return };
        let payload = item.unwrap_or_default();
        slot.own_credit -= (HEADER_BYTES + payload.len()) as i64;
        slot.wants_items = item.is_some();
        self.send(Header::new(if item.is_some() { Kind::Item } else { Kind::End }, call_id), &[payload]);
    }

    /// Whether a task sleeps until a frame comes.
    pub fn has_sleepers(&self) -> bool {
        !self.crowd.is_empty() || self.slots.values().any(|slot| slot.caller.is_some() || slot.uploader.is_some())
    }

    /// Takes in a frame of the server. Fails with the violation that it is.
    pub fn receive(&mut self, frame: Frame) -> std::result::Result<(), String> {
        let (Frame::Whole(header, _) | Frame::Oversized(header)) = frame;
        let Header { kind, call_id, .. } = header;
        match (kind, frame) {
            (Kind::Request | Kind::Upgrade, _) => return Err(format!("a frame of kind {} from a server", kind as u8)),
            (Kind::Ping, _) => self.send(Header { kind: Kind::Pong, ..header }, &[]),
            (Kind::Pong, _) => {}
            (Kind::Goaway, Frame::Whole(_, payload)) => self.receive_goaway(call_id, &payload),
            _ if !self.has_wrapped && (call_id == 0 || call_id > self.last_call_id) => {
                return Err(format!("a frame for call {call_id}, which was never made"));
            }
            (_, Frame::Whole(_, payload)) => return self.receive_of_call(header, payload),
            (_, Frame::Oversized(_)) => {
                let error = too_large(&format!("the answer of {}", self.service), header.length, MESSAGE_BYTES_MAX);
                self.cancel(call_id, Some(error));
            }
        }
        Ok(())
    }

    fn receive_of_call(&mut self, header: Header, payload: Vec<u8>) -> std::result::Result<(), String> {
        let Header { kind, call_id, flags, .. } = header;
        let Some(slot) = self.slots.get_mut(&call_id).filter(|slot| slot.is_open) else { return Ok(()) };
        let mut error = None;
        match kind {
            Kind::Credit => {
                let bytes = decode::<f64>(&payload).ok().filter(|bytes| *bytes >= 0.0 && bytes.fract() == 0.0);
                slot.own_credit = slot.own_credit.saturating_add(bytes.ok_or("a credit that is no count")? as i64);
                self.woken.extend(slot.uploader.take());
            }
            Kind::Cancel => {
                slot.wants_items = false;
                self.woken.extend(slot.uploader.take());
            }
            Kind::Error => error = Some(CellError::from_payload(&payload)),
            _ if (kind == Kind::Response) == slot.has_result_stream => {
                return Err(format!(
                    "a frame of kind {} for call {call_id}, whose result is of another form",
                    kind as u8
                ));
            }
            Kind::End => {}
            _ if slot.server_credit <= 0 => return Err(format!("an item without credit for call {call_id}")),
            _ => {
                slot.server_credit -= (HEADER_BYTES + payload.len()) as i64;
                slot.payloads.push_back(payload);
                self.woken.extend(slot.caller.take());
            }
        }
        if matches!(kind, Kind::Response | Kind::Error | Kind::End) || flags & FLAG_LAST != 0 {
            self.finish(call_id, error);
        }
        Ok(())
    }

    fn receive_goaway(&mut self, last_accepted: u32, payload: &[u8]) {
        let fields = decode::<Value>(payload).unwrap_or_default();
        let text = |key| fields.get(key).and_then(Value::as_str).unwrap_or_default();
        let code = match text("reason") {
            "draining" | "idle" | "done" => Code::Unavailable,
            "limit" => Code::ResourceExhausted,
            "permission" => Code::PermissionDenied,
            _ => Code::Internal,
        };
        let mut error = CellError::new(code, format!("{} ended the connection: {}", self.service, text("message")));
        error.retryable |= code == Code::ResourceExhausted;
        self.ending = Some((error, Some(last_accepted)));
        self.woken.append(&mut self.crowd);
    }

    /// Fails every open call of a connection that has ended. `written_bytes` must be final.
    pub fn fail_open_calls(&mut self) {
        let Some((error, last_accepted)) = self.ending.clone() else { return };
        let requests: Vec<_> = self.slots.iter().map(|(call_id, slot)| (*call_id, slot.request_end)).collect();
        for (call_id, request_end) in requests {
            let never_arrived =
                request_end > self.written_bytes || last_accepted.is_some_and(|last| is_newer(call_id, last));
            self.finish(call_id, Some(if never_arrived { error.clone().not_started() } else { error.clone() }));
        }
    }
}

/// The error for a payload that its reader would not take.
pub fn too_large(what: &str, bytes: usize, bytes_max: usize) -> CellError {
    let message = format!("{what}: expected at most {bytes_max} bytes, found {bytes}: send a stream or parts");
    CellError::new(Code::ResourceExhausted, message).with_data("limit", "messageBytesMax")
}
