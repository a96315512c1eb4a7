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
    /// Computes a part.
    async fn compute(&self, task: Bytes) -> Result<Bytes, Error>;
}

/// Computes a part for as long as the caller waits for it.
pub(crate) fn answer(computer: Arc<dyn Computer>, task: Bytes) -> ComputedPart {
    let span = Span::current();
    Box::pin(try_stream! {
        let mut computing = computer.compute(task).instrument(span);
        let mut part = loop {
            match timeout(HEARTBEAT_INTERVAL, &mut computing).await {
                Ok(part) => break part.map_err(|error| Status::internal(error.to_string()))?,
                Err(_) => yield ComputePartResponse::default(),
            }
        };
        while !part.is_empty() {
            let piece = part.split_to(part.len().min(PIECE_BYTES));
            yield ComputePartResponse { part: piece };
        }
    })
}
