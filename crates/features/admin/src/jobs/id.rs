//! The ids of jobs, which people can read and type.

use std::fmt;
use std::str::FromStr;

use braid_types::{BranchName, Code, ConsumerName, ErasureId, Error, ImportId, RepositoryName, Result};

pub(super) const KINDS: [&str; 9] =
    ["gc", "delete", "erase", "import", "fold", "hooks", "webhook", "backup", "upkeep"];

/// The id of a job. It leads to the job's row without a scan.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JobId {
    /// `gc:REPO`: the running garbage collection, or else the last.
    Gc(RepositoryName),
    /// `delete:REPO`: the deletion of all of a repository's data.
    Delete(RepositoryName),
    /// `erase:REPO:ID`.
    Erase(RepositoryName, ErasureId),
    /// `import:REPO:ID`.
    Import(RepositoryName, ImportId),
    /// `fold:REPO:BRANCH`: the fold of the branch's latest long commit.
    Fold(RepositoryName, BranchName),
    /// `hooks:REPO`: the hooks after changes.
    Hooks(RepositoryName),
    /// `webhook:REPO:NAME`.
    Webhook(RepositoryName, ConsumerName),
    /// `backup:NAME`.
    Backup(String),
    /// `upkeep:TASK`, or `upkeep:TASK:REPO` for its work on one repository.
    Upkeep(String, Option<RepositoryName>),
}

impl JobId {
    /// Returns the first part of the id.
    pub fn kind(&self) -> &'static str {
        match self {
            Self::Gc(_) => "gc",
            Self::Delete(_) => "delete",
            Self::Erase(..) => "erase",
            Self::Import(..) => "import",
            Self::Fold(..) => "fold",
            Self::Hooks(_) => "hooks",
            Self::Webhook(..) => "webhook",
            Self::Backup(_) => "backup",
            Self::Upkeep(..) => "upkeep",
        }
    }

    /// Returns its repository; `None` for a job of the installation.
    pub fn repository(&self) -> Option<&RepositoryName> {
        match self {
            Self::Gc(name) | Self::Delete(name) | Self::Erase(name, _) | Self::Hooks(name) => Some(name),
            Self::Import(name, _) | Self::Fold(name, _) | Self::Webhook(name, _) => Some(name),
            Self::Backup(_) => None,
            Self::Upkeep(_, name) => name.as_ref(),
        }
    }
}

impl fmt::Display for JobId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", self.kind())?;
        match self {
            Self::Gc(repository) | Self::Delete(repository) | Self::Hooks(repository) => {
                write!(f, "{repository}")
            }
            Self::Erase(repository, id) => write!(f, "{repository}:{id}"),
            Self::Import(repository, id) => write!(f, "{repository}:{id}"),
            Self::Fold(repository, branch) => write!(f, "{repository}:{branch}"),
            Self::Webhook(repository, name) => write!(f, "{repository}:{name}"),
            Self::Backup(name) | Self::Upkeep(name, None) => f.write_str(name),
            Self::Upkeep(task, Some(repository)) => write!(f, "{task}:{repository}"),
        }
    }
}

impl FromStr for JobId {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self> {
        Ok(match text.splitn(3, ':').collect::<Vec<_>>()[..] {
            ["gc", repository] => Self::Gc(repository.parse()?),
            ["delete", repository] => Self::Delete(repository.parse()?),
            ["erase", repository, id] => Self::Erase(repository.parse()?, id.parse()?),
            ["import", repository, id] => Self::Import(repository.parse()?, id.parse()?),
            ["fold", repository, branch] => Self::Fold(repository.parse()?, branch.parse()?),
            ["hooks", repository] => Self::Hooks(repository.parse()?),
            ["webhook", repository, name] => Self::Webhook(repository.parse()?, name.parse()?),
            ["backup", name] => Self::Backup(name.to_owned()),
            ["upkeep", task] => Self::Upkeep(task.to_owned(), None),
            ["upkeep", task, repository] => Self::Upkeep(task.to_owned(), Some(repository.parse()?)),
            _ => {
                let message = format!(
                    "'{text}' is not the id of a job: use gc:REPO, delete:REPO, erase:REPO:ID, import:REPO:ID, fold:REPO:BRANCH, hooks:REPO, \
                     webhook:REPO:NAME, backup:NAME, upkeep:TASK or upkeep:TASK:REPO"
                );
                return Err(Error::new(Code::InvalidArgument, text, message));
            }
        })
    }
}

pub(super) fn check_kind(kind: &str) -> Result<()> {
    if KINDS.contains(&kind) {
        return Ok(());
    }
    Err(Error::new(
        Code::InvalidArgument,
        kind,
        format!("'{kind}' is not a kind of job: use one of {}", KINDS.join(", ")),
    ))
}
