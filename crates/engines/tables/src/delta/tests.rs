//! Tables whose trees are in memory.

mod definitions;
mod exports;
mod logs;
mod memory;
mod merging;
mod row_tracking;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_resources::memory_budget::{Budget, budget};
use braid_types::{AddressType, ChecksumSource, Entry, Result, SeededRandom, Time};
use bytes::Bytes;
use futures::FutureExt;
use serde_json::{Value, json};

use super::checkpoint::tests::RowReader;
use super::log::{belongs_to, file_name, version_of};
use super::{Checkpoints, Log, PathChange, Side, State, Tree, Trees, write_checkpoint};
use crate::{MergeOptions, Stamp, is_in_files};

const LOG: &str = "t/_delta_log/";

const COMBINE: MergeOptions = MergeOptions { may_combine: true, is_undoing: false, shares_changes: None };
const PLAIN: MergeOptions = MergeOptions { may_combine: false, is_undoing: false, shares_changes: None };
const FORKED: MergeOptions = MergeOptions { shares_changes: Some(false), ..COMBINE };
const AFTER_PICK: MergeOptions = MergeOptions { shares_changes: Some(true), ..COMBINE };
const REVERT: MergeOptions = MergeOptions { may_combine: true, is_undoing: true, shares_changes: None };

/// A commit with the table `t/`. The first letter of a data file's name is its partition.
#[derive(Debug, Clone, Default)]
struct Commit {
    objects: BTreeMap<String, Entry>,
    parent: Option<Arc<Commit>>,
    /// The data of all commits by address, and how often any was read.
    data: Arc<std::sync::Mutex<Vec<Bytes>>>,
    reads: Arc<AtomicU64>,
    budget: Option<&'static Budget>,
}

struct Merge<'a>([&'a Commit; 3]);

#[boxed]
impl Tree for Commit {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        Ok(self.objects.get(path).cloned())
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let found = self.objects.range(from.to_owned()..until.to_owned()).take(limit);
        Ok(found.map(|(path, entry)| (path.clone(), entry.clone())).collect())
    }

    async fn read(&self, _: &str, entry: &Entry) -> Result<Bytes> {
        self.reads.fetch_add(1, Ordering::Relaxed);
        if entry.size > crate::FILE_BYTES {
            return Err(crate::error::too_large("a file is too large"));
        }
        Ok(self.data.lock().unwrap()[entry.checksum.parse::<usize>().unwrap()].clone())
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &RowReader
    }

    fn budget(&self) -> &'static Budget {
        self.budget.unwrap_or_else(budget)
    }
}

#[boxed]
impl Trees for Merge<'_> {
    fn tree(&self, side: Side, commits_ago: usize) -> Box<dyn Tree + '_> {
        let mut commits =
            std::iter::successors(Some(self.0[side as usize]), |commit| commit.parent.as_deref());
        Box::new(commits.nth(commits_ago).cloned().unwrap_or_default())
    }

    async fn changes(&self, side: Side, prefix: &str, _: usize) -> Result<Vec<PathChange>> {
        let trees = [&self.0[0].objects, &self.0[side as usize].objects];
        let paths: BTreeSet<_> =
            trees.into_iter().flat_map(BTreeMap::keys).filter(|path| path.starts_with(prefix)).collect();
        let all = paths.into_iter().map(|path| (path.clone(), trees.map(|tree| tree.get(path).cloned())));
        Ok(all.filter(|(_, [old, new])| old != new).collect())
    }

    async fn losses(&self, prefix: &str, limit: usize) -> Result<Vec<PathChange>> {
        Ok(self
            .changes(Side::Source, prefix, limit)
            .await?
            .into_iter()
            .filter(|(_, [old, _])| old.is_some())
            .collect())
    }
}

fn now<T>(future: impl Future<Output = Result<T>>) -> Result<T> {
    future.now_or_never().unwrap()
}

fn file(kind: &str, name: &str, changes_data: bool) -> Value {
    json!({kind: {
        "path": format!("{name}.parquet"),
        "size": 4,
        "partitionValues": {"day": name[..1]},
        "dataChange": changes_data,
        if kind == "add" { "modificationTime" } else { "deletionTimestamp" }: 1,
        "stats": r#"{"numRecords": 10}"#,
    }})
}

fn column(name: &str) -> Value {
    json!({"name": name, "type": "string", "nullable": true, "metadata": {}})
}

fn metadata(columns: &[Value], properties: &Value) -> Value {
    let schema = json!({"type": "struct", "fields": ([&[column("day")], columns].concat())}).to_string();
    let format = json!({"provider": "parquet", "options": {}});
    json!({"metaData": {"id": "t", "format": format, "schemaString": schema, "partitionColumns": ["day"], "configuration": properties}})
}

fn protocol(features: &[&str]) -> Value {
    json!({"protocol": {"minReaderVersion": 1, "minWriterVersion": 7, "writerFeatures": features}})
}

impl Commit {
    /// Returns a table that has the file `a0` since version 1.
    fn table() -> Self {
        Self::default().commit(&[protocol(&[]), metadata(&[], &json!({}))]).append("a0")
    }

    fn put(mut self, path: &str, content: impl Into<Bytes>) -> Self {
        let (content, data) = (content.into(), Arc::clone(&self.data));
        let mut data = data.lock().unwrap();
        let entry = Entry {
            address: String::new(),
            address_type: AddressType::Relative,
            size: content.len() as u64,
            checksum: data.len().to_string(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: Time::default(),
        };
        data.push(content);
        self.objects.insert(path.to_owned(), entry);
        self
    }

    /// Returns the next commit, without some paths.
    fn without(&self, is_deleted: impl Fn(&str) -> bool) -> Self {
        let mut next = Self { parent: Some(Arc::new(self.clone())), ..self.clone() };
        next.objects.retain(|path, _| !is_deleted(path));
        next
    }

    fn log(&self) -> Option<Log<'_>> {
        now(Log::open(self, "t/")).unwrap()
    }

    fn version(&self) -> u64 {
        self.log().unwrap().last
    }

    fn state(&self) -> State {
        now(self.log().unwrap().state()).unwrap()
    }

    /// Returns the names of the table's files, which must exist.
    fn files(&self) -> BTreeSet<String> {
        let files =
            self.state().files.into_keys().inspect(|file| assert!(self.has(file), "{file} is missing"));
        files.map(|file| file.replace(".parquet", "")).collect()
    }

    fn names(&self) -> String {
        Vec::from_iter(self.files()).join(" ")
    }

    fn has(&self, name: &str) -> bool {
        self.objects.contains_key(&format!("t/{name}"))
    }

    /// Returns the names in the log, without their zeros.
    fn log_names(&self) -> String {
        let names = self.objects.keys().filter_map(|path| path.strip_prefix(LOG));
        Vec::from_iter(names.map(|name| name.replace(&"0".repeat(19), "").replace(&"0".repeat(18), "")))
            .join(" ")
    }

    fn actions(&self, name: &str) -> Vec<Value> {
        let file = now(self.read("", &self.objects[&format!("{LOG}{name}")])).unwrap();
        super::version::lines(&file).map(|line| serde_json::from_slice(line).unwrap()).collect()
    }

    fn commit(&self, actions: &[Value]) -> Self {
        let name = file_name(self.log().map_or(0, |log| log.last + 1));
        let lines: String = actions.iter().map(|action| format!("{action}\n")).collect();
        let added = actions.iter().filter_map(|action| action["add"]["path"].as_str());
        added.fold(self.without(|_| false).put(&format!("{LOG}{name}"), lines), |next, name| {
            next.put(&format!("t/{name}"), "rows")
        })
    }

    fn rewrite(&self, removed: &str, added: &str, changes_data: bool) -> Self {
        let removed = removed.split_whitespace().map(|name| file("remove", name, changes_data));
        self.commit(&Vec::from_iter(
            removed.chain(added.split_whitespace().map(|name| file("add", name, changes_data))),
        ))
    }

    fn append(&self, names: &str) -> Self {
        self.rewrite("", names, true)
    }

    fn checkpoint(&self) -> Self {
        let (state, version) = (self.state(), self.version());
        let definition = [("protocol", state.definition.protocol), ("metaData", state.definition.metadata)];
        let mut actions =
            definition.into_iter().chain(state.files.values().map(|file| ("add", file.fields())));
        self.without(|_| false)
            .put(&format!("{LOG}{version:020}.checkpoint.parquet"), write_checkpoint(&mut actions).unwrap())
            .put(&format!("{LOG}_last_checkpoint"), json!({"version": version}).to_string())
    }

    fn clean(&self) -> Self {
        let last = self.version();
        self.checkpoint()
            .without(|path| path.strip_prefix(LOG).and_then(belongs_to).is_some_and(|version| version < last))
    }

    fn vacuum(&self) -> Self {
        let live = self.state().files;
        self.without(|path| !path.starts_with(LOG) && !live.contains_key(&path[2..]))
    }
}

/// Merges by path, and applies the corrections.
fn merge_paths(sides @ [base, ours, _]: [&Commit; 3], options: MergeOptions) -> Result<Commit> {
    let seed = ours.data.lock().unwrap().len() as u64;
    let (stamp, mut next) =
        (Stamp::new(Time::from_seconds(1), &SeededRandom::new(seed)), ours.without(|_| false));
    let merged = now(super::merge(&Merge(sides), "t/", options, &stamp))?.unwrap();
    let mut changes = now(Merge(sides).changes(Side::Source, "", 0))?;
    changes.retain(|(path, _)| base.objects.get(path) == ours.objects.get(path));
    for (path, entry) in changes.into_iter().map(|(path, [_, new])| (path, new)).chain(merged.entries) {
        next.objects.remove(&path);
        next.objects.extend(entry.map(|entry| (path, entry)));
    }
    Ok(merged.files.into_iter().fold(next, |next, (path, file)| next.put(&path, file)))
}

/// Merges, and checks that the destination's log has only moved forward.
fn merge(sides @ [_, ours, _]: [&Commit; 3], options: MergeOptions) -> Result<Commit> {
    let next = merge_paths(sides, options)?;
    let mut versions =
        ours.objects.iter().filter(|(path, _)| path.strip_prefix(LOG).and_then(version_of).is_some());
    assert!(
        versions.all(|(path, old)| next.objects.get(path).is_none_or(|new| new == old))
            && next.version() >= ours.version()
    );
    if next.has("_delta_log/_last_checkpoint") {
        let version = next.actions("_last_checkpoint")[0]["version"].as_u64().unwrap();
        assert!(next.has(&format!("_delta_log/{version:020}.checkpoint.parquet")));
    }
    Ok(next)
}

#[track_caller]
fn assert_refused(sides: [&Commit; 3], options: MergeOptions, reason: &str) {
    let error = merge_paths(sides, options).map(|merged| merged.log_names()).expect_err(reason);
    assert!(is_in_files(&error) && error.message().contains(reason), "{error} lacks {reason}");
}
