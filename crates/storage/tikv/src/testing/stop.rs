//! Points at which a test can hold a call.

use braid_boxed::boxed;
use tokio::sync::{mpsc, oneshot};

/// The point at which a call is held.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum When {
    /// After arrival, before execution.
    Before,
    /// After a one-phase or async commit is decided, before it is replicated. Its locks are in the store's
    /// memory, and a read that encounters one fails as a whole. Other calls never reach this point.
    Replicating,
    /// After execution, before the reply.
    After,
}

/// A held call. Dropping it resumes the call.
#[derive(Debug)]
pub struct Held(oneshot::Sender<Verdict>);

/// The decision about a held call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Verdict {
    GoOn,
    Lose,
}

impl Held {
    /// Resumes the call.
    pub fn release(self) {
        drop(self);
    }

    /// Loses the call: its reply if it is held after execution, its request otherwise.
    pub fn lose(self) {
        // The caller may have cancelled; the call is then already lost.
        let _ = self.0.send(Verdict::Lose);
    }
}

/// The test's end of a point where calls are held. Dropping it opens the gate permanently.
#[derive(Debug)]
pub struct Stop(mpsc::UnboundedReceiver<Held>);

impl Stop {
    /// Waits until the next call is held.
    ///
    /// # Panics
    /// If the faults were withdrawn, so that no call can be held any more.
    #[boxed]
    pub async fn reached(&mut self) -> Held {
        self.0.recv().await.expect("the stop is in force")
    }
}

/// The server's end.
#[derive(Clone, Debug)]
pub(super) struct Gate {
    when: When,
    held: mpsc::UnboundedSender<Held>,
}

impl Gate {
    pub(super) fn new(when: When) -> (Self, Stop) {
        let (held, reached) = mpsc::unbounded_channel();
        (Self { when, held }, Stop(reached))
    }

    pub(super) fn is_at(&self, when: When) -> bool {
        self.when == when
    }

    /// Holds the call if the gate is at this point.
    pub(super) async fn pass(&self, when: When) -> Verdict {
        if when != self.when {
            return Verdict::GoOn;
        }
        let (held, verdict) = oneshot::channel();
        if self.held.send(Held(held)).is_err() {
            return Verdict::GoOn;
        }
        verdict.await.unwrap_or(Verdict::GoOn)
    }
}
