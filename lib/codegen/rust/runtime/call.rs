//! What the methods of a client give: a call with one result, or a stream of items.

use std::fmt;
use std::future::poll_fn;
use std::iter::FusedIterator;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use super::connection::{Deadline, Exchange};
use super::error::Result;
use super::owner::Owner;
use super::refusal::Checked;
use super::request::{Answer, Callee, Request};
use super::waiting::block_on;

type Task<T> = Pin<Box<dyn Future<Output = Result<T>> + Send>>;

/// A call with one result. It begins when you [`wait`](Self::wait) for it, or `.await` it in any executor. Dropping it
/// cancels it.
#[must_use = "a call does nothing until you `.wait()` for it or `.await` it"]
pub struct Call<T> {
    owner: Owner,
    timeout: Option<Duration>,
    begin: Option<Box<dyn FnOnce(Deadline) -> Task<T> + Send>>,
    task: Option<Task<T>>,
}

impl<T> Call<T> {
    pub(super) fn new<F>(
        owner: Owner,
        timeout: Option<Duration>,
        begin: impl FnOnce(Deadline) -> F + Send + 'static,
    ) -> Self
    where
        F: Future<Output = Result<T>> + Send + 'static,
    {
        Self { owner, timeout, begin: Some(Box::new(|deadline| Box::pin(begin(deadline)))), task: None }
    }

    /// Lets the call fail with `DeadlineExceeded` when it takes longer. Its time counts from when it begins.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// Blocks this thread until the result is there.
    pub fn wait(self) -> Result<T> {
        block_on(self)
    }
}

impl<T> Future for Call<T> {
    type Output = Result<T>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Result<T>> {
        self.owner.check(self.begin.is_none())?;
        if let Some(begin) = self.begin.take() {
            self.task = Some(begin(Deadline::after(self.timeout)));
        }
        self.task.as_mut().map_or(Poll::Pending, |task| task.as_mut().poll(context))
    }
}

impl<T> fmt::Debug for Call<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Call").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}

enum Progress {
    Unsent(Request),
    Waiting(Task<Answer>),
    Open(Exchange),
    Over,
}

/// A streamed result: an iterator that blocks, with [`next_async`](Self::next_async) for tasks. The call begins when
/// you ask for the first item. An error is the last item. Dropping the stream cancels the call.
#[must_use = "a stream does nothing until you ask for its first item"]
pub struct Stream<T> {
    owner: Owner,
    timeout: Option<Duration>,
    callee: Callee,
    decode: Decode<T>,
    progress: Progress,
}

/// Reads an item that the service has sent.
type Decode<T> = fn(Option<&str>, &[u8]) -> Checked<T>;

impl<T> Stream<T> {
    pub(super) fn new(timeout: Option<Duration>, request: Request, decode: Decode<T>) -> Self {
        Self {
            owner: request.dialer.owner,
            timeout,
            callee: request.callee(),
            decode,
            progress: Progress::Unsent(request),
        }
    }

    /// Lets the call fail with `DeadlineExceeded` when the whole stream takes longer.
    pub fn timeout(mut self, timeout: Duration) -> Self {
        self.timeout = Some(timeout);
        self
    }

    /// The next item, in any executor. Dropping the future loses no item.
    pub async fn next_async(&mut self) -> Option<Result<T>> {
        poll_fn(|context| self.poll_next(context)).await
    }

    /// Polls for the next item. `futures::stream::poll_fn` makes a `futures::Stream` of this.
    pub fn poll_next(&mut self, context: &mut Context<'_>) -> Poll<Option<Result<T>>> {
        let progress = std::mem::replace(&mut self.progress, Progress::Over);
        if !matches!(progress, Progress::Over) {
            self.owner.check(!matches!(progress, Progress::Unsent(_)))?;
        }
        self.progress = match progress {
            Progress::Unsent(request) => Progress::Waiting(Box::pin(request.send(Deadline::after(self.timeout)))),
            Progress::Open(exchange) => {
                Progress::Waiting(Box::pin(async { exchange.next().await.map(|item| (exchange, item)) }))
            }
            other => other,
        };
        let Progress::Waiting(task) = &mut self.progress else { return Poll::Ready(None) };
        let answer = ready!(task.as_mut().poll(context));
        self.progress = Progress::Over;
        let item = answer.and_then(|(exchange, payload)| {
            let Some(payload) = payload else { return Ok(None) };
            let item = (self.decode)(Some(self.callee.service()), &payload);
            let item = item.map_err(|refusal| self.callee.misfit("item", &refusal))?;
            self.progress = Progress::Open(exchange);
            Ok(Some(item))
        });
        Poll::Ready(item.transpose())
    }
}

impl<T> Iterator for Stream<T> {
    type Item = Result<T>;

    fn next(&mut self) -> Option<Result<T>> {
        block_on(self.next_async())
    }
}

impl<T> FusedIterator for Stream<T> {}

impl<T> fmt::Debug for Stream<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Stream").field("timeout", &self.timeout).finish_non_exhaustive()
    }
}
