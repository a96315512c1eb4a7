//! The contents of a directory in a commit, and its changes between two commits.

use std::collections::BTreeMap;

use braid_client::{Client, Diff, DiffItem, DiffMode, ListItem, Object, StreamObjects, resumed};
use braid_types::{CommitId, Error, RefExpression};
use futures::TryStreamExt;

use crate::working_copy::link::Source;
use crate::working_copy::version::Version;

/// The target commit's version of each changed path; `None` if the path is absent there.
pub(crate) type Targets = BTreeMap<String, Option<Version>>;

/// Returns every file of the directory, by path relative to it.
pub(crate) async fn files(client: &Client, source: &Source, commit: &CommitId) -> Result<Targets, Error> {
    let reference = named(commit)?;
    let open = |after| {
        client.stream_objects(StreamObjects {
            repository: source.repository.clone(),
            reference: reference.clone(),
            prefix: source.prefix.clone(),
            delimiter: None,
            after,
        })
    };
    let mut files = Targets::new();
    let mut items = std::pin::pin!(resumed(open, path_of_item));
    while let Some(item) = items.try_next().await? {
        if let ListItem::Object(object) = item
            && let Some((path, version)) = file(source, &object)
        {
            files.insert(path, Some(version));
        }
    }
    Ok(files)
}

/// Returns the directory's changes between two commits.
pub(crate) async fn changes(
    client: &Client,
    source: &Source,
    from: &CommitId,
    to: &CommitId,
) -> Result<Targets, Error> {
    if from == to {
        return Ok(Targets::new());
    }
    let (left, right) = (named(from)?, named(to)?);
    let open = |after| {
        client.diff(Diff {
            repository: source.repository.clone(),
            left: left.clone(),
            right: right.clone(),
            mode: DiffMode::TwoDot,
            prefix: source.prefix.clone(),
            delimiter: None,
            after,
        })
    };
    let mut changes = Targets::new();
    let mut items = std::pin::pin!(resumed(open, path_of_change));
    while let Some(item) = items.try_next().await? {
        if let DiffItem::Entry(entry) = item {
            let there = entry.right.as_ref().or(entry.left.as_ref());
            if let Some((path, version)) = there.and_then(|object| file(source, object)) {
                changes.insert(path, entry.right.map(|_| version));
            }
        }
    }
    Ok(changes)
}

/// Returns the commit as a ref.
pub(crate) fn named(commit: &CommitId) -> Result<RefExpression, Error> {
    RefExpression::parse(&commit.to_hex())
}

fn file(source: &Source, object: &Object) -> Option<(String, Version)> {
    let path = object.path.as_str().strip_prefix(source.prefix.as_str())?;
    Some((path.to_owned(), Version::of(&object.entry)))
}

fn path_of_item(item: &ListItem) -> &str {
    match item {
        ListItem::Object(object) => object.path.as_str(),
        ListItem::CommonPrefix(prefix) => prefix.as_str(),
    }
}

fn path_of_change(item: &DiffItem) -> &str {
    match item {
        DiffItem::Entry(entry) => entry.path.as_str(),
        DiffItem::CommonPrefix(changes) => changes.prefix.as_str(),
    }
}
