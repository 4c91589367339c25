//! Sends a call, and repeats it while that is safe.

use std::future::poll_fn;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;
use std::time::Duration;

use super::absence::{Absence, sleep};
use super::connection::{Connection, Deadline, Exchange, Method};
use super::dialer::Dialer;
use super::error::{CellError, Code, Result};
use super::refusal::{Checked, Refusal};
use super::session::too_large;
use super::waiting::{block_on, spawn};

/// Attempts of a call that a server has refused or failed.
const ATTEMPTS_MAX: u32 = 3;
/// The pause before the second attempt; twice as much before the third.
const RETRY_PAUSE: Duration = Duration::from_millis(5);

/// Hands the items of a stream parameter to a function, each as MessagePack, while that gives true.
pub type Upload = Box<dyn FnOnce(&mut dyn FnMut(Checked<Vec<u8>>) -> bool) + Send>;

/// The exchange of a call, and its result or its next item.
pub type Answer = (Exchange, Option<Vec<u8>>);

/// A call that has not begun.
pub struct Request {
    pub dialer: Arc<Dialer>,
    pub method: &'static Method,
    pub args: Checked<Vec<u8>>,
    pub upload: Option<Upload>,
}

/// Names the call in the errors about its values.
#[derive(Clone)]
pub struct Callee(Arc<Dialer>, &'static Method);

impl Callee {
    pub fn service(&self) -> &str {
        &self.0.name
    }

    fn invalid(&self, root: &str, refusal: &Refusal) -> CellError {
        let message = format!("calling {}.{}: {}", self.0.name, self.1.name, refusal.describe(root));
        CellError::new(Code::InvalidArgument, message)
    }

    pub fn misfit(&self, root: &str, refusal: &Refusal) -> CellError {
        let (service, method, problem) = (&self.0.name, self.1.name, refusal.describe(root));
        CellError::new(Code::Internal, format!("the answer of {service}.{method} does not fit its type: {problem}"))
    }
}

impl Request {
    pub fn callee(&self) -> Callee {
        Callee(self.dialer.clone(), self.method)
    }

    /// Makes the call. Waits for its result or its first item.
    pub async fn send(mut self, deadline: Deadline) -> Result<Answer> {
        let args = std::mem::replace(&mut self.args, Ok(Vec::new()));
        let args = args.map_err(|refusal| self.callee().invalid("args", &refusal).not_started())?;
        let (mut absence, mut attempts, mut may_have_run) = (None, 1, false);
        let has_upload = self.upload.is_some();
        let error = loop {
            // A call that has taken items cannot be repeated, so it must not miss a goaway that has arrived.
            if let Some(Ok(Some(connection))) = has_upload.then(|| self.dialer.current()) {
                connection.link.catch_up();
            }
            let connection = match self.dialer.connection(deadline).await {
                Ok(connection) => connection,
                Err(error) => break error.not_started(),
            };
            let error = match self.attempt(connection, &args, deadline).await {
                Ok(answer) => return Ok(answer),
                Err(error) if has_upload && self.upload.is_none() => break error,
                Err(error) => error,
            };
            let has_started = error.may_have_started();
            let is_safe = match error.code {
                Code::Unavailable if !has_started => {
                    match absence.get_or_insert_with(Absence::begin).wait(error, &self.dialer.name, deadline).await {
                        Ok(()) => continue,
                        Err(error) => break error.not_started(),
                    }
                }
                Code::Unavailable => self.method.is_idempotent,
                Code::ResourceExhausted => !has_started,
                _ => false,
            };
            if !is_safe || !error.retryable || attempts == ATTEMPTS_MAX {
                break error;
            }
            sleep(RETRY_PAUSE * attempts, deadline).await;
            (attempts, may_have_run) = (attempts + 1, may_have_run || has_started);
        };
        Err(if may_have_run { error.maybe_started() } else { error })
    }

    async fn attempt(&mut self, connection: Arc<Connection>, args: &[u8], deadline: Deadline) -> Result<Answer> {
        let index = connection.index_of(self.dialer.service, self.method, deadline).await;
        let index = index.map_err(CellError::not_started)?;
        let mut exchange = connection.call(index, self.method, args, deadline).await.map_err(CellError::not_started)?;
        if let Some(items) = self.upload.take() {
            start_upload(&mut exchange, items, self.callee())?;
        }
        exchange.next().await.map(|first| (exchange, first))
    }
}

/// Sends the items on a thread of their own: the iterator may block, even until an item of the result has come.
fn start_upload(exchange: &mut Exchange, upload: Upload, callee: Callee) -> Result<()> {
    exchange.has_uploader = true;
    let (link, call_id) = (exchange.connection.link.clone(), exchange.call_id);
    let bytes_max = exchange.connection.message_bytes_max();
    let send_all = move || {
        let fail = |error| link.update(|session| session.cancel(call_id, Some(error)));
        let mut send = |item: Checked<Vec<u8>>| {
            match item {
                Ok(item) if item.len() > bytes_max => fail(too_large("an item", item.len(), bytes_max)),
                Ok(item) => link.update(|session| session.send_item(call_id, Some(&item))),
                Err(refusal) => fail(callee.invalid("item", &refusal)),
            }
            block_on(poll_fn(|context| link.update(|session| session.poll_credit(call_id, context.waker()))))
        };
        match catch_unwind(AssertUnwindSafe(|| upload(&mut send))) {
            Ok(()) => link.update(|session| session.send_item(call_id, None)),
            Err(_) => fail(CellError::new(Code::Cancelled, "the iterator of the stream parameter panicked")),
        }
    };
    spawn("cell-upload", send_all).map_err(|error| CellError::of_system(&error))
}
