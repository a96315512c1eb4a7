//! How the table of one side differs from the base's. Usually the versions that only one of them has tell that. If some of those
//! were cleaned away, the two tables are compared as a whole.

use std::collections::{BTreeMap, HashSet};

use braid_boxed::boxed;
use braid_types::Result;
use serde_json::Value;

use super::known_files::{Actions, KnownFiles};
use super::log::{Object, READ_AT_ONCE};
use super::replay::{NO_FILE, Selection};
use super::row_ids::ROW_TRACKING;
use super::sides::SideLog;
use super::state::State;
use super::version::Version;
use crate::error::{about, conflict};
use crate::plan::{Divergence, Operation, add_to, added};

/// Maximum number and size of the versions that are read to compare two logs.
const VERSIONS: u64 = 100_000;
const VERSION_BYTES: u64 = 128 << 20;

/// Two logs that have each gone on for more versions than this are compared as whole tables, which then reads less.
const LONG_FORK: u64 = 500;

/// What is needed of a side.
#[derive(Clone, Copy)]
pub(super) struct Reading<'a> {
    /// The files that may be added to the destination, and so keep all their statistics.
    pub(super) with_statistics: &'a Selection<'a>,
    /// Whether versions are read even if the later ones explain the difference.
    pub(super) needs_all_versions: bool,
    /// The physical names and the types of the destination's partition columns.
    pub(super) partition_columns: &'a BTreeMap<String, Value>,
}

/// What one side did since the base.
#[derive(Debug, Default)]
pub(super) struct SideChanges {
    pub(super) rows: Divergence,
    pub(super) actions: Actions,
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
    reading: Reading<'a>,
    changes: SideChanges,
    /// The last `txn` action of each application in the base, as far as it was read.
    base_transactions: BTreeMap<String, Value>,
    needs_state: bool,
    bytes: u64,
}

const BASE: usize = 0;
const SIDE: usize = 1;

pub(super) fn progress(transaction: &Value) -> Option<i64> {
    transaction["version"].as_i64()
}

impl SideChanges {
    pub(super) async fn read<'l>(
        base: &SideLog<'l>,
        side: &SideLog<'l>,
        reading: Reading<'_>,
    ) -> Result<Self> {
        let mut reader = Reader {
            logs: [base, side],
            reading,
            changes: Self::default(),
            base_transactions: BTreeMap::new(),
            needs_state: false,
            bytes: 0,
        };
        let shared = base.last_shared(side).await?;
        if reader.read_since(shared).await? {
            reader.complete_named_files().await?;
        } else {
            reader.compare_tables().await?;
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
        self.read(BASE, &found[BASE], true).await?;
        self.read(SIDE, &found[SIDE], true).await?;
        let Divergence { files, own, of_base, is_complete } = &mut self.changes.rows;
        *is_complete = true;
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

    /// Looks up the files that the versions name, if those do not tell enough about them. The tables differ in no others.
    async fn complete_named_files(&mut self) -> Result<()> {
        let [base, side] = self.logs;
        let SideChanges { rows, actions, .. } = &self.changes;
        // A `remove` action has too little to add its file again.
        if self.needs_state || added(&rows.files).any(|file| !actions.adds.contains_key(file)) {
            let operations = rows.own.iter().chain(&rows.of_base);
            let named: HashSet<_> = operations.flat_map(Operation::files).map(|file| &**file).collect();
            let is_named = |file: &str| named.contains(file);
            let states = base.states_with(side, &is_named, self.reading.with_statistics).await?;
            self.compare_states(states)?;
        } else if self.changes.changes_domains {
            self.changes.changes_domains = base.state_without_files().await?.own_domains()
                != side.state_without_files().await?.own_domains();
        }
        Ok(())
    }

    async fn compare_tables(&mut self) -> Result<()> {
        let [base, side] = self.logs;
        let found = base.log.difference_with(&side.log, NO_FILE, self.reading.with_statistics).await;
        let subject = format!("in {} or {},", base.name(), side.name());
        self.compare_states(found.map_err(|error| about(subject, &error))?.states)
    }

    /// Reads ever older versions, until they tell how the tables came to differ.
    async fn read_backwards(&mut self, shared: Option<u64>) -> Result<()> {
        let (mut ends, floor) =
            (self.logs.map(|side| side.log.last + 1), shared.map_or(0, |shared| shared + 1));
        let (mut count, continues) = (READ_AT_ONCE as u64, ends[BASE] == floor);
        let changes_domains = self.changes.changes_domains;
        let mut unread_of_side = ends[SIDE].saturating_sub(floor);
        while ends.iter().any(|end| *end > floor) && count <= VERSIONS {
            for index in [SIDE, BASE] {
                if ends[index] <= floor {
                    continue;
                }
                let start = ends[index].saturating_sub(count).max(floor);
                let versions = self.logs[index].versions(start..=ends[index] - 1).await?;
                ends[index] = floor;
                if !versions.is_empty() && self.has_room(&versions) {
                    self.read(index, &versions, false).await?;
                    ends[index] = start;
                    unread_of_side -= if index == SIDE { versions.len() as u64 } else { 0 };
                }
            }
            let SideChanges { rows, actions, .. } = &self.changes;
            let known =
                KnownFiles { sides: vec![actions], partition_columns: self.reading.partition_columns };
            if !continues && !self.reading.needs_all_versions && rows.is_explained(&known) {
                break;
            }
            count *= 2;
        }
        self.changes.rows.is_complete = unread_of_side == 0;
        // The tables were compared, which tells more than their versions.
        self.changes.changes_domains = changes_domains;
        Ok(())
    }

    fn has_room(&self, versions: &[(u64, Object)]) -> bool {
        let mut sizes = versions.iter().map(|(_, (_, entry))| entry.size);
        sizes.clone().fold(self.bytes, u64::saturating_add) <= VERSION_BYTES
            && sizes.all(|size| size <= crate::FILE_BYTES)
    }

    /// Reads versions that are older than those read of their log so far. `is_newer` says whether their actions replace known ones.
    async fn read(&mut self, index: usize, versions: &[(u64, Object)], is_newer: bool) -> Result<()> {
        let side = self.logs[index];
        let mut operations = Vec::new();
        side.log
            .read_each(versions, &mut |number, _, file| {
                let name = format!("version {number} of {}", side.name());
                let version = Version::parse_with(file, self.reading.with_statistics);
                let version = version.map_err(|error| about(&name, &error))?;
                if let Some(action) = version.unknown_action {
                    return Err(conflict(format_args!("{name} has the unknown action '{action}'")));
                }
                self.changes.actions.extend(version.files, is_newer, side.log.tree.budget())?;
                self.bytes += file.len() as u64;
                self.needs_state |= version.needs_state;
                self.changes.redefines |= version.redefines;
                self.changes.changes_domains |= version.changes_domains;
                self.note_transactions(index, version.transactions);
                operations.push(version.operation);
                Ok(())
            })
            .await?;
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

    /// Takes the tables of the base and the side, which have at least the files in which they differ.
    fn compare_states(&mut self, [base, side]: [State; 2]) -> Result<()> {
        let budget = self.logs[SIDE].log.tree.budget();
        self.changes.redefines |= base.definition != side.definition;
        self.changes.changes_domains = base.own_domains() != side.own_domains();
        let files = &mut self.changes.rows.files;
        files.clear();
        add_to(files, base.files.keys(), -1);
        add_to(files, side.files.keys(), 1);
        for (index, state) in [(BASE, base), (SIDE, side)] {
            let State { files, transactions, .. } = { state };
            self.changes.actions.extend([files.into_iter().collect(), Vec::new()], true, budget)?;
            self.note_transactions(index, transactions);
        }
        Ok(())
    }
}

impl State {
    /// Returns the configurations of the domains that users set.
    pub(super) fn own_domains(&self) -> BTreeMap<String, Value> {
        let domains = self.domains.iter().filter(|(domain, _)| *domain != ROW_TRACKING);
        domains.map(|(domain, action)| (domain.clone(), action["configuration"].clone())).collect()
    }
}
