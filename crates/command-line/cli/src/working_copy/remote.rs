//! The contents of a directory in a commit, and its changes between two commits.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::{Client, Diff, DiffItem, DiffMode, ListItem, ListObjects, Object, StreamObjects};
use braid_types::{Code, CommitId, Entry, Error, ObjectPath, Reason, RefExpression};
use futures::{StreamExt, TryStreamExt, stream};

use crate::working_copy::link::Source;
use crate::working_copy::version::Version;

/// The target commit's version of each changed path; `None` if the path is absent there.
pub(crate) type Targets = BTreeMap<String, Option<Version>>;

/// The versions of a directory's objects, by path relative to it.
pub(crate) type Files = BTreeMap<String, Version>;

/// Number of objects that are asked for concurrently. The client sends as many in one call.
const ASKED_AT_A_TIME: usize = 256;

/// Returns whether to ask for `wanted` of `all` objects one by one, instead of listing all.
pub(crate) fn is_few(wanted: usize, all: usize) -> bool {
    wanted <= 200.max(all / 10)
}

/// Returns whether `error` says that a commit has expired, or does not exist.
pub(crate) fn is_gone(error: &Error) -> bool {
    matches!(
        error.code(),
        Code::DataNotFound | Code::CommitNotFound | Code::RefNotFound | Code::MetarangeNotFound
    ) && error.reason() != Some(Reason::Erased)
}

/// Returns whether `error`, from reading a commit of the source, says that it can no longer be read. A user who is limited to a
/// ref is refused a commit that has left the ref's history, but not the ref's newest commit.
pub(crate) async fn is_out_of_reach(client: &Client, source: &Source, error: &Error) -> bool {
    if error.code() != Code::PermissionDenied {
        return is_gone(error);
    }
    let Ok(reference) = source.newest(client).await.and_then(|newest| named(&newest)) else { return false };
    let request = ListObjects {
        repository: source.repository.clone(),
        reference,
        prefix: source.prefix.clone(),
        delimiter: None,
        after: None,
        page_size: Some(1),
        page_token: None,
    };
    client.list_objects(request).await.is_ok()
}

/// Returns whether the repository has a commit in its history, as far as the user may know. An expired commit stays there.
pub(crate) async fn is_known(client: &Client, source: &Source, commit: &CommitId) -> Result<bool, Error> {
    match client.get_commit(&source.repository, &named(commit)?).await {
        Err(error)
            if matches!(error.code(), Code::CommitNotFound | Code::RefNotFound | Code::PermissionDenied) =>
        {
            Ok(false)
        }
        found => found.map(|_| true),
    }
}

/// Returns every file of the directory.
pub(crate) async fn files(client: &Client, source: &Source, commit: &CommitId) -> Result<Files, Error> {
    let mut files = Files::new();
    list(client, source, commit, |path, entry| drop(files.insert(path.to_owned(), Version::of(&entry))))
        .await?;
    Ok(files)
}

/// Returns the entries at `paths`, which are among `all` files of the directory.
pub(crate) async fn entries(
    client: &Client,
    source: &Source,
    commit: &CommitId,
    paths: &BTreeSet<&str>,
    all: usize,
) -> Result<BTreeMap<String, Entry>, Error> {
    if is_few(paths.len(), all) {
        let reference = &named(commit)?;
        let asked = stream::iter(paths).map(|path| async move {
            let object = ObjectPath::existing(format!("{}{path}", source.prefix))?;
            Ok(((*path).to_owned(), client.stat_object(&source.repository, reference, &object).await?.entry))
        });
        return asked.buffer_unordered(ASKED_AT_A_TIME).try_collect().await;
    }
    let mut entries = BTreeMap::new();
    let take = |path: &str, entry| entries.extend(paths.contains(path).then(|| (path.to_owned(), entry)));
    list(client, source, commit, take).await?;
    Ok(entries)
}

async fn list(
    client: &Client,
    source: &Source,
    commit: &CommitId,
    mut take: impl FnMut(&str, Entry),
) -> Result<(), Error> {
    let mut items = client.stream_objects(StreamObjects {
        repository: source.repository.clone(),
        reference: named(commit)?,
        prefix: source.prefix.clone(),
        delimiter: None,
        after: None,
    });
    while let Some(item) = items.try_next().await? {
        if let ListItem::Object(Object { path, entry, .. }) = item
            && let Some(path) = path.as_str().strip_prefix(source.prefix.as_str())
        {
            take(path, entry);
        }
    }
    Ok(())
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
    let mut items = client.diff(Diff {
        repository: source.repository.clone(),
        left: named(from)?,
        right: named(to)?,
        mode: DiffMode::TwoDot,
        prefix: source.prefix.clone(),
        delimiter: None,
        after: None,
    });
    let mut changes = Targets::new();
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
