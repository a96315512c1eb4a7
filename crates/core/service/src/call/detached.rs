//! Writes that go on when their caller stops waiting.

use std::panic::AssertUnwindSafe;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use braid_resources::shares::Tenant;
use braid_types::{Code, Error};
use futures::FutureExt;
use tokio::runtime::Handle;
use tracing::Instrument;

use super::Reply;

/// Runs a write in the task that awaits it. Only if the reply is dropped early does the rest get a task of its own.
pub fn run_detached<T: Send + 'static>(
    write: impl Future<Output = Result<T, Error>> + Send + 'static,
) -> Reply<'static, T> {
    let lost = |_| Error::new(Code::Internal, "upload", "the object was not staged").that_may_have_happened();
    let write = AssertUnwindSafe(Box::pin(write)).catch_unwind().map(move |ended| ended.map_err(lost)?);
    let unfinished = Some(Tenant::current().scope(write.in_current_span()).boxed());
    Box::pin(Detached { unfinished, runtime: Handle::current() })
}

struct Detached<T: Send + 'static> {
    unfinished: Option<Reply<'static, T>>,
    runtime: Handle,
}

impl<T: Send + 'static> Future for Detached<T> {
    type Output = Result<T, Error>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let write = self.unfinished.as_mut().expect("a finished future is not polled");
        let result = ready!(write.poll_unpin(context));
        self.unfinished = None;
        Poll::Ready(result)
    }
}

impl<T: Send + 'static> Drop for Detached<T> {
    fn drop(&mut self) {
        if let Some(write) = self.unfinished.take() {
            self.runtime.spawn(write);
        }
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot;

    use super::*;

    #[tokio::test]
    async fn a_write_goes_on_for_its_tenant_when_its_reply_is_dropped() {
        for has_begun in [false, true] {
            let (resume, resumed) = oneshot::channel();
            let (finish, finished) = oneshot::channel();
            let write = async move {
                resumed.await.unwrap();
                finish.send(Tenant::current()).unwrap();
                Ok(())
            };
            let tenant = Tenant::new("ada", None);
            let abandon = async {
                let mut reply = run_detached(write);
                assert!(!has_begun || futures::poll!(&mut reply).is_pending());
            };
            tenant.scope(abandon).await;
            resume.send(()).unwrap();
            assert_eq!(finished.await.unwrap(), tenant);
        }
    }

    #[tokio::test]
    async fn a_write_that_panics_may_have_happened() {
        let error = run_detached::<()>(async { panic!("a bug") }).await.unwrap_err();
        assert!(error.may_have_happened());
    }
}
