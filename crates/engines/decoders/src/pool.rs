//! Where processes come from. Starting one takes longer than a small job, so a few wait for the next job of their user.
//! When their time is over, a *spare* takes their place. It has seen no file, and so can wait for any user's job.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use braid_checks::ChildMemory;
use braid_preview::{Job, ToDecoder};
use braid_resources::shares::Tenant;
use braid_types::{Code, Error, Result};
use parking_lot::Mutex;
use tokio_util::task::AbortOnDropHandle;

use crate::decoder::{Decoder, Process};

/// Number of processes that wait, and how long each does. They reserve no memory, so they must be few and small.
const MAX_IDLE: usize = 2;
const IDLE_TIME: Duration = Duration::from_secs(10);

/// Returns the program of this process. The link stays valid when an upgrade replaces its file.
pub fn own_program() -> Option<PathBuf> {
    Some(PathBuf::from("/proc/self/exe"))
        .filter(|link| link.exists())
        .or_else(|| std::env::current_exe().ok())
}

/// The decoder processes of a server or a command. Clones share them.
#[derive(Clone)]
pub struct DecoderPool {
    program: Option<PathBuf>,
    /// The oldest is the first.
    idle: Arc<Mutex<Vec<Idle>>>,
    spare: Arc<Mutex<Option<Process>>>,
}

struct Idle {
    process: Process,
    /// A process has seen the files of one user, and so serves no other.
    user: u64,
    _expiry: AbortOnDropHandle<()>,
}

impl DecoderPool {
    /// `program` decodes when it is given [`DECODER_ARGUMENT`](braid_preview::DECODER_ARGUMENT). The default is that of this process.
    pub fn new(program: Option<PathBuf>) -> Self {
        Self { program: program.or_else(own_program), idle: Arc::default(), spare: Arc::default() }
    }

    /// Begins a job, whose process holds `memory` until the job ends.
    pub fn start(&self, job: Job, cpu_seconds: u64, memory: ChildMemory) -> Result<Decoder> {
        let process = self.take_idle().or_else(|| self.take_spare()).map_or_else(|| self.spawn(), Ok)?;
        Ok(process.begin(&ToDecoder { job, cpu_seconds }, memory))
    }

    /// Returns the ids of the processes that wait for a job.
    pub fn idle_processes(&self) -> Vec<u32> {
        self.idle.lock().iter().filter_map(|idle| idle.process.child.id()).collect()
    }

    /// Returns the id of the process that waits for its first job.
    pub fn spare_process(&self) -> Option<u32> {
        self.spare.lock().as_ref()?.child.id()
    }

    fn take_spare(&self) -> Option<Process> {
        let mut spare = self.spare.lock().take()?;
        matches!(spare.child.try_wait(), Ok(None)).then_some(spare)
    }

    fn take_idle(&self) -> Option<Process> {
        let (user, mut idle) = (Tenant::current().user, self.idle.lock());
        idle.retain_mut(|idle| matches!(idle.process.child.try_wait(), Ok(None)));
        let index = idle.iter().rposition(|idle| idle.user == user)?;
        Some(idle.remove(index).process)
    }

    fn spawn(&self) -> Result<Process> {
        let unable = |cause: &str| {
            Error::new(Code::Unavailable, "", format!("cannot start a process that decodes files: {cause}"))
        };
        let program = self.program.as_ref().ok_or_else(|| unable("Braid cannot find its own binary"))?;
        Process::spawn(program).map_err(|error| unable(&error.to_string()))
    }

    /// Lets a process wait after the last message of its job, unless it has grown.
    pub(crate) async fn keep(&self, decoder: Decoder) {
        let Some(process) = decoder.finish().await else { return };
        let Some(id) = process.child.id().filter(|id| ChildMemory::is_small(*id)) else { return };
        let (pool, mut idle) = (Arc::downgrade(&self.idle), self.idle.lock());
        let (spare, program) = (Arc::downgrade(&self.spare), self.program.clone());
        let expiry = tokio::spawn(async move {
            tokio::time::sleep(IDLE_TIME).await;
            if let Some((spare, program)) = spare.upgrade().zip(program)
                && spare.lock().is_none()
            {
                // If this fails, so does the next job, which says why.
                let process = Process::spawn(&program).ok();
                *spare.lock() = process;
            }
            if let Some(idle) = pool.upgrade() {
                idle.lock().retain(|idle| idle.process.child.id() != Some(id));
            }
        });
        if idle.len() == MAX_IDLE {
            idle.remove(0);
        }
        idle.push(Idle { process, user: Tenant::current().user, _expiry: AbortOnDropHandle::new(expiry) });
    }
}
