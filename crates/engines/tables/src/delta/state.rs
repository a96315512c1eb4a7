//! A table at its current version: a checkpoint, and the versions after it.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_resources::memory_budget::Budget;
use braid_types::Result;
use serde_json::Value;
use xxhash_rust::xxh3::xxh3_64;

use super::file_action::{FileAction, paths_of};
use super::log::{Log, READ_AT_ONCE};
use super::replay::{ALL, Action, EVERY_FILE, NO_FILE, Selection, WITHOUT_FILES};
use super::version::{MARK, lines, parse_line};
use crate::error::{about, invalid};
use crate::fingerprints::Fingerprints;
use crate::memory::FileListMemory;

const DEFINING: [&str; 2] = ["protocol", "metaData"];

/// What a parsed action takes beside its text.
const PARSED_BYTES: usize = 1 << 10;

/// The actions that define a table.
#[derive(Debug, Clone, Default, PartialEq)]
pub struct Definition {
    /// Its `protocol` action.
    pub protocol: Value,
    /// Its `metaData` action.
    pub metadata: Value,
}

/// A table with all of its data files, or with some.
#[derive(Debug, Default)]
pub struct State {
    /// Its protocol and its metadata.
    pub definition: Definition,
    /// Its data files, by their paths and deletion vectors.
    pub files: BTreeMap<Arc<str>, FileAction>,
    /// The `txn` actions by application, and the `domainMetadata` actions by domain.
    pub(super) transactions: BTreeMap<String, Value>,
    pub(super) domains: BTreeMap<String, Value>,
    memory: FileListMemory,
}

/// Two versions of a table without the data files that they have alike.
#[derive(Debug)]
pub struct Difference {
    /// Each with its other files.
    pub states: [State; 2],
    /// The number of the files that were left out.
    pub shared_files: u64,
}

impl Definition {
    /// Returns a property of the table.
    pub fn property(&self, key: &str) -> Option<&str> {
        self.metadata["configuration"][key].as_str()
    }

    pub(super) fn is_enabled(&self, key: &str) -> bool {
        self.property(key).is_some_and(|value| value.eq_ignore_ascii_case("true"))
    }

    /// Takes an older action, unless a newer one is known.
    fn complete_with(&mut self, name: &str, action: &Value) {
        let known = if name == "protocol" { &mut self.protocol } else { &mut self.metadata };
        if known.is_null() && action.is_object() {
            *known = action.clone();
        }
    }

    /// Takes what it lacks from an older version.
    fn complete_from(&mut self, version: &[u8]) -> Result<()> {
        for line in lines(version) {
            let text = str::from_utf8(line).unwrap_or_default();
            for name in DEFINING.into_iter().filter(|name| text.contains(name)) {
                let actions = Value::Object(parse_line(line).map_err(|error| about("its log", &error))?);
                self.complete_with(name, &actions[name]);
                self.complete_with(name, &actions["commitInfo"][MARK][name]);
            }
        }
        Ok(())
    }

    fn is_complete(&self) -> bool {
        self.protocol.is_object() && self.metadata.is_object()
    }

    fn checked(self) -> Result<Self> {
        if self.is_complete() { Ok(self) } else { Err(invalid("its log has no protocol or no metadata")) }
    }
}

impl State {
    pub(super) fn apply(
        &mut self,
        action: Action<'_>,
        keeps_statistics: bool,
        budget: &Budget,
    ) -> Result<()> {
        let Action { name, key, fields } = action;
        match name {
            "add" => {
                let file = FileAction::of(fields, keeps_statistics);
                self.memory.add(budget, file.memory(&key))?;
                self.files.insert(key, file);
            }
            "remove" => drop(self.files.remove(&key)),
            "protocol" => self.definition.protocol = fields,
            "metaData" => self.definition.metadata = fields,
            _ => {
                self.memory.add(budget, fields.to_string().len() + PARSED_BYTES)?;
                let actions = if name == "txn" { &mut self.transactions } else { &mut self.domains };
                actions.insert(key.to_string(), fields);
            }
        }
        Ok(())
    }

    pub(super) fn checked(mut self) -> Result<Self> {
        self.definition = self.definition.checked()?;
        Ok(self)
    }
}

/// Returns a hash of a file's partition values.
fn partition_hash(action: &Value) -> [u8; 4] {
    let values: BTreeMap<_, _> = action["partitionValues"].as_object().into_iter().flatten().collect();
    (xxh3_64(&serde_json::to_vec(&values).unwrap_or_default()) as u32).to_le_bytes()
}

impl Log<'_> {
    /// Reads the table without its files. Of each file for which `describe` gives a value, it keeps only that.
    pub(super) async fn describe_files<T: Send>(
        &self,
        describe: &(dyn Fn(&Action<'_>) -> Option<T> + Sync),
    ) -> Result<(State, Fingerprints<T>)> {
        let budget = self.tree.budget();
        let mut state = State::default();
        let mut files = Fingerprints::new(budget);
        self.replay(ALL, EVERY_FILE, &mut |action| {
            match action.name {
                "add" => drop(describe(&action).map(|value| files.insert(&action.key, value)).transpose()?),
                "remove" => drop(files.remove(&action.key)),
                _ => state.apply(action, false, budget)?,
            }
            Ok(())
        })
        .await?;
        Ok((state.checked()?, files))
    }
}

#[boxed]
impl Log<'_> {
    /// Reads the whole table. Of the statistics of a file, it keeps the number of rows.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`](braid_types::Code::InvalidArgument) names a file of the log that is missing or malformed.
    /// [`Code::LimitExceeded`](braid_types::Code::LimitExceeded) means that the table is too large.
    pub async fn state(&self) -> Result<State> {
        self.state_of(EVERY_FILE, NO_FILE).await
    }

    /// Reads the table with the selected files. `with_statistics` chooses those among them that keep all their statistics.
    pub(super) async fn state_of(
        &self,
        selection: &Selection<'_>,
        with_statistics: &Selection<'_>,
    ) -> Result<State> {
        let mut state = State::default();
        self.replay(ALL, selection, &mut |action| {
            let keeps_statistics = with_statistics(&action.key);
            state.apply(action, keeps_statistics, self.tree.budget())
        })
        .await?;
        state.checked()
    }

    /// Reads the table without any file, which takes a fraction of the time.
    pub(super) async fn state_without_files(&self) -> Result<State> {
        let mut state = State::default();
        self.replay(WITHOUT_FILES, NO_FILE, &mut |action| state.apply(action, false, self.tree.budget()))
            .await?;
        state.checked()
    }

    /// Compares its table with that of another log. A file is not left out if `is_kept` holds for its path or for that of its
    /// deletion vector.
    pub async fn difference(
        &self,
        other: &Log<'_>,
        is_kept: &(dyn Fn(&str) -> bool + Sync + '_),
    ) -> Result<Difference> {
        self.difference_with(other, is_kept, NO_FILE).await
    }

    /// `with_statistics` chooses the files of `other` that keep all their statistics.
    pub(super) async fn difference_with(
        &self,
        other: &Log<'_>,
        is_kept: &Selection<'_>,
        with_statistics: &Selection<'_>,
    ) -> Result<Difference> {
        let (mut own, mut unmatched) =
            self.describe_files(&|file| Some(partition_hash(&file.fields))).await?;
        let mut of_other = State::default();
        let mut shared_files = 0;
        other
            .replay(ALL, EVERY_FILE, &mut |action| {
                if action.name == "add"
                    && unmatched.get(&action.key) == Some(&partition_hash(&action.fields))
                    && !paths_of(&action.fields).iter().flatten().any(|path| is_kept(path))
                {
                    unmatched.remove(&action.key);
                    shared_files += 1;
                    return Ok(());
                }
                let keeps_statistics = with_statistics(&action.key);
                of_other.apply(action, keeps_statistics, self.tree.budget())
            })
            .await?;
        if unmatched.len() > 0 {
            own = self.state_of(&|file| unmatched.contains(file), NO_FILE).await?;
        }
        Ok(Difference { states: [own, of_other.checked()?], shared_files })
    }

    /// Reads the protocol and the metadata. Checksum files and the versions of merges repeat them, which ends the search early.
    pub async fn definition(&self) -> Result<Definition> {
        let (segment, mut found) = (self.segment_at(self.last).await?, Definition::default());
        let checksum = format!("{}{:020}.crc", self.prefix, self.last);
        if let Some(entry) = self.tree.entry(&checksum).await?
            && let Ok(checksum) = parse_line(&self.tree.read(&checksum, &entry).await?).map(Value::Object)
        {
            found.complete_with("protocol", &checksum["protocol"]);
            found.complete_with("metaData", &checksum["metadata"]);
        }
        let (mut left, mut count) = (&segment.versions[..], 2);
        while !left.is_empty() && !found.is_complete() {
            let (older, next) = left.split_at(left.len().saturating_sub(count));
            let newest_first: Vec<_> = next.iter().rev().cloned().collect();
            self.read_each(&newest_first, &mut |_, _, file| found.complete_from(file)).await?;
            (left, count) = (older, READ_AT_ONCE);
        }
        for part in segment.checkpoint.iter().flat_map(|(_, parts)| parts) {
            if !found.is_complete() {
                self.read_part(part, &DEFINING, NO_FILE, &mut |name, action| {
                    found.complete_with(name, &action);
                    Ok(())
                })
                .await?;
            }
        }
        found.checked()
    }
}
