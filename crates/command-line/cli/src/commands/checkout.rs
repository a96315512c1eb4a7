//! `checkout`: switching a working copy to another ref.

use std::path::{Path, PathBuf};

use braid_client::CreateBranch;
use braid_types::{BranchName, Code, Error, RefExpression};
use clap::Args;

use crate::address::NamedRef;
use crate::commands::working::{bring, look_ahead, show_plan, update};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::ShortId;
use crate::transfer::Parallel;
use crate::working_copy::{Access, Goal, Prefer, Source, WorkingCopy, relative};

/// Arguments of `checkout`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid checkout experiment
  braid checkout -b fix                         a new branch, from the folder's commit
  braid checkout v1.0 data
  braid checkout main --force                   on main: undo all changes to files that it has

Your own changes stay, and can be committed to the other branch. Where they would be lost, they are listed and nothing is done.
A folder on a tag or a commit takes no commits; `braid checkout BRANCH` brings it back. `braid reset` puts back single files.

Data that the folder or `braid cache` has is not downloaded.")]
pub struct Checkout {
    /// Branch, tag or commit of the same repository
    #[arg(value_name = "REF")]
    reference: NamedRef,

    /// Working copy, or a folder in it
    #[arg(default_value = ".")]
    folder: PathBuf,

    /// Create REF as a new branch
    #[arg(long = "branch", short = 'b')]
    new_branch: bool,

    /// Start the new branch at this ref [default: the folder's commit]
    #[arg(long, value_name = "REF", requires = "new_branch")]
    from: Option<NamedRef>,

    /// Discard your changes to files that the ref has; new files are kept
    #[arg(long, short)]
    force: bool,

    /// Show what would be downloaded and deleted, and change nothing
    #[arg(long)]
    dry_run: bool,

    #[command(flatten)]
    parallel: Parallel,
}

impl Checkout {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        if self.new_branch && !self.folder.exists() {
            let folder = self.folder.display();
            return Err(Failure::Usage(format!(
                "there is no folder '{folder}': to start the branch at a ref, write `--from {folder}`"
            )));
        }
        let mut copy =
            WorkingCopy::open(&self.folder, Access::unless_dry(self.dry_run), &mut session).await?;
        let prefer = if self.force { Prefer::TargetEverywhere } else { Prefer::Neither };
        let source = source_of(self.reference.clone(), &copy)?;
        let commit = match self.from.clone() {
            Some(start) => source_of(start, &copy)?.newest(&session.client).await?,
            None if self.new_branch => copy.index.toward.unwrap_or(copy.link.commit),
            None => {
                source.newest(&session.client).await.map_err(|error| with_reset(error, &source, &copy))?
            }
        };
        let goal = Goal { source, commit, prefer, decisions: None, operation: "checkout" };
        match self.new_branch {
            true => Box::pin(self.start_branch(&mut copy, &goal, session)).await,
            false => update(&mut copy, &goal, self.parallel, self.dry_run, session.console).await,
        }
    }

    /// Creates the branch only once it is known that the folder can switch to it.
    async fn start_branch(
        &self,
        copy: &mut WorkingCopy,
        goal: &Goal,
        session: Session<'_>,
    ) -> Result<Exit, Failure> {
        let (client, console) = (&session.client, session.console);
        let (repository, name) =
            (goal.source.repository.clone(), BranchName::new(goal.source.reference.text())?);
        if client.get_branch(&repository, &name).await.is_ok() {
            let message = format!("branch '{name}' already exists: `braid checkout {name}` switches to it");
            return Err(Error::new(Code::BranchExists, name.as_str(), message).into());
        }
        let preview = look_ahead(copy, goal, console).await?;
        let start = format!("the branch '{name}' at commit {}", ShortId(&goal.commit));
        if self.dry_run {
            console.note(format_args!("would create {start}"));
            return show_plan(copy, &preview, console).await;
        }
        let source = RefExpression::parse(&goal.commit.to_hex())?;
        client.create_branch(CreateBranch { repository, name, source, hidden: false }).await?;
        console.note(format_args!("created {start}"));
        if self.from.is_none() && copy.newest().await.is_ok_and(|newest| newest != goal.commit) {
            let old = &copy.link.source.reference;
            console.warn(&format!(
                "'{old}' has moved since the last pull: `braid merge {old}` brings its new commits"
            ));
        }
        bring(copy, goal, &preview, self.parallel, console).await
    }
}

/// Names `reset` if the ref that was not found is a committed file, which Git's `checkout` would put back.
fn with_reset(error: Error, source: &Source, copy: &WorkingCopy) -> Error {
    let name = source.reference.text();
    let is_file =
        relative(&copy.folder, Path::new(name)).is_ok_and(|path| copy.index.rows.contains_key(&path));
    if error.code() != Code::RefNotFound || !is_file {
        return error;
    }
    let message = format!("{}: `braid reset {name}` puts back the file of that name", error.message());
    Error::new(error.code(), error.subject(), message)
}

/// Returns the working copy's directory at another ref.
fn source_of(named: NamedRef, copy: &WorkingCopy) -> Result<Source, Failure> {
    let own = &copy.link.source;
    Ok(Source { reference: named.beside(&own.repository, &own.prefix)?, ..own.clone() })
}
