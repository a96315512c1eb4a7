//! Short steps on the local disk, which run on other threads.

use std::io;

use tokio::sync::Semaphore;
use tokio::task::spawn_blocking;

/// Each step needs a thread, and each thread takes memory. A disk gains little from more of them.
static THREADS: Semaphore = Semaphore::const_new(16);

/// Runs a step as soon as one of the threads is free.
pub(crate) async fn on_disk<T: Send + 'static>(step: impl FnOnce() -> T + Send + 'static) -> io::Result<T> {
    let thread = THREADS.acquire().await.expect("it is never closed");
    let running = spawn_blocking(move || {
        let _thread = thread;
        step()
    });
    running.await.map_err(io::Error::other)
}
