//! Computation of tree parts on a worker, with heartbeats until the result is ready.

use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use async_stream::try_stream;
use braid_boxed::boxed;
use braid_types::Error;
use braid_wire::proto::ComputePartResponse;
use bytes::Bytes;
use futures::Stream;
use tokio::time::timeout;
use tokio_util::task::AbortOnDropHandle;
use tonic::Status;
use tracing::{Instrument, Span};

/// Interval between heartbeats during a computation.
const HEARTBEAT_INTERVAL: Duration = Duration::from_millis(500);

/// Maximum number of bytes in one message.
const PIECE_BYTES: usize = 1 << 20;

/// The response stream to a node.
pub(crate) type ComputedPart = Pin<Box<dyn Stream<Item = Result<ComputePartResponse, Status>> + Send>>;

/// Computes parts of trees.
#[boxed]
pub trait Computer: Send + Sync + 'static {
    /// Computes a part. It must not keep the runtime from running other tasks.
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error>;
}

/// Computes a part for as long as the caller waits for it.
pub(crate) fn answer(computer: Arc<dyn Computer>, task: Bytes) -> ComputedPart {
    let span = Span::current();
    Box::pin(try_stream! {
        // In this task, a long stretch of computing would hold back the heartbeats, and the node would repeat the work.
        let work = async move { computer.compute(task).await };
        let mut computing = AbortOnDropHandle::new(tokio::spawn(work.instrument(span)));
        let mut part = loop {
            match timeout(HEARTBEAT_INTERVAL, &mut computing).await {
                Ok(part) => break part.map_err(internal)?.map_err(internal)?,
                Err(_) => yield ComputePartResponse::default(),
            }
        };
        while !part.is_empty() {
            let piece = part.split_to(part.len().min(PIECE_BYTES));
            yield ComputePartResponse { part: piece };
        }
    })
}

fn internal(error: impl std::fmt::Display) -> Status {
    Status::internal(error.to_string())
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use futures::TryStreamExt;

    use super::*;

    struct Blocked(Barrier);

    #[boxed]
    impl Computer for Blocked {
        async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
            tokio::task::block_in_place(|| self.0.wait());
            Ok(task)
        }
    }

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn heartbeats_go_on_while_a_computation_does_not_yield() {
        let computer = Arc::new(Blocked(Barrier::new(2)));
        let mut responses = answer(computer.clone(), Bytes::from("part"));
        assert_eq!(responses.try_next().await.unwrap(), Some(ComputePartResponse::default()));
        computer.0.wait();
        let rest: Vec<_> = responses.map_ok(|response| response.part).try_collect().await.unwrap();
        assert_eq!(rest.concat(), b"part");
    }
}
