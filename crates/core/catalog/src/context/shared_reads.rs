//! One read of the store for all who wait for the same thing.
//!
//! A caller gets the result of a read that began after it arrived, and so sees all that was acknowledged before. One that has waited
//! to be admitted may find such a result already there.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_stopwatch::Part;
use futures::future::BoxFuture;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::task::yield_now;

/// The moment at which a request has arrived, by the number of shared reads that its process had begun.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Arrival(u64);

/// Counts the shared reads that a process has begun. Clones share the count.
#[derive(Clone, Default)]
pub(crate) struct BegunReads(Arc<AtomicU64>);

impl BegunReads {
    pub(crate) fn note_arrival(&self) -> Arrival {
        Arrival(self.0.load(Ordering::SeqCst))
    }

    /// Counts a read that is about to begin, and returns the last arrival that it can serve.
    fn count(&self) -> Arrival {
        Arrival(self.0.fetch_add(1, Ordering::SeqCst))
    }
}

/// The reads of one thing.
pub(crate) struct SharedReads<T> {
    /// The callers that wait for the next read. It is `None` while no task reads.
    waiting: Mutex<Option<Vec<oneshot::Sender<T>>>>,
    begun: BegunReads,
    /// The last result, with the last arrival before its read.
    last: Mutex<Option<(Arrival, T)>>,
}

impl<T: Clone + Send + 'static> SharedReads<T> {
    pub(crate) fn new(begun: BegunReads) -> Self {
        Self { waiting: Mutex::new(None), begun, last: Mutex::new(None) }
    }

    /// Returns the last result, if its read began after this arrival.
    pub(crate) fn find_since(&self, arrival: Arrival) -> Option<T> {
        self.last.lock().as_ref().filter(|(served, _)| arrival <= *served).map(|(_, result)| result.clone())
    }

    /// Waits for the next read. If no task reads now, `start` makes the function for a new one. Returns `None` if that task has panicked.
    pub(crate) async fn join<R>(self: &Arc<Self>, start: impl FnOnce() -> R) -> Option<T>
    where
        R: Fn() -> BoxFuture<'static, T> + Send + 'static,
    {
        let (answer, answered) = oneshot::channel();
        let is_first = {
            let mut waiting = self.waiting.lock();
            let is_first = waiting.is_none();
            waiting.get_or_insert_default().push(answer);
            is_first
        };
        if is_first {
            tokio::spawn(Reading(Arc::clone(self)).serve(start()));
        }
        let _activity = Part::Database.begin();
        answered.await.ok()
    }
}

/// The task that reads as long as anyone waits.
struct Reading<T>(Arc<SharedReads<T>>);

impl<T: Clone> Reading<T> {
    async fn serve(self, read: impl Fn() -> BoxFuture<'static, T>) {
        loop {
            // The tasks that are ready to run may want the same.
            yield_now().await;
            let Some(callers) = self.take_callers() else { return };
            let served = self.0.begun.count();
            let result = read().await;
            *self.0.last.lock() = Some((served, result.clone()));
            for caller in callers {
                // It may have given up.
                let _ = caller.send(result.clone());
            }
        }
    }

    /// Returns `None` if nobody waits, and the next caller then starts another task.
    fn take_callers(&self) -> Option<Vec<oneshot::Sender<T>>> {
        let mut waiting = self.0.waiting.lock();
        waiting.take().filter(|callers| !callers.is_empty()).inspect(|_| *waiting = Some(Vec::new()))
    }
}

impl<T> Drop for Reading<T> {
    fn drop(&mut self) {
        if std::thread::panicking() {
            *self.0.waiting.lock() = None;
        }
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use futures::FutureExt;
    use futures::future::join_all;
    use tokio::time::sleep;

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn callers_share_a_read_but_never_one_that_began_before_them() {
        let (reads, begun) = (Arc::new(SharedReads::new(BegunReads::default())), Arc::new(AtomicU64::new(0)));
        let call = async |milliseconds| {
            sleep(Duration::from_millis(milliseconds)).await;
            let begun = Arc::clone(&begun);
            let read = move || {
                let number = begun.fetch_add(1, Ordering::Relaxed);
                sleep(Duration::from_millis(10)).map(move |()| number).boxed()
            };
            reads.join(|| read).await.unwrap()
        };
        assert_eq!(join_all([0, 0, 3, 7, 15, 100].map(call)).await, [0, 0, 1, 1, 2, 3]);
    }

    #[tokio::test(start_paused = true)]
    async fn a_result_serves_only_those_who_arrived_before_its_read_began() {
        let begun = BegunReads::default();
        let (reads, before) = (Arc::new(SharedReads::new(begun.clone())), begun.note_arrival());
        let read = reads.join(|| || sleep(Duration::from_millis(10)).boxed());
        let (_, during) = tokio::join!(read, sleep(Duration::from_millis(5)).map(|()| begun.note_arrival()));
        let found = [before, during, begun.note_arrival()].map(|arrival| reads.find_since(arrival));
        assert_eq!(found, [Some(()), None, None]);
    }
}
