//! `erase`: removing the data of objects from all history.

mod follow;
mod receipt_file;
mod reports;
mod rules;
mod selection;
mod start;
mod verify;

use braid_client::{Client, Erasure, ErasureId, GetErasure, GetErasureReceipt};
use braid_types::Error;
use clap::{Args, Subcommand};
use futures::TryStreamExt;

use crate::address::RepositoryAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::steers;
use crate::view::{ErasureDetails, ErasureLine};

/// Arguments of `erase`.
#[derive(Debug, Args)]
#[command(
    subcommand_negates_reqs = true,
    args_conflicts_with_subcommands = true,
    override_usage = "braid erase [OPTIONS] <REPOSITORY> [PATH]... --reason <TEXT>\n       braid erase <COMMAND>",
    after_help = "Shows a plan, asks, and then erases every version of the objects on all branches, tags and commits. That includes
each path, in any repository, that got their data by a move, copy or link. It cannot be undone.

Commit ids and tags stay valid. Paths, sizes, checksums and attributes stay, and readers get an error that names the receipt.
The server does the work as a job, which goes on after an interrupt.

The receipt has a verdict: complete, incomplete if content remains, or unknown if it may. It names each such place, and what to do.
The exit code is 0 if the verdict is complete, 3 if it is not or the erasure awaits approval, and 1 if it is refused.
With --dry-run or --no-wait, 0 says only that it was planned or started.

Examples:
  braid erase lake config/deploy.key --dry-run
  braid erase lake config/deploy.key --reason 'Leaked key' --receipt receipt.json
  braid erase lake customers/4711/ --reason 'Request 2291' --yes
  braid erase lake --table sales.orders --reason 'Request 2291'"
)]
pub struct Erase {
    #[command(subcommand)]
    action: Option<Box<Action>>,
    #[command(flatten)]
    start: Box<start::Start>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the erasures that were started in a repository, newest first
    #[command(after_help = "Example:
  braid erase list lake

Each line has the id, the state, the time, the user and the reason.")]
    List {
        /// braid://repository, or its name
        repository: RepositoryAddress,
    },
    /// Show an erasure with all its objects, and what remains
    #[command(after_help = "Example:
  braid erase show lake 7be0c1f25a9d4e8386b1d04c92f7a3e5")]
    Show {
        #[command(flatten)]
        erasure: NamedErasure,
        /// Wait while it runs, and end with the result and the exit code of `braid erase`
        #[arg(long)]
        wait: bool,
    },
    /// Approve and start an erasure that another user has requested
    Approve(start::Approve),
    /// Print the signed JSON receipt of a finished erasure
    #[command(after_help = "Example:
  braid erase receipt lake 7be0c1f25a9d4e8386b1d04c92f7a3e5 > receipt.json")]
    Receipt(NamedErasure),
    /// Check a receipt's signature, and that its data is gone from the bucket
    Verify(verify::Verify),
    /// Add, release and list legal holds, which forbid erasures, GC and the deletion of the repository
    #[command(subcommand)]
    Hold(rules::Hold),
    /// Show or change whether a second user must approve each erasure
    Approval(rules::Approval),
}

#[derive(Debug, Args)]
struct NamedErasure {
    /// The repository in which it was started
    repository: RepositoryAddress,
    /// The id of the erasure, which is also that of its receipt
    id: ErasureId,
}

impl NamedErasure {
    async fn get(&self, client: &Client) -> Result<Erasure, Error> {
        client.get_erasure(GetErasure::new(self.repository.0.clone(), self.id)).await
    }
}

impl Erase {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let session = &mut session;
        match self.action.map(|action| *action) {
            None => Box::pin(self.start.run(session)).await,
            Some(Action::List { repository }) => list(&repository, session).await,
            Some(Action::Show { erasure, wait }) => Box::pin(show(&erasure, wait, session)).await,
            Some(Action::Approve(approve)) => Box::pin(approve.run(session)).await,
            Some(Action::Receipt(erasure)) => print_receipt(erasure, session).await,
            Some(Action::Verify(verify)) => verify.run(session).await,
            Some(Action::Hold(hold)) => hold.run(session).await,
            Some(Action::Approval(approval)) => approval.run(session).await,
        }
    }
}

async fn list(repository: &RepositoryAddress, session: &mut Session<'_>) -> Result<Exit, Failure> {
    let mut erasures = session.client.erasures(&repository.0);
    while let Some(erasure) = erasures.try_next().await? {
        session.console.show_row(&ErasureLine::from(&erasure)).await?;
    }
    Ok(Exit::Done)
}

async fn show(named: &NamedErasure, wait: bool, session: &mut Session<'_>) -> Result<Exit, Failure> {
    let erasure = named.get(&session.client).await?;
    let plan = reports::stored_plan(&erasure, session).await?;
    if wait {
        return follow::Follow::default().run(erasure, plan, session).await;
    }
    session.console.show(&ErasureDetails::whole(Some(&erasure), &plan)).await?;
    Ok(Exit::Done)
}

async fn print_receipt(named: NamedErasure, session: &mut Session<'_>) -> Result<Exit, Failure> {
    let mut parts = session.client.get_erasure_receipt(GetErasureReceipt::new(named.repository.0, named.id));
    while let Some(part) = parts.try_next().await? {
        let text = if session.console.by_line { escaped_for_terminal(&part.text) } else { part.text };
        session.console.pending.extend_from_slice(text.as_bytes());
        session.console.flush().await?;
    }
    Ok(Exit::Done)
}

/// Uses the escapes of JSON, so that a copy from the terminal keeps its signature.
fn escaped_for_terminal(json: &str) -> String {
    let mut escaped = String::new();
    for c in json.chars() {
        match steers(c) && c != '\n' {
            true => escaped += &format!("\\u{:04x}", u32::from(c)),
            false => escaped.push(c),
        }
    }
    escaped
}
