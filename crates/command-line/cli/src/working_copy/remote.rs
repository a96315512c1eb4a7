//! The contents of a directory in a commit, and its changes between two commits, as far as they are selected.

use std::collections::{BTreeMap, BTreeSet};

use braid_client::{Client, Diff, DiffItem, DiffMode, ListItem, ListObjects, StreamObjects};
use braid_types::{Code, CommitId, Entry, Error, ObjectPath, PathPrefix, Reason, RefExpression};
use futures::{StreamExt, TryStreamExt, stream};

use crate::working_copy::link::Source;
use crate::working_copy::selected_listing::SelectedListing;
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
    let reference = named(commit)?;
    let open = |prefix: PathPrefix, after: Option<PathPrefix>| {
        let (repository, reference) = (source.repository.clone(), reference.clone());
        client.stream_objects(StreamObjects { repository, reference, prefix, delimiter: None, after })
    };
    let take_object = |path: String, item: ListItem| {
        if let ListItem::Object(object) = item {
            take(&path, object.entry);
        }
    };
    Box::pin(SelectedListing { source, open, path_of: path_of_listed }.read(take_object)).await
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
    let open = |prefix: PathPrefix, after: Option<PathPrefix>| {
        client.diff(Diff {
            repository: source.repository.clone(),
            left: left.clone(),
            right: right.clone(),
            mode: DiffMode::TwoDot,
            prefix,
            delimiter: None,
            after,
        })
    };
    let mut changes = Targets::new();
    let take = |path: String, item: DiffItem| {
        if let DiffItem::Entry(entry) = item {
            changes.insert(path, entry.right.map(|object| Version::of(&object.entry)));
        }
    };
    Box::pin(SelectedListing { source, open, path_of }.read(take)).await?;
    Ok(changes)
}

/// Returns the commit as a ref.
pub(crate) fn named(commit: &CommitId) -> Result<RefExpression, Error> {
    RefExpression::parse(&commit.to_hex())
}

pub(super) fn path_of(item: &DiffItem) -> &str {
    match item {
        DiffItem::Entry(entry) => entry.path.as_str(),
        DiffItem::CommonPrefix(changes) => changes.prefix.as_str(),
    }
}

fn path_of_listed(item: &ListItem) -> &str {
    match item {
        ListItem::Object(object) => object.path.as_str(),
        ListItem::CommonPrefix(prefix) => prefix.as_str(),
    }
}
