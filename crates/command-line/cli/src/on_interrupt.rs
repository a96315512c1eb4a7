//! Work to finish when a command is interrupted.

use std::future::Future;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use futures::FutureExt;
use futures::future::BoxFuture;

/// Timeout of this work: a user who interrupts a command expects it to end soon.
const TIMEOUT: Duration = Duration::from_secs(5);

/// Work to finish when a command is interrupted. Clones share the same work.
#[derive(Clone, Default)]
pub(crate) struct OnInterrupt(Arc<Mutex<Option<Work>>>);

struct Work {
    finish: BoxFuture<'static, ()>,
    advice: Box<dyn FnOnce() -> Option<String> + Send>,
}

impl OnInterrupt {
    /// Sets the work; replaces any set before.
    pub(crate) fn set(&self, work: impl Future<Output = ()> + Send + 'static) {
        *self.slot() = Some(Work { finish: work.boxed(), advice: Box::new(|| None) });
    }

    /// Sets the work, and the advice to print after it.
    pub(crate) fn set_with_advice(
        &self,
        work: impl Future<Output = ()> + Send + 'static,
        advice: impl FnOnce() -> String + Send + 'static,
    ) {
        *self.slot() = Some(Work { finish: work.boxed(), advice: Box::new(|| Some(advice())) });
    }

    /// Removes the work.
    pub(crate) fn clear(&self) {
        *self.slot() = None;
    }

    /// Runs the work, at most once. Returns the advice for the user.
    pub(crate) async fn run(&self) -> Option<String> {
        let Work { finish, advice } = self.slot().take()?;
        let _ = tokio::time::timeout(TIMEOUT, finish).await;
        advice()
    }

    fn slot(&self) -> std::sync::MutexGuard<'_, Option<Work>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
