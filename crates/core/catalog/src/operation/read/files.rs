//! A ref as a file system: the status of a path, the entries of a directory, and the sum of a tree.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::{Prefetch, Snapshot};
use braid_policy::PathFilter;
use braid_tree::{Cursor, ListQuery, Listed, Record, list_page};
use braid_types::{CommitId, Entry, FilePath, ObjectPath, RefExpression, RepositoryName, Result, Time};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

use super::open::{OpenRef, RefRead};
use crate::context::Context;
use crate::model::file_rules::not_found;
use crate::model::restriction::visible_only;
use crate::operation::history::arrival::{ObjectAt, find_arrival_time};
use crate::operation::read::open::open_streamed_ref;
use crate::ports::data_store::DataStore;
use crate::record::RepositoryRecord;
use crate::scope::Scope;
use crate::view::{View, first_under};

/// Number of paths that are read at once.
const PAGE: usize = 1024;
/// Number of markers that are looked up concurrently.
const LOOKUPS: usize = 16;

/// What is stored for a file or a directory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathEntry {
    /// Its path.
    pub path: String,
    /// Whether it is a directory.
    pub is_directory: bool,
    /// The entry of a file, or the marker of a directory that has one.
    pub entry: Option<Entry>,
    /// The storage namespace that the entry's address can be relative to.
    pub namespace: Arc<str>,
}

/// The sum of a file, or of a directory with all that is in it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct FileCounts {
    /// Number of files.
    pub files: u64,
    /// Number of directories, itself included.
    pub directories: u64,
    /// Size of the files.
    pub bytes: u64,
}

/// One state of a ref, as a caller sees it.
struct Files {
    snapshot: Arc<dyn Snapshot>,
    view: View,
    visible: PathFilter,
    repository: Arc<RepositoryRecord>,
    head: Option<CommitId>,
    reset_at: Option<i64>,
}

/// The entries of a directory in the order of their names, from one snapshot. For a file, the file itself.
///
/// Paths have another order: `a.txt` comes before `a/`. So a page of them can lack a directory whose name its last path begins with.
pub struct DirectoryCursor {
    files: Files,
    cursor: Box<dyn Cursor>,
    /// `None` at the end.
    query: Option<ListQuery>,
    /// The last path that was returned, without a final `/`.
    after: String,
    file: Option<PathEntry>,
}

async fn open_files(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
) -> Result<Files> {
    let paths = [path.as_str()];
    let read = RefRead::of(repository, reference, &paths);
    let OpenRef { snapshot, view, repository, head, reset_at, .. } =
        open_streamed_ref(context, scope, read).await?;
    Ok(Files { snapshot, view, visible: visible.clone(), repository, head, reset_at })
}

/// Returns the file or the directory at a path.
#[boxed]
pub async fn stat_file(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
) -> Result<PathEntry> {
    open_files(context, scope, visible, repository, reference, path).await?.status(path).await
}

/// Like [`stat_file`], but a file that came by a merge, a cherry-pick, a revert or an import has the time
/// of that commit. A hard reset may have changed any file, so no committed file is older than the last one.
#[boxed]
pub async fn stat_file_with_arrival(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
    store: &dyn DataStore,
) -> Result<PathEntry> {
    let files = open_files(context, scope, visible, repository, reference, path).await?;
    let (mut status, may_be_committed) = files.find(path).await?;
    if let (Some(entry), Some(head), true) = (&mut status.entry, files.head, may_be_committed) {
        let object = ObjectAt { repository: &files.repository, reference, head, path: path.as_str(), entry };
        let time = find_arrival_time(context, object, store).await?;
        let later_reset = files.reset_at.filter(|reset| *reset >= time.seconds);
        entry.mtime = later_reset.map_or(time, |reset| Time::from_seconds(reset.saturating_add(1)));
    }
    Ok(status)
}

/// Lists a directory, beginning after the name `after`.
#[boxed]
pub async fn list_directory(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
    after: &str,
) -> Result<DirectoryCursor> {
    let files = open_files(context, scope, visible, repository, reference, path).await?;
    let file = Some(files.status(path).await?).filter(|found| !found.is_directory);
    let after = path.prefix() + after;
    let query = ListQuery {
        prefix: path.prefix().into(),
        delimiter: Some("/".into()),
        after: Some(after.clone().into()),
        limit: PAGE,
    };
    Ok(DirectoryCursor { cursor: files.cursor(), files, query: file.is_none().then_some(query), after, file })
}

/// Counts the files and directories at a path. Reads each of them.
#[boxed]
pub async fn count_files(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    path: &FilePath,
) -> Result<FileCounts> {
    let files = open_files(context, scope, visible, repository, reference, path).await?;
    if let PathEntry { is_directory: false, entry: Some(entry), .. } = files.status(path).await? {
        return Ok(FileCounts { files: 1, directories: 0, bytes: entry.size });
    }
    let mut query = ListQuery { prefix: path.prefix().into(), limit: PAGE, ..ListQuery::default() };
    let (mut cursor, mut last) = (files.cursor(), query.prefix.to_vec());
    let mut counts = FileCounts { directories: 1, ..FileCounts::default() };
    loop {
        let page = list_page(&mut *cursor, &query).await?;
        for index in 0..page.items.len() {
            let key = page.items.name(index);
            let shared = key.iter().zip(&last).take_while(|(one, other)| one == other).count();
            counts.directories += key[shared..].iter().filter(|byte| **byte == b'/').count() as u64;
            if let Some(entry) = page.items.entry_view(index)?.filter(|_| !key.ends_with(b"/")) {
                (counts.files, counts.bytes) = (counts.files + 1, counts.bytes.saturating_add(entry.size));
            }
            key.clone_into(&mut last);
        }
        let Some(after) = page.next_after else { return Ok(counts) };
        query.after = Some(after);
    }
}

impl Files {
    fn cursor(&self) -> Box<dyn Cursor> {
        visible_only(self.view.cursor(&self.snapshot), &self.visible)
    }

    async fn status(&self, path: &FilePath) -> Result<PathEntry> {
        Ok(self.find(path).await?.0)
    }

    /// Returns a status, and whether it is that of a file in a tree.
    async fn find(&self, path: &FilePath) -> Result<(PathEntry, bool)> {
        let status = |is_directory, record: Option<Record>| -> Result<PathEntry> {
            Ok(PathEntry {
                path: path.to_string(),
                is_directory,
                namespace: Arc::clone(&self.repository.storage_namespace),
                entry: record.as_ref().map(Record::entry).transpose()?,
            })
        };
        if path.is_root() {
            return Ok((status(true, None)?, false));
        }
        if self.visible.contains(path.as_str())
            && let (Some(file), is_staged) = self.view.find(&self.snapshot, path.as_str().as_bytes()).await?
        {
            return Ok((status(false, Some(file))?, !is_staged));
        }
        let prefix = path.prefix();
        let first = first_under(&mut *self.cursor(), &prefix).await?.ok_or_else(|| not_found(path))?;
        Ok((status(true, Some(first).filter(|first| first.key == prefix))?, false))
    }

    /// Gives directories their markers.
    async fn add_markers(&self, entries: &mut [PathEntry]) -> Result<()> {
        let directories = entries
            .iter_mut()
            .filter(|entry| entry.is_directory)
            .map(|entry| (entry.path.clone() + "/", entry));
        let directories: Vec<_> = directories.filter(|(marker, _)| self.visible.contains(marker)).collect();
        if directories.is_empty() {
            return Ok(());
        }
        let staged = Prefetch::keys(
            directories.iter().flat_map(|(marker, _)| self.view.staged_keys(marker.as_bytes())),
        );
        let snapshot = &staged.snapshot(Arc::clone(&self.snapshot)).await?;
        let mut lookups = Vec::with_capacity(directories.len());
        for (marker, directory) in directories {
            lookups.push(async move {
                directory.entry = self
                    .view
                    .get(snapshot, marker.as_bytes())
                    .await?
                    .as_ref()
                    .map(Record::entry)
                    .transpose()?;
                Ok(())
            });
        }
        stream::iter(lookups).buffered(LOOKUPS).try_collect().await
    }
}

impl DirectoryCursor {
    /// Returns the next entries; empty at the end.
    #[boxed]
    pub async fn next_entries(&mut self) -> Result<Vec<PathEntry>> {
        let mut entries = Vec::from_iter(self.file.take());
        while entries.is_empty()
            && let Some(query) = self.query.take()
        {
            entries = self.read_page(query).await?;
        }
        self.files.add_markers(&mut entries).await?;
        Ok(entries)
    }

    async fn read_page(&mut self, query: ListQuery) -> Result<Vec<PathEntry>> {
        let (page, start) = (list_page(&mut *self.cursor, &query).await?, query.prefix.len());
        let mut found = BTreeMap::new();
        for listed in page.items.into_vec() {
            let (key, entry): (Bytes, _) = match listed {
                Listed::Record(record) => (record.key.clone(), Some(record.entry()?)),
                Listed::CommonPrefix(prefix) => (prefix.slice(..prefix.len() - 1), None),
            };
            // A name that is not UTF-8 could not be opened, and its text would sort elsewhere.
            let Ok(path) = str::from_utf8(&key) else { continue };
            // A file comes first, and hides a directory of its name.
            found.entry(path.to_owned()).or_insert(entry);
        }
        if let Some(last) = &page.next_after {
            let last = ObjectPath::text_of_key(last);
            for (end, _) in last.match_indices(|letter| letter < '/').filter(|(end, _)| *end > start) {
                let directory = &last[..end];
                if first_under(&mut *self.files.cursor(), &[directory, "/"].concat()).await?.is_some() {
                    found.entry(directory.to_owned()).or_insert(None);
                }
            }
        }
        found.retain(|path, _| *path > self.after);
        if let Some((last, _)) = found.last_key_value() {
            self.after.clone_from(last);
        }
        self.query = page.next_after.map(|after| ListQuery { after: Some(after), ..query });
        let named = found.into_iter().filter(|(path, _)| FilePath::is_name(&path[start..]));
        Ok(named
            .map(|(path, entry)| PathEntry {
                path,
                is_directory: entry.is_none(),
                entry,
                namespace: Arc::clone(&self.files.repository.storage_namespace),
            })
            .collect())
    }
}
