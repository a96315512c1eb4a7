//! Tables whose files are in memory.

mod combining;
mod commits;
mod contents;
mod damage;
mod scans;
mod upkeep;
mod writer;

use std::collections::BTreeMap;
use std::hash::{BuildHasher, BuildHasherDefault, DefaultHasher};
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};

use braid_boxed::boxed;
use braid_types::{Result, SeededRandom, Time};
use bytes::Bytes;
use futures::FutureExt;
use serde_json::{Value, json};

use super::{Files, MergedVersion, Metadata, NewTable, data_files, manifests, merge};
use crate::testing::{new_table, write};
use crate::{MergeOptions, Stamp};

const LOCATION: &str = "s3://b/t";

const COMBINE: MergeOptions = MergeOptions { may_combine: true, is_undoing: false, shares_changes: None };
const PLAIN: MergeOptions = MergeOptions { may_combine: false, is_undoing: false, shares_changes: None };
const FORKED: MergeOptions = MergeOptions { shares_changes: Some(false), ..COMBINE };
const AFTER_PICK: MergeOptions = MergeOptions { shares_changes: Some(true), ..COMBINE };
const REVERT: MergeOptions = MergeOptions { may_combine: true, is_undoing: true, shares_changes: None };

struct Lake {
    files: Mutex<BTreeMap<String, Vec<u8>>>,
    reads: AtomicUsize,
    random: SeededRandom,
}

#[boxed]
impl Files for Lake {
    async fn read(&self, uri: &str) -> Result<Bytes> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        Ok(self.file(uri).into())
    }
}

/// Returns a version as it is read from its file.
fn stored(metadata: &Metadata) -> Metadata {
    Metadata::parse(metadata.kind(), &metadata.to_file().unwrap()).unwrap()
}

/// Returns the URI of a version's file.
fn uri(metadata: &Metadata) -> String {
    format!("{LOCATION}/{}", BuildHasherDefault::<DefaultHasher>::new().hash_one(metadata.to_file().unwrap()))
}

impl Lake {
    /// Returns a lake and its empty table.
    fn new(format: u8) -> (Self, Metadata) {
        let lake = Self { files: Mutex::default(), reads: AtomicUsize::new(0), random: SeededRandom::new(1) };
        let table = lake.create(new_table("t", format)).unwrap();
        (lake, table)
    }

    fn create(&self, request: Value) -> Result<Metadata> {
        Ok(stored(
            &serde_json::from_value::<NewTable>(request)
                .unwrap()
                .build(LOCATION.to_owned(), &self.stamp())?,
        ))
    }

    fn stamp(&self) -> Stamp {
        Stamp::new(Time::from_seconds(1_000), &self.random)
    }

    fn file(&self, uri: &str) -> Vec<u8> {
        self.files.lock().unwrap()[uri].clone()
    }

    fn list(&self, table: &Metadata) -> Option<Vec<u8>> {
        Some(self.file(&table.table()?.current_snapshot()?.manifest_list))
    }

    fn commit(&self, table: &Metadata, commit: Value) -> Result<Metadata> {
        let next = table.commit(&uri(table), &serde_json::from_value(commit).unwrap(), &self.stamp())?;
        Ok(stored(next.as_ref().unwrap_or(table)))
    }

    fn update(&self, table: &Metadata, updates: &Value) -> Metadata {
        self.commit(table, json!({"updates": updates})).unwrap()
    }

    fn write(&self, table: &Metadata, operation: &str, names: &[&str]) -> Metadata {
        let kept = self.list(table).filter(|_| operation == "append");
        let (commit, files) = write(table, kept.as_deref(), operation, names, &self.stamp());
        self.files.lock().unwrap().extend(files);
        self.commit(table, commit).unwrap()
    }

    fn append(&self, table: &Metadata, names: &[&str]) -> Metadata {
        self.write(table, "append", names)
    }

    /// Adds the column with the id 2.
    fn add_column(&self, table: &Metadata, name: &str, required: bool) -> Metadata {
        let fields = json!([{"id": 1, "name": "n", "required": false, "type": "long"}, {"id": 2, "name": name, "required": required, "type": "int"}]);
        self.update(table, &json!([{"action": "add-schema", "schema": {"type": "struct", "fields": fields}}, {"action": "set-current-schema", "schema-id": -1}]))
    }

    fn merge(&self, base: &Metadata, ours: &Metadata, theirs: &Metadata) -> Result<Metadata> {
        self.merge_as([base, ours, theirs], COMBINE)
    }

    fn merge_as(&self, sides: [&Metadata; 3], options: MergeOptions) -> Result<Metadata> {
        Ok(
            match merge(self, sides, &uri(sides[1]), options, &self.stamp()).now_or_never().unwrap()?.version
            {
                MergedVersion::Destination => sides[1].clone(),
                MergedVersion::Source => sides[2].clone(),
                MergedVersion::New(metadata, files) => {
                    self.files.lock().unwrap().extend(files);
                    stored(&metadata)
                }
            },
        )
    }

    /// Returns the names of a version's data files, in order.
    fn names(&self, table: &Metadata) -> Vec<String> {
        let manifests = self.list(table).map(|list| manifests(&list).unwrap()).unwrap_or_default();
        let paths = manifests.iter().flat_map(|manifest| data_files(&self.file(manifest)).unwrap());
        let mut names: Vec<_> = paths.map(|path| path.rsplit('/').next().unwrap().to_owned()).collect();
        names.sort();
        names
    }
}
