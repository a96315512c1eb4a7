//! A rehearsal: the copies take writes while lakeFS still serves, and the next pass replaces them.
//!
//! Nothing depends on finding every write. An opened copy has no digest, so it is replaced whatever happened to it. The writes are
//! found only to tell the operator what goes.

use std::collections::{BTreeMap, BTreeSet};

use braid_boxed::boxed;
use braid_catalog::{
    Catalog, DiffCursorItem, DiffQuery, Migration as Record, NameFilter, ReflogFilter, Rehearsal,
    SystemScope, diff_branch, get_repository, get_repository_metadata, get_retention, list_reflog,
};
use braid_feature_exchange::begin_rehearsal;
use braid_feature_review::{PullRequestFilter, list_pulls};
use braid_policy::PathFilter;
use braid_types::{BranchName, Code, IdentityHasher, RepositoryName, Result};

use crate::all_pages;

pub(crate) const TERMS: &str = "in the rehearsal, hooks are off, and Braid only adds files to lakeFS's storage namespaces: it refuses \
                                GC, erasures, dumps and the deletion of data";
pub(crate) const ENDING: &str = "the copies that the rehearsal has opened are replaced, with all changes of their refs, objects, \
                                 settings, pull requests and tables";

/// The most paths that are named for a branch.
const NAMED_PATHS: usize = 5;

/// The uncommitted changes of a branch.
#[derive(Default)]
struct Uncommitted {
    /// Empty if there are none.
    digest: Vec<u8>,
    /// The number of objects that were written since some time, and the first of them.
    written: usize,
    first_written: Vec<String>,
}

#[boxed]
pub(crate) async fn open(catalog: &Catalog, name: &RepositoryName, record: &Record) -> Result<()> {
    let mut changes = BTreeMap::new();
    for branch in list_branches(catalog, name).await? {
        changes.insert(branch.to_string(), read_uncommitted(catalog, name, &branch, i64::MAX).await?.digest);
    }
    changes.retain(|_, digest| !digest.is_empty());
    begin_rehearsal(catalog, name, &record.digest, &changes, &digest_settings(catalog, name).await?).await
}

/// Returns a line for each ref that has moved, and for the uncommitted changes and the settings that are no longer those of lakeFS.
#[boxed]
pub(crate) async fn name_writes(
    catalog: &Catalog,
    name: &RepositoryName,
    began: &Rehearsal,
) -> Result<Vec<String>> {
    let mut writes = name_moves(catalog, name).await?;
    for branch in list_branches(catalog, name).await? {
        let Uncommitted { digest, written, first_written } =
            read_uncommitted(catalog, name, &branch, began.time).await?;
        if began.changes.get(branch.as_str()).map_or(&[][..], Vec::as_slice) == digest {
            continue;
        }
        let more = if written > first_written.len() { ", …" } else { "" };
        writes.push(match (written, digest.is_empty()) {
            (_, true) => format!("'{branch}' no longer has lakeFS's uncommitted changes"),
            (0, _) => format!("'{branch}' has uncommitted deletions, moves or resets"),
            _ => format!("'{branch}' has uncommitted writes ({written}): {}{more}", first_written.join(", ")),
        });
    }
    for (kind, digest) in digest_settings(catalog, name).await? {
        writes.extend((began.settings.get(&kind) != Some(&digest)).then(|| format!("changes of its {kind}")));
    }
    Ok(writes)
}

/// Returns a hash of each thing beside refs and objects that was copied from lakeFS, by its name.
#[boxed]
async fn digest_settings(catalog: &Catalog, name: &RepositoryName) -> Result<BTreeMap<String, Vec<u8>>> {
    let repository = get_repository(catalog, name).await?;
    let retention = match get_retention(catalog, name).await {
        Err(error) if error.code() == Code::SettingNotFound => None,
        rules => Some(rules?),
    };
    let pulls = all_pages(|page| {
        Box::pin(async move { list_pulls(catalog, name, PullRequestFilter::All, "", &page).await })
    });
    // Their numbers are given in the background.
    let pulls = Vec::from_iter(
        pulls.await?.into_iter().map(|pull| (pull.id, pull.title, pull.description, pull.state)),
    );
    let texts = [
        ("default branch", repository.default_branch.to_string()),
        ("protection rules", format!("{:?}", repository.protection)),
        ("GC rules", format!("{retention:?}")),
        ("metadata", format!("{:?}", get_repository_metadata(catalog, name).await?)),
        ("pull requests", format!("{pulls:?}")),
    ];
    Ok(texts
        .map(|(kind, text)| (kind.to_owned(), IdentityHasher::new().string(&text).finish().to_vec()))
        .into())
}

/// The reflog of a copy begins empty.
#[boxed]
async fn name_moves(catalog: &Catalog, name: &RepositoryName) -> Result<Vec<String>> {
    let entries = all_pages(|page| {
        Box::pin(async move {
            list_reflog(catalog, name, ReflogFilter { name: None, accepts: &|_| true }, &page).await
        })
    });
    let mut refs = BTreeMap::<String, (BTreeMap<&str, usize>, BTreeSet<String>)>::new();
    for entry in entries.await? {
        let (actions, users) = refs.entry(entry.name).or_default();
        *actions.entry(entry.action.name()).or_default() += 1;
        users.insert(entry.user);
    }
    let mut moves = Vec::new();
    for (name, (actions, users)) in refs {
        let actions: Vec<_> = actions.iter().map(|(action, count)| format!("{action} ({count})")).collect();
        moves.push(format!("'{name}': {} by {}", actions.join(", "), Vec::from_iter(users).join(", ")));
    }
    Ok(moves)
}

#[boxed]
async fn list_branches(catalog: &Catalog, name: &RepositoryName) -> Result<Vec<BranchName>> {
    let names = NameFilter { hidden: true, ..NameFilter::from("") };
    let branches = all_pages(|page| {
        Box::pin(async move { braid_catalog::list_branches(catalog, name, names, &page).await })
    });
    Ok(branches.await?.into_iter().map(|branch| branch.name).collect())
}

/// `since` is in Unix seconds.
#[boxed]
async fn read_uncommitted(
    catalog: &Catalog,
    name: &RepositoryName,
    branch: &BranchName,
    since: i64,
) -> Result<Uncommitted> {
    let mut differences =
        diff_branch(catalog, &SystemScope, &PathFilter::ALL, name, branch, &DiffQuery::default()).await?;
    let mut found = Uncommitted::default();
    while let Some(DiffCursorItem::Path(side)) = differences.next().await? {
        let entry = side.right.map(|object| object.entry);
        let hasher = IdentityHasher::new().bytes(&found.digest).string(side.path.as_str());
        found.digest = hasher.string(&format!("{entry:?}")).finish().to_vec();
        if entry.is_some_and(|entry| entry.mtime.seconds >= since) {
            found.written += 1;
            found
                .first_written
                .extend((found.written <= NAMED_PATHS).then(|| format!("{:?}", side.path.as_str())));
        }
    }
    Ok(found)
}
