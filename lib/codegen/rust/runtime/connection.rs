//! One connection to one instance: its hello, the indexes of its methods, and its calls (sections 4 and 8).

use std::collections::HashMap;
use std::os::unix::net::UnixStream;
use std::sync::{Arc, Mutex, OnceLock};
use std::task::{Poll, Waker};
use std::time::{Duration, Instant};

use super::codec::decode;
use super::error::{CellError, Code, Result};
use super::frame::{FLAG_METADATA, Header, Kind, MESSAGE_BYTES_MAX};
use super::link::Link;
use super::msgpack::Writer;
use super::owner::Owner;
use super::session::too_large;
use super::value::Value;
use super::waiting::{Turns, lock, may_block, until};

const PROTOCOL_VERSION: f64 = 1.0;
const METHOD_HELLO: u16 = 0xffff;
const METHOD_NEGOTIATE: u16 = 0xfffd;
/// A map of one entry, up to the value of its key.
const METADATA_START: &[u8] = b"\x81\xa8deadline";

/// What the generator knows of a service.
pub struct Service {
    pub name: &'static str,
    pub species: &'static str,
    /// The fingerprint of the names of the parameters, which may have changed places within a species.
    pub positions: &'static str,
    /// The end of the payload of `negotiate`, for every method.
    pub types: &'static [u8],
}

/// What the generator knows of a method.
pub struct Method {
    pub name: &'static str,
    /// At a server of the same species.
    pub index: u16,
    pub gene: u64,
    pub is_idempotent: bool,
    pub has_result_stream: bool,
    /// The beginning of the payload of `negotiate`.
    pub signature: &'static [u8],
}

/// How long a call may take, and when that time is up.
#[derive(Clone, Copy)]
pub struct Deadline {
    timeout: Duration,
    pub at: Option<Instant>,
}

impl Deadline {
    pub fn after(timeout: Option<Duration>) -> Self {
        Self {
            timeout: timeout.unwrap_or_default(),
            at: timeout.and_then(|timeout| Instant::now().checked_add(timeout)),
        }
    }

    pub fn has_passed(self) -> bool {
        self.at.is_some_and(|at| at <= Instant::now())
    }

    pub fn error(self, service: &str) -> CellError {
        CellError::new(
            Code::DeadlineExceeded,
            format!("{service} did not answer within {} ms", self.timeout.as_millis()),
        )
    }

    /// The metadata of a request; empty without a deadline.
    fn metadata(self) -> Vec<u8> {
        let Some(at) = self.at else { return Vec::new() };
        let left_ms = (at.saturating_duration_since(Instant::now()).as_secs_f64() * 1000.0).ceil();
        let mut w = Writer::default();
        w.bytes.extend_from_slice(METADATA_START);
        w.number(left_ms.clamp(1.0, u32::MAX.into()));
        w.bytes
    }
}

struct Hello {
    species: String,
    positions: Option<String>,
    message_bytes_max: usize,
    calls_max: usize,
}

pub struct Connection {
    pub link: Arc<Link>,
    owner: Owner,
    service: String,
    hello: OnceLock<Hello>,
    /// The indexes of a server of another species, by the client's own.
    negotiated: Mutex<HashMap<u16, u16>>,
    negotiating: Turns,
}

impl Connection {
    pub fn new(socket: UnixStream, service: &str) -> Result<Arc<Self>> {
        let link = Link::start(socket, service).map_err(|error| CellError::of_system(&error))?;
        let (hello, negotiated, negotiating) = Default::default();
        Ok(Arc::new(Self {
            link,
            owner: Owner::current(),
            service: service.to_owned(),
            hello,
            negotiated,
            negotiating,
        }))
    }

    pub fn message_bytes_max(&self) -> usize {
        self.hello.get().map_or(MESSAGE_BYTES_MAX, |hello| hello.message_bytes_max)
    }

    /// Asks the server for its species and its limits.
    pub async fn greet(self: &Arc<Self>, deadline: Deadline) -> Result<()> {
        let hello = self.ask(METHOD_HELLO, &[0x90], deadline).await?;
        let number = |key| hello.get(key).and_then(Value::as_f64);
        if number("protocol") != Some(PROTOCOL_VERSION) {
            let (service, found) = (&self.service, number("protocol").unwrap_or_default());
            let message = format!("{service} speaks version {found} of the protocol, this client {PROTOCOL_VERSION}");
            return Err(CellError::new(Code::FailedPrecondition, message));
        }
        self.hello.get_or_init(|| Hello {
            species: hello.get("species").and_then(Value::as_str).unwrap_or_default().to_owned(),
            positions: hello.get("positions").and_then(Value::as_str).map(str::to_owned),
            message_bytes_max: number("messageBytesMax").map_or(MESSAGE_BYTES_MAX, |bytes| bytes as usize),
            calls_max: number("connectionCallsMax").map_or(usize::MAX, |calls| (calls as usize).max(1)),
        });
        Ok(())
    }

    /// The index of a method at this server. A server of another species is asked whether the method fits.
    pub async fn index_of(self: &Arc<Self>, service: &Service, method: &Method, deadline: Deadline) -> Result<u16> {
        let has_same_positions = |hello: &Hello| hello.positions.iter().all(|found| found == service.positions);
        if self.hello.get().is_some_and(|hello| hello.species == service.species && has_same_positions(hello)) {
            return Ok(method.index);
        }
        let known = || lock(&self.negotiated).get(&method.index).copied();
        if let Some(index) = known() {
            return Ok(index);
        }
        let _turn = self.negotiating.take(deadline.at).await.ok_or_else(|| deadline.error(&self.service))?;
        if let Some(index) = known() {
            return Ok(index);
        }
        let answer = self.ask(METHOD_NEGOTIATE, &[method.signature, service.types].concat(), deadline).await?;
        let index = answer.get("method").and_then(Value::as_f64).and_then(|index| u16::try_from(index as i64).ok());
        let index = index.ok_or_else(|| CellError::new(Code::Internal, "the answer to negotiate has no index"))?;
        lock(&self.negotiated).insert(method.index, index);
        Ok(index)
    }

    /// Calls a reserved method.
    async fn ask(self: &Arc<Self>, method: u16, args: &[u8], deadline: Deadline) -> Result<Value> {
        let exchange = self.open(Header { method, ..Header::new(Kind::Request, 0) }, args, false, deadline).await?;
        decode::<Value>(&exchange.next().await?.unwrap_or_default()).map_err(|refusal| {
            CellError::new(
                Code::Internal,
                format!("{} broke the protocol: {}", self.service, refusal.describe("result")),
            )
        })
    }

    /// Sends the request of a call.
    pub async fn call(
        self: &Arc<Self>,
        index: u16,
        method: &Method,
        args: &[u8],
        deadline: Deadline,
    ) -> Result<Exchange> {
        let flags = if deadline.at.is_some() { FLAG_METADATA } else { 0 };
        let request =
            Header { flags, method: index, last8: method.gene.to_be_bytes(), ..Header::new(Kind::Request, 0) };
        self.open(request, args, method.has_result_stream, deadline).await
    }

    /// Sends a request as soon as the connection has room for a further call.
    async fn open(
        self: &Arc<Self>,
        request: Header,
        args: &[u8],
        is_stream: bool,
        deadline: Deadline,
    ) -> Result<Exchange> {
        let calls_max = self.hello.get().map_or(usize::MAX, |hello| hello.calls_max);
        let poll = |waker: &Waker| {
            let metadata = if request.flags == FLAG_METADATA { deadline.metadata() } else { Vec::new() };
            let (bytes, bytes_max) = (metadata.len() + args.len(), self.message_bytes_max());
            self.link.update(|session| match &session.ending {
                Some((error, _)) => Poll::Ready(Err(error.clone())),
                None if bytes > bytes_max => Poll::Ready(Err(too_large("the arguments", bytes, bytes_max))),
                None if deadline.has_passed() => Poll::Ready(Err(deadline.error(&self.service))),
                None if session.open_calls >= calls_max => {
                    session.crowd.push(waker.clone());
                    Poll::Pending
                }
                None => Poll::Ready(Ok(session.open(request, &[&metadata, args], is_stream))),
            })
        };
        let call_id = until(deadline.at, poll).await.unwrap_or_else(|| Err(deadline.error(&self.service)))?;
        Ok(Exchange { connection: self.clone(), call_id, deadline, has_uploader: false })
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        if self.owner.is_current() {
            self.link.close(CellError::new(Code::Cancelled, "the client was dropped"));
        }
    }
}

/// A call whose request was sent. Dropping it cancels the call.
pub struct Exchange {
    pub connection: Arc<Connection>,
    pub call_id: u32,
    deadline: Deadline,
    /// The thread that sends items may end the call, and could not wake a caller that reads the socket.
    pub has_uploader: bool,
}

impl Exchange {
    /// The result or the next item; None after the last one.
    pub async fn next(&self) -> Result<Option<Vec<u8>>> {
        let Self { connection, call_id, deadline, has_uploader } = self;
        let poll =
            |waker: &Waker| connection.link.poll_call(*call_id, waker, deadline.at, may_block() && !has_uploader);
        until(deadline.at, poll).await.unwrap_or_else(|| Err(deadline.error(&connection.service)))
    }
}

impl Drop for Exchange {
    fn drop(&mut self) {
        if self.connection.owner.is_current() {
            self.connection.link.update(|session| session.forget(self.call_id));
        }
    }
}
