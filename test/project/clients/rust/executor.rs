//! An executor that the client knows nothing of.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, JoinHandle, Thread};

struct Unparker(Thread);

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.0.unpark();
    }
}

pub fn run<F: Future>(future: F) -> F::Output {
    let waker = Waker::from(Arc::new(Unparker(thread::current())));
    let mut future = pin!(future);
    loop {
        match future.as_mut().poll(&mut Context::from_waker(&waker)) {
            Poll::Ready(output) => return output,
            Poll::Pending => thread::park(),
        }
    }
}

/// Runs all futures at once on this thread.
pub fn run_all<F: Future + Unpin>(futures: impl Iterator<Item = F>) -> Vec<F::Output> {
    let mut tasks: Vec<_> = futures.map(|future| (future, None)).collect();
    run(poll_fn(|context| {
        for (future, output) in tasks.iter_mut().filter(|(_, output)| output.is_none()) {
            if let Poll::Ready(ready) = pin!(future).poll(context) {
                *output = Some(ready);
            }
        }
        if tasks.iter().any(|(_, output)| output.is_none()) {
            return Poll::Pending;
        }
        Poll::Ready(tasks.drain(..).flat_map(|(_, output)| output).collect())
    }))
}

/// A future on a thread of its own. Dropping the task drops the future.
pub struct Task(Arc<AtomicBool>, Option<JoinHandle<()>>);

impl Task {
    pub fn spawn(future: impl Future + Send + 'static) -> Self {
        let is_dropped = Arc::new(AtomicBool::new(false));
        let flag = is_dropped.clone();
        let thread = thread::spawn(move || {
            let mut future = pin!(future);
            run(poll_fn(|context| match flag.load(Ordering::Acquire) {
                true => Poll::Ready(()),
                false => future.as_mut().poll(context).map(drop),
            }));
        });
        Self(is_dropped, Some(thread))
    }
}

impl Drop for Task {
    fn drop(&mut self) {
        let thread = self.1.take().unwrap();
        self.0.store(true, Ordering::Release);
        thread.thread().unpark();
        thread.join().unwrap();
    }
}
