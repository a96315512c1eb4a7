//! The parts of a request's time, and the guards that measure them.

use std::future::poll_fn;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};

use parking_lot::Mutex;

use crate::stopwatch::Stopwatch;

/// What a request spends time on. A moment in which several are under way counts for the first of this list.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Part {
    /// Checks and hooks, with all that they read.
    Hooks,
    /// Calls to the object store.
    Bucket,
    /// Calls to the key-value store.
    Database,
    /// Waiting for what requests share, such as memory or the renewal of a lease. The log adds this to the queue.
    Slot,
    /// Computing trees, and waiting for the workers that compute or serve them.
    Trees,
    /// Waiting for admission, or for the task or process that changes a branch. What that task does for the request comes before.
    Queue,
}

/// A part that is under way, until this is dropped.
#[derive(Debug)]
#[must_use = "the activity ends when this is dropped"]
pub struct Activity {
    stopwatch: Stopwatch,
    part: Part,
}

impl Part {
    pub(crate) const COUNT: usize = Self::Queue as usize + 1;

    /// Begins an activity of the requests that this task works for. It allocates nothing.
    pub fn begin(self) -> Activity {
        let stopwatch = Stopwatch::current();
        stopwatch.records().iter().for_each(|record| record.lock().times.begin(self));
        Activity { stopwatch, part: self }
    }

    /// Awaits the result of another task. The activity ends when that task wakes this one, so a read that was started ahead does
    /// not count for the time in which its result lies unused.
    pub async fn wait_for<F: Future>(self, result: F) -> F::Output {
        let (mut result, wait) = (pin!(result), WaitGuard(Arc::default()));
        let waker = Waker::from(Arc::clone(&wait.0));
        poll_fn(|context| {
            *wait.0.0.lock() = Some((self.begin(), context.waker().clone()));
            result.as_mut().poll(&mut Context::from_waker(&waker))
        })
        .await
    }
}

impl Drop for Activity {
    fn drop(&mut self) {
        self.stopwatch.records().iter().for_each(|record| record.lock().times.end(self.part));
    }
}

/// A waker that ends an activity before it wakes the task.
#[derive(Default)]
struct ActivityWaker(Mutex<Option<(Activity, Waker)>>);

impl Wake for ActivityWaker {
    fn wake(self: Arc<Self>) {
        let waiting = self.0.lock().take();
        if let Some((activity, task)) = waiting {
            drop(activity);
            task.wake();
        }
    }
}

/// Ends the activity of a wait that is over, although the other task may keep its waker.
struct WaitGuard(Arc<ActivityWaker>);

impl Drop for WaitGuard {
    fn drop(&mut self) {
        self.0.0.lock().take();
    }
}
