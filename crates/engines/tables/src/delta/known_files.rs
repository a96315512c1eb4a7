//! The actions of the files that a merge has met.

use std::collections::{BTreeMap, HashMap};

use braid_resources::memory_budget::Budget;
use braid_types::Result;
use serde_json::{Value, json};

use super::file_action::FileAction;
use crate::memory::FileListMemory;
use crate::plan::{Describe, FileId, PLANNING_BYTES, Partition};

/// The actions that were read for one side.
#[derive(Debug, Default)]
pub(super) struct Actions {
    pub(super) adds: HashMap<FileId, FileAction>,
    pub(super) removes: HashMap<FileId, FileAction>,
    memory: FileListMemory,
}

/// The actions of several sides.
pub(super) struct KnownFiles<'a> {
    /// The first that has an action for a file decides.
    pub(super) sides: Vec<&'a Actions>,
    /// The physical names and the types of the destination's partition columns.
    pub(super) partition_columns: &'a BTreeMap<String, Value>,
}

impl Actions {
    /// Keeps `add` actions and `remove` actions. Only newer ones replace those that it has.
    pub(super) fn extend(
        &mut self,
        [adds, removes]: [Vec<(FileId, FileAction)>; 2],
        is_newer: bool,
        budget: &Budget,
    ) -> Result<()> {
        for (known, actions) in [(&mut self.adds, adds), (&mut self.removes, removes)] {
            for (file, action) in actions {
                self.memory.add(budget, action.memory(&file) + PLANNING_BYTES)?;
                if is_newer || !known.contains_key(&file) {
                    known.insert(file, action);
                }
            }
        }
        Ok(())
    }
}

impl<'a> KnownFiles<'a> {
    /// Returns the action that adds a file.
    pub(super) fn add(&self, file: &str) -> Option<&'a FileAction> {
        self.sides.iter().find_map(|side| side.adds.get(file))
    }

    /// Returns the action that adds a file of the plan or, failing that, one that removes it.
    pub(super) fn action(&self, file: &str) -> &'a FileAction {
        let remove = || self.sides.iter().find_map(|side| side.removes.get(file));
        self.add(file).or_else(remove).expect("the plan has only files that were read")
    }
}

impl Describe for KnownFiles<'_> {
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
