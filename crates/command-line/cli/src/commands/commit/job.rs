//! The progress and the cancellation of long commits.

use std::convert::Infallible;
use std::fmt;
use std::time::Duration;

use braid_client::{CancelCommitJob, Client, CommitJob};
use serde::Serialize;
use tokio::time::sleep;

use crate::address::BranchAddress;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::on_interrupt::OnInterrupt;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Plain, WholeSeconds};

/// Time between two looks at a commit's progress. A shorter commit needs no other call.
const POLL: Duration = Duration::from_secs(2);

#[derive(Serialize)]
struct JobView {
    user: String,
    started_at: String,
    restarts: u32,
    files_written: u64,
    worker_parts: u64,
}

impl From<CommitJob> for JobView {
    fn from(job: CommitJob) -> Self {
        let CommitJob { user, started_at, restarts, files_written, worker_parts, .. } = job;
        Self { user, started_at: started_at.to_string(), restarts, files_written, worker_parts }
    }
}

impl fmt::Display for JobView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} written", Count(self.files_written, "tree file"))?;
        if self.worker_parts > 0 {
            write!(f, ", {} computed by workers", Count(self.worker_parts, "part"))?;
        }
        if self.restarts > 0 {
            write!(f, ", after {}", Count(self.restarts.into(), "restart"))?;
        }
        write!(f, "; started by {} at {}", Plain(&self.user), WholeSeconds(&self.started_at))
    }
}

/// Waits for a commit and shows its progress. An interrupt cancels its job, unless another user started that.
pub(crate) async fn with_progress<T>(
    commit: impl Future<Output = T>,
    branch: &BranchAddress,
    (client, on_interrupt): (&Client, &OnInterrupt),
    console: &mut Console,
) -> T {
    let result = tokio::select! {
        result = commit => result,
        never = Box::pin(follow(branch, client, on_interrupt, console)) => match never {},
    };
    on_interrupt.clear();
    console.bar.finish_and_clear();
    result
}

async fn follow(
    branch: &BranchAddress,
    client: &Client,
    on_interrupt: &OnInterrupt,
    console: &mut Console,
) -> Infallible {
    sleep(POLL).await;
    let (canceller, mut cancel) =
        (client.clone(), CancelCommitJob::new(branch.repository.clone(), branch.reference.clone()));
    cancel.only_own = true;
    on_interrupt.set(async move { drop(canceller.cancel_commit_job(cancel).await) });
    if !console.draws {
        std::future::pending::<()>().await;
    }
    let spinner = Spinner::start(console);
    loop {
        // The commit itself reports what is wrong with the server.
        match client.get_commit_job(&branch.repository, &branch.reference).await {
            Ok(Some(job)) => spinner.set_message(&JobView::from(job)),
            _ => spinner.set_message(&"committing"),
        }
        sleep(POLL).await;
    }
}

/// Prints the progress of a branch's long commit.
pub(crate) async fn show(branch: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
    match session.client.get_commit_job(&branch.repository, &branch.reference).await? {
        Some(job) => session.console.show(&JobView::from(job)).await?,
        None => session.console.note(no_job(&branch)),
    }
    Ok(Exit::Done)
}

/// Cancels a branch's long commit.
pub(crate) async fn cancel(branch: BranchAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let request = CancelCommitJob::new(branch.repository.clone(), branch.reference.clone());
    if !session.client.cancel_commit_job(request).await? {
        return Err(Failure::Unfit(no_job(&branch)));
    }
    session.console.note("the commit was cancelled: its changes are still uncommitted");
    Ok(Exit::Done)
}

fn no_job(branch: &BranchAddress) -> String {
    format!("no long commit is running on branch '{}'", branch.reference)
}
