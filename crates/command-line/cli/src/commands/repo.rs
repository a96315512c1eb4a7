//! `repo`: repositories.

use braid_client::CreateRepository;
use braid_types::BranchName;
use clap::{Args, Subcommand};
use futures::StreamExt;

use super::repo_delete::{delete, delete_with_data};
use crate::address::{NamedBranch, RepositoryAddress};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{ProtectionView, RepositoryLine, RepositoryView};

/// Arguments of `repo`.
#[derive(Debug, Args)]
pub struct Repo {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Create a repository
    #[command(after_help = "Examples:
  braid repo create braid://lake
  braid repo create lake --storage-namespace s3://bucket/lake --default-branch trunk")]
    Create {
        /// The new repository: braid://name, or just its name
        repository: RepositoryAddress,
        /// Location of its objects, such as s3://bucket/lake [default: chosen by the server]
        #[arg(long, value_name = "URI")]
        storage_namespace: Option<String>,
        /// Name of its first branch [default: main]
        #[arg(long, value_name = "NAME")]
        default_branch: Option<NamedBranch>,
    },
    /// List repositories
    #[command(after_help = "Examples:
  braid repo list
  braid repo list --prefix team- -o json")]
    List {
        /// Only names that begin with this
        #[arg(long, default_value = "", hide_default_value = true, allow_hyphen_values = true)]
        prefix: String,
    },
    /// Show a repository
    #[command(after_help = "Example:
  braid repo show lake")]
    Show {
        /// braid://name, or just its name
        repository: RepositoryAddress,
    },
    /// Delete a repository with its branches, tags and history; its data stays unless --data is given
    #[command(after_help = "Examples:
  braid repo delete lake --yes
  braid repo delete lake --data

With --data everything that the repository keeps in its storage namespace is deleted as well, for good: the data of all commits and
uploads. Objects that were imported from elsewhere stay, and so does whatever others put into the namespace. If another repository of the
server uses any of the data, nothing is deleted. An interrupted deletion goes on when the command is run again; until then the
repository cannot be used. Without --data, `braid restore` can bring a dumped repository back.")]
    Delete {
        /// braid://name, or just its name
        repository: RepositoryAddress,
        /// Delete its data as well, to free the storage
        #[arg(long)]
        data: bool,
        /// Delete it even if it is read-only
        #[arg(long)]
        force: bool,
        /// Skip the confirmation prompt
        #[arg(long, short)]
        yes: bool,
    },
    /// Make another branch the default one, which cannot be deleted
    #[command(after_help = "Example:
  braid repo set-default-branch lake trunk")]
    SetDefaultBranch {
        /// braid://name, or just its name
        repository: RepositoryAddress,
        /// An existing branch
        branch: NamedBranch,
    },
    /// Protect branches: they can then be changed only by merges, reverts, rollbacks and cherry-picks
    Protect(super::repo_protect::Protect),
    /// Show which branches are protected
    #[command(after_help = "Example:
  braid repo protection lake")]
    Protection {
        /// braid://name, or just its name
        repository: RepositoryAddress,
    },
    /// Make a repository read-only
    #[command(after_help = "Examples:
  braid repo read-only lake
  braid repo read-only lake --off")]
    ReadOnly {
        /// braid://name, or just its name
        repository: RepositoryAddress,
        /// Make it writable again
        #[arg(long)]
        off: bool,
    },
    /// Let a repository of an earlier release store large trees in pages, which keeps commits fast at any size
    #[command(after_help = "Example:
  braid repo upgrade lake

The next commit on a branch with more than about 14 million objects pages its tree. New repositories need no upgrade.")]
    Upgrade {
        /// braid://name, or just its name
        repository: RepositoryAddress,
    },
    /// Show or set options: inline objects, retention of events, merges, upload URLs
    #[command(after_help = "Examples:
  braid repo options lake
  braid repo options lake --inline-limit --event-retention 365
  braid repo options lake --add --unit '**/*.zarr'
  braid repo options lake --key 'labels/*.csv=id' --tables combine

Programs that read physical addresses from the bucket themselves cannot read inline objects.

Of a unit, changes on both sides conflict, and a chosen side is taken whole. Without --add or --remove-unit, the patterns of --unit
replace all others. Before any goes, the command asks, or needs --yes.

Merges that combine tables also combine the rows of files that have a --key. The last pattern that matches a path counts. Keys are
replaced, added and removed like units.

By default, an upload URL stops working once its upload is linked. With plain, it works until it expires, and readers refuse data
that was replaced.

Objects that were written until --storage-copied-at are read although their ETags have changed.")]
    Options(super::repo_options::Options),
}

impl Repo {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match self.action {
            Action::Create { repository: RepositoryAddress(name), storage_namespace, default_branch } => {
                let default_branch = NamedBranch::optional(default_branch, &name)?;
                create(CreateRepository { name, storage_namespace, default_branch }, session).await
            }
            Action::List { prefix } => list(&prefix, session).await,
            Action::Show { repository } => show(&repository, session).await,
            Action::Delete { repository, data: false, force, yes } => {
                delete(&repository, force, yes, session).await
            }
            Action::Delete { repository, data: true, force, yes } => {
                delete_with_data(&repository, force, yes, session).await
            }
            Action::SetDefaultBranch { repository, branch } => {
                set_default_branch(&repository, &branch.within(&repository.0)?, session).await
            }
            Action::Protect(protect) => Box::pin(protect.run(session)).await,
            Action::Upgrade { repository } => upgrade(&repository, session).await,
            Action::Options(options) => Box::pin(options.run(session)).await,
            Action::Protection { repository } => protection(&repository, session).await,
            Action::ReadOnly { repository, off } => read_only(&repository, !off, session).await,
        }
    }
}

async fn create(request: CreateRepository, session: Session<'_>) -> Result<Exit, Failure> {
    let repository = session.client.create_repository(request).await?;
    session.console.report(&RepositoryView::from(repository)).await?;
    Ok(Exit::Done)
}

async fn list(prefix: &str, session: Session<'_>) -> Result<Exit, Failure> {
    let mut repositories = session.client.repositories(prefix);
    while let Some(repository) = repositories.next().await {
        session.console.show_row(&RepositoryLine::from(repository?)).await?;
    }
    Ok(Exit::Done)
}

async fn show(repository: &RepositoryAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let repository = session.client.get_repository(&repository.0).await?;
    session.console.show(&RepositoryView::from(repository)).await?;
    Ok(Exit::Done)
}

async fn set_default_branch(
    repository: &RepositoryAddress,
    branch: &BranchName,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let repository = session.client.set_default_branch(&repository.0, branch).await?;
    session.console.report(&RepositoryView::from(repository)).await?;
    Ok(Exit::Done)
}

async fn upgrade(repository: &RepositoryAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let repository = session.client.upgrade_repository(&repository.0).await?;
    session.console.note(format_args!("commits in '{}' store large trees in pages", repository.name));
    session.console.report(&RepositoryView::from(repository)).await?;
    Ok(Exit::Done)
}

async fn protection(repository: &RepositoryAddress, session: Session<'_>) -> Result<Exit, Failure> {
    let protection = session.client.get_branch_protection(&repository.0).await?;
    session.console.show(&ProtectionView::from(protection)).await?;
    Ok(Exit::Done)
}

async fn read_only(
    repository: &RepositoryAddress,
    read_only: bool,
    session: Session<'_>,
) -> Result<Exit, Failure> {
    let repository = session.client.set_read_only(&repository.0, read_only).await?;
    session.console.report(&RepositoryView::from(repository)).await?;
    Ok(Exit::Done)
}
