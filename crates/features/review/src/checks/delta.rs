//! What a change takes from Delta tables. A new version of a log can remove data files that stay in the branch.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use braid_catalog::Object;
use braid_catalog::extend::CommitFiles;
use braid_feature_tables::{CommitTree, get_table_files};
use braid_tables::FILE_BYTES;
use braid_tables::delta::{LOG, Log, LogFile, Removals};
use braid_types::{Code, Error, Result};
use futures::future::try_join_all;

use super::changed_files::ChangedFiles;
use super::run::RunningChecks;

/// Maximum number of files that a change writes in one log, and maximum size of the versions among them.
const WRITTEN_FILES: usize = 100_000;
const VERSION_BYTES: u64 = 128 << 20;
/// Number of versions that are read concurrently.
const AT_ONCE: usize = 16;

/// Says whether a check is about a path.
pub(super) type Selects<'a> = dyn Fn(&str) -> bool + Send + Sync + 'a;

/// What a change does to one table.
#[derive(Default)]
pub(super) struct DeltaChange {
    /// The selected data files that the table had, and that leave it by way of its log alone.
    pub(super) lost: Vec<String>,
    /// How many selected data files fewer it has for that, apart from compactions.
    pub(super) fewer_files: u64,
    /// Whether a new version removes any data file.
    pub(super) removes_files: bool,
    pub(super) drops_columns: bool,
    /// A version that is changed or deleted.
    pub(super) rewritten: Option<String>,
}

/// Returns the directories that a prefix is in. Each may be a table whose log decides about the files under the prefix.
pub(super) fn list_enclosing_directories(prefix: &str) -> BTreeSet<String> {
    let ends = prefix.match_indices('/').map(|(slash, _)| slash + 1);
    [0].into_iter().chain(ends).map(|end| prefix[..end].to_owned()).collect()
}

impl RunningChecks<'_> {
    /// Reads the versions that a change writes in the log of the directory `table`. A new table loses nothing.
    pub(super) async fn delta_change(
        &self,
        trees: &ChangedFiles,
        table: &str,
        selects: &Selects<'_>,
    ) -> Result<DeltaChange> {
        let (log, mut change) = (format!("{table}{LOG}"), DeltaChange::default());
        if first_under(&trees.before, &log).await?.is_none() {
            return Ok(change);
        }
        let (mut diff, mut written) = (trees.before.diff(&trees.after, &log), BTreeMap::new());
        let mut changes_checkpoint = false;
        while let Some([old, new]) = diff.next().await? {
            let file = new.as_ref().or(old.as_ref()).and_then(|object| LogFile::at(object.path.as_str()));
            changes_checkpoint |= file.is_some_and(LogFile::is_checkpoint);
            if change.rewritten.is_none() {
                change.rewritten = old.filter(is_version).map(|old| old.path.to_string());
            }
            if let Some(new) = new {
                written.insert(new.path.to_string(), new);
            }
            if written.len() > WRITTEN_FILES {
                return Err(beyond_reach(format!("more than {WRITTEN_FILES} of its files are written")));
            }
        }
        refuse_gaps(&trees.after, &written).await?;
        let versions: Vec<Object> = written.values().filter(|file| is_version(file)).cloned().collect();
        let versions = self.read_versions(&versions).await?;
        let has_metadata = versions.iter().any(|version| version.has_metadata);
        // Checks refuse a rewritten log, or compare the whole table.
        if change.rewritten.is_none()
            && (changes_checkpoint || has_metadata || written.len() > versions.len())
        {
            let (before, after) =
                (self.delta_tree(&trees.before).await?, self.delta_tree(&trees.after).await?);
            if let Some(old) = Log::open(&before, table).await? {
                let new = Log::open(&after, table)
                    .await?
                    .ok_or_else(|| beyond_reach("it loses its log".to_owned()))?;
                let written = written.into_iter().map(|(path, object)| (path, object.entry)).collect();
                new.check_compacted_logs(&written).await?;
                if changes_checkpoint {
                    new.check_checkpoints(&old, &written).await?;
                }
                change.drops_columns =
                    has_metadata && new.definition().await?.loses_column_of(&old.definition().await?);
            }
        }
        change.removes_files = versions.iter().any(|version| !version.files.is_empty());
        if change.removes_files {
            let in_branch = added_or_deleted(trees, table).await?;
            (change.lost, change.fewer_files) = losses(table, &versions, &in_branch, selects);
        }
        Ok(change)
    }

    pub(super) async fn delta_tree<'t>(&'t self, commit: &'t CommitFiles) -> Result<CommitTree<'t>> {
        let history = self.service.storage_history(&self.change.repository.name).await?;
        Ok(CommitTree { commit, files: get_table_files(self.service), history })
    }

    async fn read_versions(&self, versions: &[Object]) -> Result<Vec<Removals>> {
        let bytes = versions.iter().fold(0, |sum, version| version.entry.size.saturating_add(sum));
        if bytes > VERSION_BYTES || versions.iter().any(|version| version.entry.size > FILE_BYTES) {
            return Err(beyond_reach(format!(
                "its new versions have more than {VERSION_BYTES} bytes, or one has more than {FILE_BYTES}"
            )));
        }
        let mut all = Vec::new();
        for versions in versions.chunks(AT_ONCE) {
            let reads: Vec<_> =
                versions.iter().map(|version| self.read(version, 0..version.entry.size)).collect();
            for file in try_join_all(reads).await? {
                all.push(Removals::of(&file)?);
            }
        }
        Ok(all)
    }
}

fn beyond_reach(reason: String) -> Error {
    Error::new(Code::InvalidArgument, "table", reason)
}

fn is_version(object: &Object) -> bool {
    LogFile::at(object.path.as_str()).is_some_and(LogFile::is_version)
}

async fn first_under(files: &CommitFiles, prefix: &str) -> Result<Option<Object>> {
    let mut listing = files.list(prefix);
    Ok(listing.next().await?.and_then(|[_, object]| object))
}

/// Behind a checkpoint, readers skip a missing version, and whatever it removed is gone unseen.
async fn refuse_gaps(after: &CommitFiles, written: &BTreeMap<String, Object>) -> Result<()> {
    for path in written.keys() {
        let Some(needed) = LogFile::at(path).and_then(LogFile::rests_on) else { continue };
        if written.contains_key(&needed) {
            continue;
        }
        if first_under(after, &needed).await?.is_none_or(|found| found.path.as_str() != needed) {
            return Err(beyond_reach(format!("it gets '{path}', but lacks '{needed}'")));
        }
    }
    Ok(())
}

/// Returns the paths in a directory that the change adds or deletes, each with whether it is added.
async fn added_or_deleted(trees: &ChangedFiles, directory: &str) -> Result<HashMap<String, bool>> {
    let (mut diff, mut paths) = (trees.before.diff(&trees.after, directory), HashMap::new());
    while let Some(sides) = diff.next().await? {
        let is_added = sides[0].is_none();
        if let [Some(object), None] | [None, Some(object)] = sides {
            paths.insert(String::from(object.path), is_added);
        }
    }
    Ok(paths)
}

/// Returns [`DeltaChange::lost`] and [`DeltaChange::fewer_files`]. A file that is deleted from the branch is judged as an object.
fn losses(
    table: &str,
    versions: &[Removals],
    in_branch: &HashMap<String, bool>,
    selects: &Selects<'_>,
) -> (Vec<String>, u64) {
    let selected = |files: &[String]| -> Vec<String> {
        files.iter().map(|file| format!("{table}{file}")).filter(|path| selects(path)).collect()
    };
    let (mut lost, mut removed, mut added) = (BTreeSet::new(), BTreeSet::new(), 0);
    for version in versions {
        let files = selected(&version.files);
        lost.extend(files.iter().filter(|path| !in_branch.contains_key(*path)).cloned());
        if !version.is_compaction {
            removed.extend(files.into_iter().filter(|path| in_branch.get(path) != Some(&false)));
            added += selected(&version.added).len();
        }
    }
    (lost.into_iter().collect(), removed.len().saturating_sub(added) as u64)
}
