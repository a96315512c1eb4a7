//! Row tracking in a merge.
//!
//! The id of a row is the `baseRowId` of its file plus its position, unless the file stores one. Both sides have given out the same
//! ids since their logs parted, so a file of the source gets a new `baseRowId`. But a file that an update or a compaction wrote
//! stores the ids of the rows that it copied, and a merge writes no data. Such a file can come only if those ids mean no other rows
//! in the destination. Its `defaultRowCommitVersion` names the version that wrote it, which tells from which files it copied.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::{Value, json};

use super::file_action::{FileAction, stored_rows};
use super::known_files::KnownFiles;
use super::replay::NO_FILE;
use super::sides::SideLog;
use super::state::{Definition, State};
use super::version::{MARK, Version};
use crate::error::conflict;
use crate::memory::FileListMemory;
use crate::plan::{FileId, Plan, added};

/// The domain with the high-water mark of row ids, which belongs to one log.
pub(super) const ROW_TRACKING: &str = "delta.rowTracking";

const ENABLED: &str = "delta.enableRowTracking";
const SUSPENDED: &str = "delta.rowTrackingSuspended";
/// The property with the name of the column in which files store ids.
const ID_COLUMN: &str = "delta.rowTracking.materializedRowIdColumnName";

/// The tag of a version in which all copied rows kept their ids.
const PRESERVED: &str = "delta.rowTracking.preserved";
/// The key in the mark of a merge's version whose files may store ids from other files than it removes.
const OTHER_IDS: &str = "storesOtherRowIds";

/// What remembering a file takes, beside its path.
const FILE_BYTES: usize = 96;

/// Which ids the new files of a version store.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum StoredIds {
    /// None, because no row was copied.
    None,
    /// One for every row, from the files that it removes.
    All,
    /// Those of the rows that it copied from these files. Other rows are new.
    Copied,
    /// Any of those, or none.
    #[default]
    Some,
    /// Any.
    Unknown,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Ids {
    first: i64,
    version: u64,
}

/// A data file by its path as the log spells it, with its ids.
type Tracked = (String, Option<Ids>);

/// A version of the source that wrote files.
struct Writer {
    stored: StoredIds,
    added: HashSet<String>,
    /// The files from which it may have copied rows.
    inputs: Vec<Tracked>,
}

/// Gives the files of a merge their ids.
pub(super) struct RowIds {
    /// The last version that the destination and the source have alike.
    shared: Option<u64>,
    /// The ids that files have in the destination, for those that the merge changes and that are not from a shared version.
    in_destination: HashMap<String, Option<Ids>>,
    /// The destination's high-water mark before the merge, and as the merge's versions have written it so far.
    mark: i64,
    written_mark: i64,
    /// The highest id of either side, or of a file that got new ones.
    last: i64,
    doubts: Doubts,
}

/// What is not certain about the ids in some files, although they are valid.
#[derive(Debug, Clone, Copy, Default)]
struct Doubts {
    /// A writer did not say that copied rows kept their ids.
    may_lose_ids: bool,
    /// They may store ids that no file has which the merge removes.
    may_store_other_ids: bool,
}

impl Doubts {
    fn include(&mut self, other: Self) {
        self.may_lose_ids |= other.may_lose_ids;
        self.may_store_other_ids |= other.may_store_other_ids;
    }
}

impl StoredIds {
    /// Reads a `commitInfo`.
    pub(super) fn of(info: &Value) -> Self {
        let is_zero = |key: &str| info["operationMetrics"][key] == "0" || info["operationMetrics"][key] == 0;
        let predicate = info["operationParameters"]["predicate"].as_str().unwrap_or("[]");
        let is_preserving = info["tags"][PRESERVED] == "true";
        match info["operation"].as_str().unwrap_or_default() {
            _ if info[MARK][OTHER_IDS] == true => Self::Unknown,
            "WRITE" if info[MARK].is_null() && (predicate == "[]" || is_zero("numCopiedRows")) => Self::None,
            _ if !is_preserving => Self::Some,
            _ if info[MARK].is_object() => Self::Copied,
            "DELETE" | "OPTIMIZE" | "REORG" | "UPDATE" => Self::All,
            "MERGE" if is_zero("numTargetRowsInserted") => Self::All,
            _ => Self::Copied,
        }
    }
}

fn tracked(action: &Value) -> Tracked {
    let ids = action["baseRowId"].as_i64().zip(action["defaultRowCommitVersion"].as_u64());
    let ids = ids.map(|(first, version)| Ids { first, version });
    (action["path"].as_str().unwrap_or_default().to_owned(), ids)
}

/// Sets the ids of an action, or takes them away.
fn set_ids(action: &mut Value, ids: Option<Ids>) {
    let fields = action.as_object_mut().expect("an action is an object");
    match ids {
        Some(Ids { first, version }) => {
            fields.insert("baseRowId".to_owned(), first.into());
            fields.insert("defaultRowCommitVersion".to_owned(), version.into());
        }
        None => fields.retain(|key, _| key != "baseRowId" && key != "defaultRowCommitVersion"),
    }
}

/// Takes the ids from an action of a table that gives out none.
pub(super) fn remove_ids(action: &mut Value) {
    set_ids(action, None);
}

fn high_water_mark(state: &State) -> i64 {
    let text = state.domains.get(ROW_TRACKING).and_then(|domain| domain["configuration"].as_str());
    let configuration: Value = serde_json::from_str(text.unwrap_or_default()).unwrap_or_default();
    configuration["rowIdHighWaterMark"].as_i64().unwrap_or(-1)
}

/// Returns the last id of a file that begins with `first`.
fn last_id(action: &Value, first: i64) -> Option<i64> {
    Some(first.saturating_add_unsigned(stored_rows(action)?).saturating_sub(1))
}

/// What decides about the ids of a merge. Arrays are in the order destination, source.
pub(super) struct Tracking<'a, 'l> {
    pub(super) logs: [&'a SideLog<'l>; 2],
    pub(super) definitions: [&'a Definition; 2],
    pub(super) merged: &'a Definition,
    pub(super) shared: Option<u64>,
    pub(super) known: &'a KnownFiles<'a>,
    /// The destination's `remove` actions.
    pub(super) removed: &'a HashMap<FileId, FileAction>,
}

#[boxed]
impl RowIds {
    /// Returns `None` if the result gives out no ids.
    pub(super) async fn new(tracking: &Tracking<'_, '_>, plan: &Plan<'_>) -> Result<Option<Self>> {
        let Tracking { logs: [ours, theirs], definitions, merged, shared, known, removed } = *tracking;
        if !merged.has_feature("rowTracking") || merged.is_enabled(SUSPENDED) {
            return Ok(None);
        }
        if merged.is_enabled(ENABLED)
            && !definitions[0].is_enabled(ENABLED)
            && shared != Some(theirs.log.last)
        {
            return Err(conflict("the source turned on row tracking: turn it on in the destination instead"));
        }
        let mark = high_water_mark(ours.state_without_files().await?);
        let mut ids = Self {
            shared,
            in_destination: HashMap::new(),
            mark,
            written_mark: mark,
            last: mark.max(high_water_mark(theirs.state_without_files().await?)),
            doubts: Doubts::default(),
        };
        for file in added(&plan.result).chain(plan.passing_files()) {
            let action = known.action(file).fields();
            let kept = tracked(&action).1.filter(|found| found.first > mark);
            ids.last = ids.last.max(kept.and_then(|kept| last_id(&action, kept.first)).unwrap_or(mark));
        }
        for file in plan.restored_files() {
            let (path, of_add) = tracked(&known.action(file).fields());
            let of_remove = removed.get(file).and_then(|action| tracked(&action.fields()).1);
            if of_remove.is_none() && of_add.is_some() {
                return Err(conflict(format_args!(
                    "the destination has compacted '{file}' without its row ids"
                )));
            }
            ids.in_destination.extend(of_remove.map(|found| (path, Some(found))));
        }
        let leaving = plan.result.iter().filter(|(_, count)| **count < 0).map(|(file, _)| &**file);
        let unshared: HashSet<_> =
            leaving.filter(|file| !ids.is_shared(tracked(&known.action(file).fields()).1)).collect();
        if !unshared.is_empty() {
            let found = ours.state_of(&|file| unshared.contains(file), NO_FILE).await?;
            ids.in_destination.extend(found.files.values().map(|action| tracked(&action.fields())));
        }
        Ok(Some(ids))
    }

    /// Returns the files that the plan may add, although they may store ids of other rows.
    pub(super) async fn clashing_files(
        &mut self,
        tracking: &Tracking<'_, '_>,
        plan: &Plan<'_>,
    ) -> Result<HashSet<FileId>> {
        if tracking.definitions[1].property(ID_COLUMN).is_none() {
            return Ok(HashSet::new());
        }
        let files = added(&plan.result).chain(plan.passing_files()).filter(|file| !plan.is_appended(file));
        let mut files: Vec<_> =
            files.map(|file| (file, tracked(&tracking.known.action(file).fields()))).collect();
        files.retain(|(_, (path, ids))| {
            ids.is_some() && !self.is_shared(*ids) && !self.in_destination.contains_key(path)
        });
        let versions = files.iter().filter_map(|(_, (_, ids))| Some((*ids)?.version)).collect();
        let writers = self.read_writers(tracking.logs[1], versions).await?;
        let leaving = plan.result.iter().filter(|(_, count)| **count < 0).map(|(file, _)| file);
        let leaving = leaving.chain(plan.restored_files());
        let leaving = leaving.map(|file| tracked(&tracking.known.action(file).fields()).0).collect();
        let valid = self.valid_versions(&writers, &leaving);
        let mut clashing = HashSet::new();
        for (file, (path, ids)) in files {
            let version = ids.map(|ids| ids.version);
            let version = version
                .filter(|version| writers.get(version).is_some_and(|writer| writer.added.contains(&path)));
            match version.and_then(|version| valid.get(&version)) {
                Some(doubts) => self.doubts.include(*doubts),
                None => drop(clashing.insert(file.clone())),
            }
        }
        Ok(clashing)
    }

    /// Reads these versions of the source, and those that wrote the files from which they copied.
    async fn read_writers(
        &self,
        source: &SideLog<'_>,
        mut wanted: BTreeSet<u64>,
    ) -> Result<BTreeMap<u64, Writer>> {
        let mut writers = BTreeMap::new();
        let mut memory = FileListMemory::default();
        while let Some(number) = wanted.pop_last() {
            let found =
                if number <= source.log.last { source.versions(number..=number).await? } else { Vec::new() };
            source
                .log
                .read_each(&found, &mut |_, _, file| {
                    let version = Version::parse(file)?;
                    let [adds, mut inputs] = version.files.map(|files| -> Vec<_> {
                        files.iter().map(|(_, action)| tracked(&action.fields())).collect()
                    });
                    inputs.retain(|_| version.stored_ids != StoredIds::None);
                    let bytes = adds.iter().chain(&inputs).map(|(path, _)| path.len() + FILE_BYTES).sum();
                    memory.add(source.log.tree.budget(), bytes)?;
                    let unsettled = inputs.iter().filter(|input| !self.has_same_ids(input));
                    let earlier = unsettled.filter_map(|(_, ids)| Some((*ids)?.version));
                    wanted.extend(earlier.filter(|earlier| *earlier < number));
                    let added = adds.into_iter().map(|(path, _)| path).collect();
                    writers.insert(number, Writer { stored: version.stored_ids, added, inputs });
                    Ok(())
                })
                .await?;
        }
        Ok(writers)
    }
}

impl RowIds {
    fn is_shared(&self, ids: Option<Ids>) -> bool {
        ids.is_some_and(|ids| Some(ids.version) <= self.shared)
    }

    /// Returns whether the rows of a file of the source have the same ids in the destination.
    fn has_same_ids(&self, (path, ids): &Tracked) -> bool {
        match self.in_destination.get(path) {
            Some(ours) => ids.zip(*ours).is_some_and(|(theirs, ours)| theirs.first == ours.first),
            None => self.is_shared(*ids),
        }
    }

    /// Returns the versions whose files store no ids of other rows of the destination. `leaving` has the paths that the merge removes.
    fn valid_versions(
        &self,
        writers: &BTreeMap<u64, Writer>,
        leaving: &HashSet<String>,
    ) -> HashMap<u64, Doubts> {
        let mut valid = HashMap::new();
        for (number, writer) in writers.iter().filter(|(_, writer)| writer.stored != StoredIds::Unknown) {
            let mut doubts =
                Doubts { may_lose_ids: writer.stored == StoredIds::Some, may_store_other_ids: false };
            let is_valid = |input @ (path, ids): &Tracked| {
                if self.has_same_ids(input) {
                    doubts.may_store_other_ids |= !leaving.contains(path);
                    return true;
                }
                let Some((ids, earlier)) = ids.and_then(|ids| Some((ids, writers.get(&ids.version)?))) else {
                    return false;
                };
                // What a file of the destination stores is valid there.
                let of_stored = self.in_destination.contains_key(path).then(Doubts::default);
                let Some(of_stored) = of_stored.or_else(|| valid.get(&ids.version).copied()) else {
                    return false;
                };
                let has_own_ids = earlier.stored != StoredIds::All;
                doubts.include(of_stored);
                doubts.may_store_other_ids |= has_own_ids;
                earlier.added.contains(path) && (!has_own_ids || ids.first > self.mark)
            };
            if writer.inputs.iter().all(is_valid) {
                valid.insert(*number, doubts);
            }
        }
        valid
    }

    /// Gives an `add` action of this version its ids.
    pub(super) fn assign(&mut self, action: &mut Value, version: u64) -> Result<()> {
        let (path, theirs) = tracked(action);
        let ids = match (self.in_destination.get(&path), theirs) {
            (Some(Some(ours)), _) => *ours,
            (_, Some(theirs)) if self.is_shared(Some(theirs)) => theirs,
            // The destination has not given these out, and other files of the source may store them.
            (_, Some(theirs)) if theirs.first > self.mark => Ids { version, ..theirs },
            _ => {
                let first = self.last.saturating_add(1);
                self.last = last_id(action, first).ok_or_else(|| {
                    conflict(format_args!(
                        "'{path}' needs row ids, and its statistics lack the number of rows"
                    ))
                })?;
                Ids { first, version }
            }
        };
        set_ids(action, Some(ids));
        self.in_destination.insert(path, Some(ids));
        Ok(())
    }

    /// Gives a `remove` action the ids that its file has in the destination.
    pub(super) fn recall(&self, action: &mut Value) {
        if let Some(ids) = self.in_destination.get(&tracked(action).0) {
            set_ids(action, *ids);
        }
    }

    /// Notes in the `commitInfo` of a version that copies rows what later merges and incremental readers need to know.
    pub(super) fn describe(&self, info: &mut Value) {
        if !info["tags"].is_object() {
            info["tags"] = json!({});
        }
        let Doubts { may_lose_ids, may_store_other_ids } = self.doubts;
        info["tags"][PRESERVED] = (!may_lose_ids && !may_store_other_ids).to_string().into();
        if may_store_other_ids {
            info[MARK][OTHER_IDS] = true.into();
        }
    }

    /// Returns the action that raises the high-water mark, if the log is behind.
    pub(super) fn new_mark(&mut self) -> Option<Value> {
        let previous = std::mem::replace(&mut self.written_mark, self.last);
        let configuration = json!({"rowIdHighWaterMark": self.last}).to_string();
        let domain = json!({"domain": ROW_TRACKING, "configuration": configuration, "removed": false});
        (self.last > previous).then(|| json!({"domainMetadata": domain}))
    }
}
