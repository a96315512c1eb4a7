//! `branch reset`: discarding uncommitted changes, and moving a branch.

use braid_client::{Branch, Client, ListReflog, ResetScope};
use braid_types::{CommitId, ObjectPath, PathPrefix, RefExpression, RepositoryName};
use clap::Args;

use crate::address::typed::meant_path;
use crate::address::{BranchTreeAddress, NamedRef, TreeAddress};
use crate::commands::uncommitted::{count_for_prompt, warn_of_split_moves};
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Count;
use crate::view::{MovedView, RefView};

/// Number of a branch's newest reflog entries among which a reset looks for its own.
const RECENT_ENTRIES: u32 = 100;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid branch reset braid://lake/main --yes
  braid branch reset braid://lake/main/data/a.csv
  braid branch reset braid://lake/main/data
  braid branch reset braid://lake/main --hard main~2

A path is the object if the branch or its last commit has one, and else the directory. Discarded changes cannot be brought back.

With --hard the branch moves to the given commit; it must have no uncommitted changes. The command prints the former head, which
`braid reflog` also shows. Garbage collection keeps that commit for the branch's retention period, counted from the reset, and may
delete its data afterwards. Tag it to keep it longer. For a protected branch, use `braid branch rollback`.

This changes a branch on the server. `braid reset` puts back the files of a working copy.")]
pub(super) struct Reset {
    /// braid://repository/branch for all changes, or with /path or /directory/ for some
    address: BranchTreeAddress,
    /// Move the branch to this ref instead
    #[arg(long, value_name = "REF")]
    hard: Option<NamedRef>,
    /// Skip the confirmation prompt
    #[arg(long, short)]
    yes: bool,
}

impl Reset {
    pub(super) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        match NamedRef::optional(self.hard, &self.address.repository)? {
            None => reset(&self.address, self.yes, session).await,
            Some(to) => hard_reset(&self.address, &to, self.yes, session).await,
        }
    }
}

async fn reset(address: &BranchTreeAddress, yes: bool, mut session: Session<'_>) -> Result<Exit, Failure> {
    // What was deleted is only in the last commit.
    let committed = TreeAddress {
        reference: RefExpression::parse(&format!("{}@", address.reference))?,
        ..address.read()?
    };
    let path = meant_path(&session.client, &[address.read()?, committed]).await?;
    let (scope, address) = (scope(&path)?, BranchTreeAddress { path, ..address.clone() });
    let (repository, name, path) = (&address.repository, &address.reference, address.path.as_str());
    let counted = count_for_prompt(&session, yes, (repository, name), &address.path).await?;
    if !path.is_empty() {
        let is_taken = |changed: &str| changed == path || (path.ends_with('/') && changed.starts_with(path));
        Box::pin(warn_of_split_moves(&mut session, (repository, name), is_taken)).await;
    }
    let changes = counted.as_ref().map_or_else(
        || "the uncommitted changes".to_owned(),
        |counted| Count(counted.count, "uncommitted change").to_string(),
    );
    confirm(&mut session, yes, format_args!("drop {changes} of {address}")).await?;
    let branch = match counted {
        Some(counted) => {
            session.client.reset_branch_if_changes(repository, name, scope, &counted.digest).await?
        }
        None => session.client.reset_branch(repository, name, scope).await?,
    };
    session.console.report(&RefView::from(branch)).await?;
    Ok(Exit::Done)
}

async fn hard_reset(
    address: &BranchTreeAddress,
    to: &RefExpression,
    yes: bool,
    mut session: Session<'_>,
) -> Result<Exit, Failure> {
    if !address.path.as_str().is_empty() {
        let message = format!("--hard moves a whole branch: leave out the path '{}'", address.path);
        return Err(Failure::Usage(message));
    }
    confirm(&mut session, yes, format_args!("move {address} to '{to}'")).await?;
    let client = &session.client;
    let before =
        client.get_branch(&address.repository, &address.reference).await.ok().map(|branch| branch.commit_id);
    let branch = client.hard_reset_branch(&address.repository, &address.reference, to).await?;
    let former_head = match before == Some(branch.commit_id) {
        true => None,
        false => recorded_former_head(client, &address.repository, &branch).await.or(before),
    };
    session.console.report(&MovedView::new(branch, former_head)).await?;
    if let Some(head) = former_head {
        session.console.note_undo(&format!("braid branch reset {address} --hard {head}")).await?;
    }
    Ok(Exit::Done)
}

/// Returns the head that a reset has just left, which may be newer than the one that was read before it. The reset is done, so a
/// reflog that cannot be read is no failure.
async fn recorded_former_head(
    client: &Client,
    repository: &RepositoryName,
    branch: &Branch,
) -> Option<CommitId> {
    let mut request = ListReflog::new(repository.clone());
    request.name = Some(branch.name.to_string());
    request.page_size = Some(RECENT_ENTRIES);
    let recent = client.list_reflog(request).await.ok()?.items;
    recent
        .iter()
        .find(|entry| entry.action == "reset" && entry.commit_id == Some(branch.commit_id))?
        .old_commit_id
}

fn scope(path: &PathPrefix) -> Result<ResetScope, Failure> {
    Ok(match path.as_str() {
        "" => ResetScope::All,
        directory if directory.ends_with('/') => ResetScope::Prefix(path.clone()),
        path => ResetScope::Path(ObjectPath::existing(path)?),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_slash_at_the_end_makes_a_directory() {
        let scope = |text: &str| scope(&PathPrefix::new(text).unwrap()).unwrap();
        assert_eq!(scope(""), ResetScope::All);
        assert_eq!(scope("a/"), ResetScope::Prefix(PathPrefix::new("a/").unwrap()));
        assert_eq!(scope("a/b"), ResetScope::Path(ObjectPath::new("a/b").unwrap()));
    }
}
