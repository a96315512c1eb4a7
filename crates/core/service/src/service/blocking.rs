//! Work that computes for long stretches between its waits.

use std::future::{Future, poll_fn};
use std::pin::pin;

use tokio::runtime::{Handle, RuntimeFlavor};
use tokio::task::block_in_place;

/// Runs `work` without holding up calls.
///
/// A busy thread of the runtime delays calls even while other threads are idle, because those may not be waiting for the
/// network. So another thread takes this one's place whenever `work` is polled. A runtime of one thread cannot do that.
///
/// The runtime no longer makes `work` yield: it can be cancelled only where it waits or yields by itself.
pub async fn may_block<F: Future>(work: F) -> F::Output {
    if Handle::current().runtime_flavor() != RuntimeFlavor::MultiThread {
        return work.await;
    }
    let mut work = pin!(work);
    poll_fn(|context| block_in_place(|| work.as_mut().poll(context))).await
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;
    use std::time::Duration;

    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    async fn other_tasks_run_while_the_work_blocks() {
        let work = async {
            tokio::time::sleep(Duration::from_millis(1)).await;
            let (sender, receiver) = mpsc::channel();
            tokio::spawn(async move { sender.send(()) });
            receiver.recv_timeout(Duration::from_secs(60))
        };
        assert_eq!(tokio::spawn(may_block(work)).await.unwrap(), Ok(()));
    }

    #[tokio::test]
    async fn a_runtime_of_one_thread_runs_the_work_itself() {
        assert_eq!(may_block(async { 7 }).await, 7);
    }
}
