//! How the table of one side differs from the base's. Usually the versions that only one of them has tell that. If some of those
//! were cleaned away, the two tables are compared as a whole.

use std::collections::{BTreeMap, HashMap};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::{Value, json};

use super::file_action::FileAction;
use super::log::{Object, READ_AT_ONCE};
use super::sides::SideLog;
use super::version::Version;
use crate::error::{about, conflict};
use crate::plan::{Describe, Divergence, FileId, Partition, add_to, added};

/// Maximum number and size of the versions that are read to compare two logs.
const VERSIONS: u64 = 100_000;
const VERSION_BYTES: u64 = 128 << 20;

/// Two logs that have each gone on for more versions than this are compared as whole tables, which then reads less.
const LONG_FORK: u64 = 500;

/// The actions of the files that a merge has met.
#[derive(Default)]
pub(super) struct KnownFiles {
    pub(super) adds: HashMap<FileId, FileAction>,
    removes: HashMap<FileId, FileAction>,
    /// The physical names and the types of the destination's partition columns.
    partition_columns: BTreeMap<String, Value>,
}

/// What one side did since the base.
#[derive(Debug, Default)]
pub(super) struct SideChanges {
    pub(super) rows: Divergence,
    /// Whether its protocol or metadata can differ from the base's.
    pub(super) redefines: bool,
    /// Whether its domain metadata differs.
    pub(super) changes_domains: bool,
    /// The `txn` actions of the applications that are further than in the base, oldest first.
    pub(super) transactions: BTreeMap<String, Vec<Value>>,
}

/// Reads the versions of a side and of the base.
struct Reader<'a, 'l> {
    logs: [&'a SideLog<'l>; 2],
    known: &'a mut KnownFiles,
    changes: SideChanges,
    /// The last `txn` action of each application in the base, as far as it was read.
    base_transactions: BTreeMap<String, Value>,
    needs_state: bool,
    bytes: u64,
}

const BASE: usize = 0;
const SIDE: usize = 1;

/// The domain with the high-water mark of row ids, which belongs to one log.
pub(super) const ROW_TRACKING: &str = "delta.rowTracking";

pub(super) fn progress(transaction: &Value) -> Option<i64> {
    transaction["version"].as_i64()
}

impl KnownFiles {
    pub(super) fn new(partition_columns: BTreeMap<String, Value>) -> Self {
        Self { partition_columns, ..Self::default() }
    }

    pub(super) fn action(&self, file: &str) -> &FileAction {
        self.adds.get(file).unwrap_or_else(|| &self.removes[file])
    }
}

impl Describe for KnownFiles {
    /// Writers differ in how they print times and fractions, so columns of such types tell no partitions apart.
    fn partition(&self, file: &str) -> Partition {
        if self.partition_columns.is_empty() {
            return Partition::UNKNOWN;
        }
        let fields = self.action(file).fields();
        let values = self.partition_columns.iter().map(|(name, kind)| {
            let value = fields["partitionValues"].get(name)?.as_str().unwrap_or_default();
            Some(match kind.as_str() {
                _ if value == "__HIVE_DEFAULT_PARTITION__" => String::new(),
                Some("string" | "date") => value.to_owned(),
                Some("boolean") => value.to_lowercase(),
                Some("byte" | "short" | "integer" | "long") if !value.is_empty() => {
                    value.parse::<i64>().ok()?.to_string()
                }
                _ => String::new(),
            })
        });
        values
            .collect::<Option<Vec<_>>>()
            .map_or(Partition::UNKNOWN, |values| Partition { spec: 0, values: json!(values).to_string() })
    }

    fn is_delete_file(&self, _: &str) -> bool {
        false
    }
}

impl SideChanges {
    pub(super) async fn read<'l>(
        base: &SideLog<'l>,
        side: &SideLog<'l>,
        known: &mut KnownFiles,
    ) -> Result<Self> {
        let (changes, base_transactions) = Default::default();
        let mut reader =
            Reader { logs: [base, side], known, changes, base_transactions, needs_state: false, bytes: 0 };
        let shared = base.last_shared(side).await?;
        let is_read = reader.read_since(shared).await?;
        // A `remove` action has too little to add its file again.
        if !is_read
            || reader.needs_state
            || added(&reader.changes.rows.files).any(|file| !reader.known.adds.contains_key(file))
        {
            reader.compare_states().await?;
        }
        if !is_read {
            reader.read_backwards(shared).await?;
        }
        let Reader { mut changes, base_transactions, .. } = reader;
        changes.transactions.retain(|application, actions| {
            actions.sort_by_key(progress);
            actions.last().and_then(progress) > base_transactions.get(application).and_then(progress)
        });
        Ok(changes)
    }
}

#[boxed]
impl Reader<'_, '_> {
    /// Reads all versions after the shared one, if the logs have them. Returns whether they do.
    async fn read_since(&mut self, shared: Option<u64>) -> Result<bool> {
        let Some(shared) = shared else { return Ok(false) };
        let counts = self.logs.map(|side| side.log.last - shared);
        if counts[BASE].min(counts[SIDE]) > LONG_FORK || counts[BASE] + counts[SIDE] > VERSIONS {
            return Ok(false);
        }
        let mut found = Vec::new();
        for side in self.logs {
            found.push(side.log.versions(shared + 1..=side.log.last).await?);
        }
        if !found.iter().map(|versions| versions.len() as u64).eq(counts) || !self.has_room(&found.concat()) {
            return Ok(false);
        }
        self.read(BASE, &found[BASE]).await?;
        self.read(SIDE, &found[SIDE]).await?;
        let Divergence { files, own, of_base } = &mut self.changes.rows;
        for (operations, sign) in [(own, 1), (of_base, -1)] {
            for operation in operations {
                add_to(files, &operation.added, sign);
                add_to(files, &operation.removed, -sign);
                self.needs_state |=
                    operation.files().any(|file| files.get(file).is_some_and(|count| count.abs() > 1));
            }
        }
        Ok(true)
    }

    /// Reads ever older versions, until they tell how the tables came to differ.
    async fn read_backwards(&mut self, shared: Option<u64>) -> Result<()> {
        let (mut ends, floor) =
            (self.logs.map(|side| side.log.last + 1), shared.map_or(0, |shared| shared + 1));
        let (mut count, continues) = (READ_AT_ONCE as u64, ends[BASE] == floor);
        while ends.iter().any(|end| *end > floor) && count <= VERSIONS {
            for index in [SIDE, BASE] {
                if ends[index] <= floor {
                    continue;
                }
                let start = ends[index].saturating_sub(count).max(floor);
                let versions = self.logs[index].versions(start..=ends[index] - 1).await?;
                ends[index] = floor;
                if !versions.is_empty() && self.has_room(&versions) {
                    self.read(index, &versions).await?;
                    ends[index] = start;
                }
            }
            if !continues && self.changes.rows.is_explained(self.known) {
                break;
            }
            count *= 2;
        }
        Ok(())
    }

    fn has_room(&self, versions: &[(u64, Object)]) -> bool {
        let mut sizes = versions.iter().map(|(_, (_, entry))| entry.size);
        sizes.clone().fold(self.bytes, u64::saturating_add) <= VERSION_BYTES
            && sizes.all(|size| size <= crate::FILE_BYTES)
    }

    /// Reads versions that are older than those read so far.
    async fn read(&mut self, index: usize, versions: &[(u64, Object)]) -> Result<()> {
        let (side, mut operations) = (self.logs[index], Vec::new());
        for versions in versions.chunks(READ_AT_ONCE) {
            for (file, (number, _)) in side.log.read_all(versions).await?.iter().zip(versions) {
                let name = format!("version {number} of {}", side.name());
                let version = Version::parse(file).map_err(|error| about(&name, &error))?;
                if let Some(action) = version.unknown_action {
                    return Err(conflict(format_args!("{name} has the unknown action '{action}'")));
                }
                let [adds, removes] = version.files;
                self.known.adds.extend(adds);
                self.known.removes.extend(removes);
                self.bytes += file.len() as u64;
                self.needs_state |= version.needs_state;
                self.changes.redefines |= version.redefines;
                self.note_transactions(index, version.transactions);
                operations.push(version.operation);
            }
        }
        let Divergence { own, of_base, .. } = &mut self.changes.rows;
        if index == SIDE { own } else { of_base }.splice(..0, operations);
        Ok(())
    }

    fn note_transactions(&mut self, index: usize, transactions: impl IntoIterator<Item = (String, Value)>) {
        for (application, action) in transactions {
            if index == SIDE {
                self.changes.transactions.entry(application).or_default().push(action);
            } else if progress(&action) > self.base_transactions.get(&application).and_then(progress) {
                self.base_transactions.insert(application, action);
            }
        }
    }

    async fn compare_states(&mut self) -> Result<()> {
        let (base, side) = (self.logs[BASE].state().await?, self.logs[SIDE].state().await?);
        self.changes.rows.files.clear();
        for (index, state, other, sign) in [(BASE, base, side, -1), (SIDE, side, base, 1)] {
            for (file, action) in state.files.iter().filter(|(file, _)| !other.files.contains_key(*file)) {
                self.changes.rows.files.insert(file.clone(), sign);
                self.known.adds.insert(file.clone(), action.clone());
            }
            self.note_transactions(index, state.transactions.clone());
        }
        self.changes.redefines |= base.definition != side.definition;
        self.changes.changes_domains = base.own_domains() != side.own_domains();
        Ok(())
    }
}

impl super::State {
    /// Returns the configurations of the domains that users set.
    pub(super) fn own_domains(&self) -> BTreeMap<String, Value> {
        let domains = self.domains.iter().filter(|(domain, _)| *domain != ROW_TRACKING);
        domains.map(|(domain, action)| (domain.clone(), action["configuration"].clone())).collect()
    }
}
