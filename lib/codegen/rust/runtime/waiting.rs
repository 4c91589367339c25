//! The little that futures need of an executor: a way to block on one, timers, and a lock.

use std::cell::Cell;
use std::collections::BTreeMap;
use std::future::poll_fn;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, OnceLock, PoisonError};
use std::task::{Context, Poll, Wake, Waker};
use std::thread::{self, Thread};
use std::time::{Duration, Instant};
use std::{io, mem};

use super::owner::Owner;

/// The thread of the timers ends when it has had none for so long.
const TIMER_THREAD_IDLE: Duration = Duration::from_secs(5);

/// Locks a mutex. No code of the user runs under these locks but a waker, so a panic leaves no broken state.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Waits for a notification, at most for the duration.
pub fn wait_for<'a, T>(condvar: &Condvar, guard: MutexGuard<'a, T>, duration: Duration) -> MutexGuard<'a, T> {
    condvar.wait_timeout(guard, duration).unwrap_or_else(PoisonError::into_inner).0
}

pub fn spawn(name: &str, work: impl FnOnce() + Send + 'static) -> io::Result<()> {
    thread::Builder::new().name(name.to_owned()).spawn(work).map(drop)
}

thread_local! {
    static IS_BLOCKING: Cell<bool> = const { Cell::new(false) };
}

/// Whether this thread has nothing to do but to wait for the future that it polls. It may then read the socket itself.
pub fn may_block() -> bool {
    IS_BLOCKING.get()
}

struct Unparker {
    thread: Thread,
    is_woken: AtomicBool,
}

impl Wake for Unparker {
    fn wake(self: Arc<Self>) {
        self.is_woken.store(true, Ordering::Release);
        self.thread.unpark();
    }
}

/// Runs a future on this thread.
pub fn block_on<F: Future>(future: F) -> F::Output {
    let unparker = Arc::new(Unparker { thread: thread::current(), is_woken: AtomicBool::new(false) });
    let waker = Waker::from(unparker.clone());
    let mut future = pin!(future);
    loop {
        let was_blocking = IS_BLOCKING.replace(true);
        let poll = future.as_mut().poll(&mut Context::from_waker(&waker));
        IS_BLOCKING.set(was_blocking);
        if let Poll::Ready(output) = poll {
            return output;
        }
        while !unparker.is_woken.swap(false, Ordering::Acquire) {
            thread::park();
        }
    }
}

#[derive(Default)]
struct Timers {
    wakers: BTreeMap<(Instant, u64), Waker>,
    /// When the thread looks at the timers again. None if there is no thread.
    looks_at: Option<Instant>,
}

/// The timers of one process. A child of `fork` lacks its parent's thread, so it appends a clock of its own.
struct Clock {
    owner: Owner,
    timers: Mutex<Timers>,
    changed: Condvar,
    of_child: OnceLock<Box<Clock>>,
}

fn clock() -> &'static Clock {
    static FIRST: OnceLock<Box<Clock>> = OnceLock::new();
    let (owner, mut place) = (Owner::current(), &FIRST);
    loop {
        let clock = place.get_or_init(|| {
            Box::new(Clock { owner, timers: Mutex::default(), changed: Condvar::new(), of_child: OnceLock::new() })
        });
        if clock.owner == owner {
            return clock;
        }
        place = &clock.of_child;
    }
}

static TIMERS_MADE: AtomicU64 = AtomicU64::new(0);

fn run_timers() {
    let clock = clock();
    let mut timers = lock(&clock.timers);
    let mut is_idle = false;
    loop {
        let now = Instant::now();
        let next = match timers.wakers.first_entry() {
            Some(first) if first.key().0 <= now => {
                let waker = first.remove();
                drop(timers);
                waker.wake();
                timers = lock(&clock.timers);
                continue;
            }
            Some(first) => first.key().0,
            None if is_idle => break,
            None => now + TIMER_THREAD_IDLE,
        };
        is_idle = timers.wakers.is_empty();
        timers.looks_at = Some(next);
        timers = wait_for(&clock.changed, timers, next - now);
    }
    timers.looks_at = None;
}

/// A time at which a task is woken; perhaps never.
struct Timer {
    at: Option<Instant>,
    id: Option<u64>,
}

impl Timer {
    fn new(at: Option<Instant>) -> Self {
        Self { at, id: None }
    }

    fn is_due(&self) -> bool {
        self.at.is_some_and(|at| at <= Instant::now())
    }

    /// Has the waker woken when the time has come.
    fn arm(&mut self, waker: &Waker) {
        let Some(at) = self.at else { return };
        let id = *self.id.get_or_insert_with(|| TIMERS_MADE.fetch_add(1, Ordering::Relaxed));
        let (waker, clock) = (waker.clone(), clock());
        let mut timers = lock(&clock.timers);
        let replaced = timers.wakers.insert((at, id), waker);
        match timers.looks_at {
            Some(looks_at) if at < looks_at => clock.changed.notify_one(),
            Some(_) => {}
            None => timers.looks_at = spawn("cell-timers", run_timers).ok().map(|()| at),
        }
        // Dropping a waker may drop its task, and with it another timer.
        drop(timers);
        drop(replaced);
    }
}

impl Drop for Timer {
    fn drop(&mut self) {
        if let (Some(at), Some(id)) = (self.at, self.id) {
            let removed = lock(&clock().timers).wakers.remove(&(at, id));
            drop(removed);
        }
    }
}

/// Polls until there is a result. None if the deadline comes first.
pub async fn until<T>(deadline: Option<Instant>, mut poll: impl FnMut(&Waker) -> Poll<T>) -> Option<T> {
    let mut timer = Timer::new(deadline);
    poll_fn(|context| match poll(context.waker()) {
        Poll::Ready(result) => Poll::Ready(Some(result)),
        Poll::Pending if timer.is_due() => Poll::Ready(None),
        Poll::Pending => {
            timer.arm(context.waker());
            Poll::Pending
        }
    })
    .await
}

/// Runs work that may block on a thread of its own. None if the deadline comes first.
pub async fn offload<T: Send + 'static>(
    deadline: Option<Instant>,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<Option<T>> {
    let shared = Arc::new(Mutex::new((None, None::<Waker>)));
    let own = shared.clone();
    spawn("cell-connect", move || {
        let result = work();
        let (_, waker) = mem::replace(&mut *lock(&own), (Some(result), None));
        waker.into_iter().for_each(Waker::wake);
    })?;
    let poll = |waker: &Waker| {
        let (result, _) = mem::replace(&mut *lock(&shared), (None, Some(waker.clone())));
        result.map_or(Poll::Pending, Poll::Ready)
    };
    Ok(until(deadline, poll).await)
}

/// A lock that a task may hold while it waits. While it is held, it has the wakers of the other tasks.
#[derive(Default)]
pub struct Turns(Mutex<Option<Vec<Waker>>>);

pub struct Turn<'a>(&'a Turns);

impl Turns {
    /// None if the deadline comes first.
    pub async fn take(&self, deadline: Option<Instant>) -> Option<Turn<'_>> {
        until(deadline, |waker| match &mut *lock(&self.0) {
            Some(waiting) => {
                waiting.push(waker.clone());
                Poll::Pending
            }
            free => {
                *free = Some(Vec::new());
                Poll::Ready(Turn(self))
            }
        })
        .await
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        let waiting = lock(&self.0.0).take();
        waiting.into_iter().flatten().for_each(Waker::wake);
    }
}
