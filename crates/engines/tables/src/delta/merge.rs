//! Merging a table. The destination's versions stay. The source's follow as they are if its log continues the destination's, and
//! otherwise its changes are written as new versions.

use std::collections::{BTreeMap, BTreeSet, HashSet};

use braid_boxed::boxed;
use braid_types::{Code, Entry, Result};
use bytes::Bytes;

use super::LOG;
use super::comparison::Comparison;
use super::draft::Draft;
use super::file_action::{FileAction, paths_of};
use super::log::{LISTED_FILES, Log, Object, READ_AT_ONCE, is_same, version_of};
use super::replay::{EVERY_FILE, FILES, NO_FILE};
use super::sides::{PathChange, Side, SideLog, Trees};
use super::upkeep::Upkeep;
use super::version::Version;
use crate::error::{conflict, is_in_files, is_out_of_memory, too_large};
use crate::plan::{FileId, MergeOptions};
use crate::stamp::Stamp;

/// Maximum number of files in a table's directory that one merge deletes.
const DELETED_FILES: usize = 1_000_000;

/// Number of the source's commits that are searched for a version which it has deleted. deltalake makes one for each attempt.
const RENUMBERING_COMMITS: usize = 16;

/// How the merged table differs from a merge by path in which the destination wins the conflicts of the log.
#[derive(Debug, Default)]
pub struct Merged {
    /// Whether it has changes of both sides.
    pub is_combined: bool,
    /// The paths that get another entry, or none.
    pub entries: BTreeMap<String, Option<Entry>>,
    /// The files to write, by their paths.
    pub files: BTreeMap<String, Bytes>,
}

struct Merge<'a> {
    trees: &'a dyn Trees,
    draft: Draft<'a>,
    options: MergeOptions,
    stamp: &'a Stamp,
    /// The source's changes of the log.
    in_log: Vec<PathChange>,
    /// Whether all versions of the result are the source's.
    takes_source_log: bool,
    /// The data files that the source's versions removed, if its log does not continue the base's.
    removed_by_source: Option<HashSet<String>>,
    /// The files that the compared versions added. A checkpoint may have dropped their tombstones.
    compared_files: Vec<FileAction>,
    is_combined: bool,
}

/// Merges the table in `directory`. Returns `None` if no side has one there.
///
/// # Errors
/// One for which [`is_in_files`] holds gives the reason why it is not safe.
#[boxed]
pub async fn merge(
    trees: &dyn Trees,
    directory: &str,
    options: MergeOptions,
    stamp: &Stamp,
) -> Result<Option<Merged>> {
    let sides = [Side::Base, Side::Destination, Side::Source];
    let (owned, mut logs) = (sides.map(|side| trees.tree(side, 0)), [None, None, None]);
    for (index, side) in sides.into_iter().enumerate() {
        logs[index] = Log::open(&*owned[index], directory).await?.map(|log| SideLog::new(trees, side, log));
    }
    let mut continued = Draft::new([&*owned[2]; 3], directory);
    if let [Some(base), Some(ours), Some(theirs)] = &logs {
        continued.changes = skipped_files(trees, base, ours, theirs).await?;
    }
    let [base, ours, theirs] = logs.each_ref().map(Option::as_ref);
    let filled = theirs.filter(|_| !continued.changes.is_empty());
    let filled = filled
        .map(|theirs| SideLog::new(trees, Side::Source, Log { tree: &continued, ..theirs.log.clone() }));
    let theirs = filled.as_ref().or(theirs);
    if base.or(ours).or(theirs).is_none() {
        return Ok(None);
    }
    let draft = Draft::new([&*owned[0], &*owned[1], &*owned[2]], directory);
    let takes_source_log = ours.is_none() || theirs.is_none();
    let mut merge = Merge {
        trees,
        draft,
        options,
        stamp,
        in_log: Vec::new(),
        takes_source_log,
        removed_by_source: None,
        compared_files: Vec::new(),
        is_combined: false,
    };
    match merge.run(base, ours, theirs).await {
        Ok(()) => {
            let entries = merge.draft.corrections(&merge.in_log).await?;
            Ok(Some(Merged { is_combined: merge.is_combined, entries, files: merge.draft.written }))
        }
        Err(error)
            if (is_in_files(&error) || is_out_of_memory(&error))
                && merge.may_skip_check(error.code(), ours, theirs).await? =>
        {
            Ok(Some(Merged::default()))
        }
        Err(error) => Err(error),
    }
}

/// Returns the destination's files of the versions that the source has skipped. A writer that has lost the race for a version
/// checks the winner's, and gives its own the next number without copying the winner's.
async fn skipped_files(
    trees: &dyn Trees,
    base: &SideLog<'_>,
    ours: &SideLog<'_>,
    theirs: &SideLog<'_>,
) -> Result<BTreeMap<String, Option<Entry>>> {
    let first = base.log.last + 1;
    if ours.log.last < first
        || theirs.log.last <= first
        || theirs.log.tree.entry(&theirs.log.path(first)).await?.is_some()
    {
        return Ok(BTreeMap::new());
    }
    // A checkpoint would stand for the source's own earlier versions.
    let own = theirs.log.segment_at(theirs.log.last).await?;
    let resumed = own.versions.iter().map(|(version, _)| *version).find(|version| *version > first);
    let continues_ours = own.checkpoint.is_none_or(|(version, _)| version < first)
        && base.last_shared(ours).await? == Some(base.log.last)
        && base.last_shared(theirs).await? == Some(base.log.last);
    let Some(resumed) = resumed.filter(|resumed| continues_ours && *resumed <= ours.log.last + 1) else {
        return Ok(BTreeMap::new());
    };
    // A version that the source once had in the gap must have got a later number. Otherwise it is lost.
    let kept = effects(&theirs.log, &theirs.log.versions(resumed..=resumed + READ_AT_ONCE as u64 - 1).await?)
        .await?;
    for commits_ago in 1..=RENUMBERING_COMMITS {
        let tree = trees.tree(Side::Source, commits_ago);
        let earlier = Log { tree: &*tree, ..theirs.log.clone() }.versions(first..=resumed - 1).await?;
        if earlier.len() > kept.len()
            || !effects(&theirs.log, &earlier).await?.iter().all(|effect| kept.contains(effect))
        {
            return Ok(BTreeMap::new());
        }
    }
    Ok(ours
        .log
        .files(first..=resumed - 1)
        .await?
        .into_iter()
        .map(|(path, entry)| (path, Some(entry)))
        .collect())
}

/// Returns for each version whether it redefines the table, and the files that it adds and removes. A writer that gives a version
/// another number also changes its notes.
async fn effects(log: &Log<'_>, versions: &[(u64, Object)]) -> Result<Vec<(bool, [BTreeSet<FileId>; 2])>> {
    let effect = |version: Version| {
        (version.redefines, version.files.map(|files| files.into_iter().map(|(file, _)| file).collect()))
    };
    let mut effects = Vec::new();
    log.read_each(versions, &mut |_, _, file| {
        Version::parse(file).map(|version| effects.push(effect(version)))
    })
    .await?;
    Ok(effects)
}

fn within(changes: Vec<PathChange>, limit: usize) -> Result<Vec<PathChange>> {
    match changes.len() > limit {
        true => Err(too_large(format_args!("a side has changed or deleted more than {limit} of its files"))),
        false => Ok(changes),
    }
}

/// Returns those of some paths that are data files or deletion vectors of a table, including removed ones that have a tombstone.
async fn named_among<'p>(side: &SideLog<'_>, paths: &[&'p String]) -> Result<HashSet<&'p str>> {
    let start = side.log.directory().len();
    let names: HashSet<_> = paths.iter().map(|path| &path[start..]).collect();
    let mut named = HashSet::new();
    side.log
        .replay(FILES, EVERY_FILE, &mut |action| {
            named.extend(
                paths_of(&action.fields).iter().flatten().filter_map(|name| names.get(name.as_str())),
            );
            Ok(())
        })
        .await
        .map_err(|error| side.about(&error))?;
    Ok(named)
}

/// Returns whether Delta's writers give such names. No log has the files of a write that is under way.
fn is_named_like_data(path: &str) -> bool {
    path.ends_with(".parquet") || path.ends_with(".bin")
}

impl<'a> Merge<'a> {
    async fn run(
        &mut self,
        base: Option<&SideLog<'a>>,
        ours: Option<&SideLog<'a>>,
        theirs: Option<&SideLog<'a>>,
    ) -> Result<()> {
        self.in_log = self.log_changes(Side::Source).await?;
        match (base, ours, theirs) {
            (_, Some(ours), Some(theirs)) => self.continue_log(base, ours, theirs).await,
            (Some(base), None, Some(theirs)) if Comparison::differ(base, theirs, self.options).await? => {
                Err(conflict("the destination dropped it, and the source changed it"))
            }
            (Some(base), Some(ours), None) if Comparison::differ(base, ours, self.options).await? => {
                Err(conflict("the source dropped it, and the destination changed it"))
            }
            (Some(_), None, Some(_)) => Ok(()),
            // The destination has made a table of files that the source knows as plain ones.
            (None, Some(ours), None) => {
                let losses = self.losses(ours, ours).await?;
                self.draft.check(Some(ours), ours, &losses).await
            }
            _ => self.replace_log(theirs).await,
        }
    }

    async fn log_changes(&self, side: Side) -> Result<Vec<PathChange>> {
        within(self.trees.changes(side, &self.draft.prefix, LISTED_FILES + 1).await?, LISTED_FILES)
    }

    /// Takes the log of a table that the source created, dropped, or replaced with another.
    async fn replace_log(&mut self, theirs: Option<&SideLog<'a>>) -> Result<()> {
        self.takes_source_log = true;
        for (path, [old, _]) in self.log_changes(Side::Destination).await? {
            self.draft.changes.insert(path, old);
        }
        self.draft.changes.extend(self.in_log.iter().map(|(path, [_, new])| (path.clone(), new.clone())));
        let Some(theirs) = theirs else { return Ok(()) };
        let losses =
            within(self.trees.losses(self.draft.directory, DELETED_FILES + 1).await?, DELETED_FILES)?;
        self.draft.check(None, theirs, &losses).await
    }

    async fn continue_log(
        &mut self,
        base: Option<&SideLog<'a>>,
        ours: &SideLog<'a>,
        theirs: &SideLog<'a>,
    ) -> Result<()> {
        let shared = ours.last_shared(theirs).await?;
        let with_base = match base {
            Some(base) => base.last_shared(theirs).await?,
            None => None,
        };
        let base_last = base.map(|base| base.log.last);
        let is_one_log = with_base == base_last
            && shared >= base_last
            && shared == Some(ours.log.last.min(theirs.log.last));
        self.refuse_edits(with_base)?;
        self.takes_source_log = is_one_log && theirs.log.last >= ours.log.last;
        // The destination has all versions of such a source, but may have reverted some.
        let is_behind =
            is_one_log && !self.takes_source_log && base_last.is_some_and(|last| last < theirs.log.last);
        if !is_one_log || is_behind && ours.has_merged_since(theirs.log.last).await? {
            let base = base.ok_or_else(|| conflict("both sides created it"))?;
            let comparison = Comparison::new([base, ours, theirs], self.options).await?;
            if comparison.replaces_table()? {
                return self.replace_log(Some(theirs)).await;
            }
            self.removed_by_source = (with_base != base_last).then(|| comparison.removed_by_source());
            self.is_combined = !is_behind && comparison.has_changes_on_both_sides();
            if self.is_combined {
                self.options.allow_combining()?;
            }
            self.is_combined |= comparison.write_versions(&mut self.draft, shared, self.stamp).await?;
            self.compared_files = comparison.into_added_files();
        }
        // Undoing a cleanup brings old versions back, but only if they reach those that the destination has.
        let restores_versions = self.options.is_undoing
            && base.is_none_or(|base| base.log.first >= ours.log.first)
            && shared.is_some_and(|last| last.saturating_add(1) >= ours.log.first);
        let upkeep = Upkeep {
            changes: &self.in_log,
            shared: if is_one_log { Some(u64::MAX) } else { shared },
            continues_base: with_base == base_last
                && (self.options.is_undoing || base.is_none_or(|base| theirs.log.first >= base.log.first)),
            cleaned_until: base.filter(|base| theirs.log.first > base.log.first).map(|_| theirs.log.first),
            first: if restores_versions { 0 } else { ours.log.first },
        };
        upkeep.carry_over(&mut self.draft, self.stamp).await?;
        let losses = self.losses(ours, theirs).await?;
        self.draft.check(Some(ours), theirs, &losses).await
    }

    /// Refuses a source that has other bytes for a version, although later ones are the base's.
    fn refuse_edits(&self, shared: Option<u64>) -> Result<()> {
        for (path, entries) in &self.in_log {
            let version = version_of(&path[self.draft.prefix.len()..]);
            if matches!(entries, [Some(old), Some(new)] if !is_same(old, new))
                && version.is_some()
                && version <= shared
            {
                return Err(conflict(format_args!(
                    "the source has edited '{path}', and versions never change"
                )));
            }
        }
        Ok(())
    }

    /// Returns the objects that the source deleted or replaced. Only a vacuum deletes data files: older versions need them, and
    /// so may a write that is under way.
    async fn losses(&mut self, ours: &SideLog<'a>, theirs: &SideLog<'a>) -> Result<Vec<PathChange>> {
        let losses =
            within(self.trees.losses(self.draft.directory, DELETED_FILES + 1).await?, DELETED_FILES)?;
        let deleted = losses.iter().filter(|(path, [_, new])| new.is_none() && !path.contains(LOG));
        let mut kept: Vec<_> =
            deleted.map(|(path, _)| path).filter(|path| !self.draft.changes.contains_key(*path)).collect();
        match self.removed_by_source.take() {
            _ if self.options.is_undoing || kept.is_empty() => {}
            None => kept.clear(),
            // After a choice of sides, a source with a log of its own also lacks files that it never had.
            Some(removed) => {
                let named = named_among(theirs, &kept).await?;
                kept.retain(|path| {
                    let name = &path[self.draft.directory.len()..];
                    !removed.contains(name) && !named.contains(name)
                });
            }
        }
        if !kept.iter().all(|path| is_named_like_data(path)) {
            let named = named_among(ours, &kept).await?;
            let compared: HashSet<_> =
                self.compared_files.iter().flat_map(FileAction::paths).flatten().collect();
            kept.retain(|path| {
                let name = &path[self.draft.directory.len()..];
                is_named_like_data(path) || named.contains(name) || compared.contains(name)
            });
        }
        for path in kept {
            self.draft.changes.insert(path.clone(), self.draft.trees[1].entry(path).await?);
        }
        Ok(losses)
    }

    /// Returns whether a table that cannot be checked is taken as the source has it. The destination must have left it alone, and
    /// must lose no version that it could read. That lets through a table beyond the limits, and the repair of a damaged log.
    async fn may_skip_check(
        &self,
        cause: Code,
        ours: Option<&SideLog<'a>>,
        theirs: Option<&SideLog<'a>>,
    ) -> Result<bool> {
        if !self.trees.changes(Side::Destination, self.draft.directory, 1).await?.is_empty() {
            return Ok(false);
        }
        let (Some(ours), Some(theirs)) = (ours, theirs) else {
            return Ok(cause != Code::MergeConflict || self.options.is_undoing);
        };
        if cause == Code::LimitExceeded || !(self.takes_source_log || self.options.is_undoing) {
            return Ok(self.takes_source_log);
        }
        let is_damaged = |error: Option<braid_types::Error>| {
            error.is_some_and(|error| error.code() == Code::InvalidArgument)
        };
        Ok(is_damaged(ours.log.segment().await.err())
            || is_damaged(ours.log.definition().await.err())
            || is_damaged(ours.state_of(NO_FILE, NO_FILE).await.err())
                && theirs.state_of(NO_FILE, NO_FILE).await.is_ok())
    }
}
