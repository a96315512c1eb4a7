//! One job in one process.

use std::io;
use std::path::Path;
use std::process::Stdio;

use braid_boxed::boxed;
use braid_checks::{ChildMemory, Outgrown};
use braid_preview::{BATCH_LIMIT_BYTES, DECODER_ARGUMENT, FromDecoder, ToDecoder};
use braid_resources::memory_budget::budget;
use bytes::Bytes;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, ChildStdin, ChildStdout, Command};
use tokio::sync::oneshot;
use tokio::task::JoinHandle;

use crate::ended::{Ended, MEMORY_BYTES};

/// The longest line that a process may send.
const MESSAGE_BYTES: u64 = 64 << 20;
/// What the pipe from a process holds. It is the most that Linux gives a user without privileges.
#[cfg(target_os = "linux")]
const PIPE_BYTES: usize = 1 << 20;

/// A process without a job. Dropping it kills the process.
pub(crate) struct Process {
    pub(crate) child: Child,
    pipes: Pipes,
}

struct Pipes {
    to: ChildStdin,
    from: BufReader<ChildStdout>,
}

/// A process with a job. Dropping it kills the process.
pub struct Decoder {
    pipes: Pipes,
    /// What the process waits for.
    unsent: Bytes,
    /// A task of its own watches the process, because the caller may be busy for long with what it has received.
    watcher: JoinHandle<Result<Child, Ended>>,
    /// Dropping it ends the watch.
    watching: oneshot::Sender<()>,
}

impl Process {
    pub(crate) fn spawn(program: &Path) -> io::Result<Self> {
        let mut command = Command::new(program);
        command.arg(DECODER_ARGUMENT).env_clear().current_dir("/").kill_on_drop(true);
        let mut child = command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let (to, from) = child.stdin.take().zip(child.stdout.take()).expect("both are pipes");
        // With a small pipe, the two processes mostly wait for each other to wake up. If the kernel refuses, jobs still work.
        #[cfg(target_os = "linux")]
        let _ = rustix::pipe::fcntl_setpipe_size(&from, PIPE_BYTES);
        Ok(Self { child, pipes: Pipes { to, from: BufReader::new(from) } })
    }

    pub(crate) fn begin(self, request: &ToDecoder, memory: ChildMemory) -> Decoder {
        let (watching, unwatched) = oneshot::channel();
        let unsent = Bytes::from(serde_json::to_string(request).expect("it has no maps") + "\n");
        Decoder {
            pipes: self.pipes,
            unsent,
            watcher: tokio::spawn(watch(self.child, memory, unwatched)),
            watching,
        }
    }
}

/// Kills a process that outgrows its memory. Returns one that still runs when the watch ends.
async fn watch(
    mut child: Child,
    mut memory: ChildMemory,
    unwatched: oneshot::Receiver<()>,
) -> Result<Child, Ended> {
    let id = child.id().unwrap_or_default();
    let cause = tokio::select! {
        _ = unwatched => return Ok(child),
        status = child.wait() => return Err(status.map_or(Ended::Lost, Ended::of_status)),
        cause = memory.outgrown(id, MEMORY_BYTES) => cause,
    };
    drop((child, memory));
    let pool = budget().scripts.usage();
    Err(match cause {
        Outgrown::Limit => Ended::Memory,
        Outgrown::Budget(_) if pool.used == 0 => Ended::Pool(pool.limit),
        Outgrown::Budget(_) => Ended::Budget,
    })
}

#[boxed]
impl Decoder {
    /// Answers a [`FromDecoder::Read`].
    pub fn reply(&mut self, bytes: Bytes) {
        self.unsent = bytes;
    }

    /// Returns the next message. It must not be called again after an error.
    pub async fn receive(&mut self) -> Result<FromDecoder, Ended> {
        match self.pipes.exchange(&std::mem::take(&mut self.unsent)).await {
            Ok(message) => message.ok_or(Ended::Crashed),
            Err(_) => Err((&mut self.watcher).await.ok().and_then(Result::err).unwrap_or(Ended::Lost)),
        }
    }
}

impl Decoder {
    /// Returns the process after the last message of its job.
    pub(crate) async fn finish(self) -> Option<Process> {
        drop(self.watching);
        Some(Process { child: self.watcher.await.ok()?.ok()?, pipes: self.pipes })
    }
}

impl Pipes {
    /// Returns `None` for what is no message, and an error if the process is gone.
    async fn exchange(&mut self, unsent: &[u8]) -> io::Result<Option<FromDecoder>> {
        self.to.write_all(unsent).await?;
        let mut line = Vec::new();
        (&mut self.from).take(MESSAGE_BYTES).read_until(b'\n', &mut line).await?;
        if !line.ends_with(b"\n") && (line.len() as u64) < MESSAGE_BYTES {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        match serde_json::from_slice(&line).ok() {
            Some(FromDecoder::Batch { length, .. }) if length > BATCH_LIMIT_BYTES => Ok(None),
            Some(FromDecoder::Batch { length, .. }) => {
                let mut bytes = vec![0; length];
                self.from.read_exact(&mut bytes).await?;
                Ok(Some(FromDecoder::Batch { length, bytes }))
            }
            message => Ok(message),
        }
    }
}
