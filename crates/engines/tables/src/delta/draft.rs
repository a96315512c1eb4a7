//! The table that a merge is about to publish, and its check.

use std::collections::{BTreeMap, HashMap, HashSet};

use braid_boxed::boxed;
use braid_resources::memory_budget::Budget;
use braid_types::{AddressType, ChecksumSource, Entry, Result, Time};
use bytes::Bytes;

use super::file_action::{FileAction, paths_of};
use super::log::{Log, Tree, is_same};
use super::replay::{EVERY_FILE, FILES, NO_FILE};
use super::sides::{PathChange, SideLog};
use super::version::Version;
use super::{Checkpoints, LOG};
use crate::error::{about, conflict};
use crate::memory::FileListMemory;

/// The destination's log and the other files as a merge by path leaves them, with changes on top.
pub(super) struct Draft<'a> {
    /// Those of the base, the destination and the source.
    pub(super) trees: [&'a dyn Tree; 3],
    pub(super) directory: &'a str,
    /// The directory of the log.
    pub(super) prefix: String,
    pub(super) changes: BTreeMap<String, Option<Entry>>,
    /// The data of those changes that are new files.
    pub(super) written: BTreeMap<String, Bytes>,
}

#[boxed]
impl Tree for Draft<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        match self.changes.get(path) {
            Some(entry) => Ok(entry.clone()),
            None if path.starts_with(&self.prefix) => self.trees[1].entry(path).await,
            None => self.by_path(path).await,
        }
    }

    /// Only the log is listed.
    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let changes = || self.changes.range(from.to_owned()..until.to_owned());
        let deleted = changes().filter(|(_, entry)| entry.is_none()).count();
        let mut found = self.trees[1].list(from, until, limit.saturating_add(deleted)).await?;
        found.retain(|(path, _)| !self.changes.contains_key(path));
        found.extend(changes().filter_map(|(path, entry)| Some((path.clone(), entry.clone()?))).take(limit));
        found.sort_by(|left, right| left.0.cmp(&right.0));
        found.truncate(limit);
        Ok(found)
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        match self.written.get(path) {
            Some(file) => Ok(file.clone()),
            None => self.trees[1].read(path, entry).await,
        }
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        self.trees[1].checkpoints()
    }

    fn budget(&self) -> &'static Budget {
        self.trees[1].budget()
    }
}

fn identity(entry: Option<&Entry>) -> Option<impl PartialEq + use<>> {
    entry.map(Entry::identity)
}

impl<'a> Draft<'a> {
    pub(super) fn new(trees: [&'a dyn Tree; 3], directory: &'a str) -> Self {
        Self {
            trees,
            directory,
            prefix: format!("{directory}{LOG}"),
            changes: BTreeMap::new(),
            written: BTreeMap::new(),
        }
    }

    /// Adds a file to the log.
    pub(super) fn write(&mut self, name: &str, file: Vec<u8>) {
        let entry = Entry {
            address: String::new(),
            address_type: AddressType::Relative,
            size: file.len() as u64,
            checksum: String::new(),
            checksum_source: ChecksumSource::Unknown,
            content_type: String::new(),
            metadata: BTreeMap::new(),
            mtime: Time::default(),
        };
        let path = format!("{}{name}", self.prefix);
        self.changes.insert(path.clone(), Some(entry));
        self.written.insert(path, file.into());
    }

    pub(super) async fn log(&self) -> Result<Log<'_>> {
        Log::open(self, self.directory).await?.ok_or_else(|| conflict("its log would have no version"))
    }
}

#[boxed]
impl Draft<'_> {
    /// Returns what a merge by path gives, if the destination wins conflicts.
    async fn by_path(&self, path: &str) -> Result<Option<Entry>> {
        let (base, ours) = (self.trees[0].entry(path).await?, self.trees[1].entry(path).await?);
        if identity(base.as_ref()) == identity(ours.as_ref()) {
            self.trees[2].entry(path).await
        } else {
            Ok(ours)
        }
    }

    /// Returns the entries in which it differs from a merge by path, given the source's changes of the log.
    pub(super) async fn corrections(&self, in_log: &[PathChange]) -> Result<BTreeMap<String, Option<Entry>>> {
        let (mut corrections, mut paths) =
            (BTreeMap::new(), HashSet::<&String>::from_iter(self.changes.keys()));
        paths.extend(in_log.iter().map(|(path, _)| path));
        paths.retain(|path| !self.written.contains_key(*path));
        for path in paths {
            let (wanted, merged) = (self.entry(path).await?, self.by_path(path).await?);
            if identity(wanted.as_ref()) != identity(merged.as_ref()) {
                corrections.insert(path.clone(), wanted);
            }
        }
        Ok(corrections)
    }

    /// Brings in the files of an action if a merge by path would lack them. Returns whether a side has all.
    pub(super) async fn provide(&mut self, action: &FileAction) -> Result<bool> {
        for name in action.paths().into_iter().flatten() {
            let path = format!("{}{name}", self.directory);
            let (ours, theirs) = (self.trees[1].entry(&path).await?, self.trees[2].entry(&path).await?);
            match (ours, theirs) {
                (None, None) => return Ok(false),
                (Some(ours), Some(theirs)) if !is_same(&ours, &theirs) => {
                    return Err(conflict(format_args!("each side has another file at '{path}'")));
                }
                (ours, theirs) if self.trees[0].entry(&path).await?.is_some() => {
                    self.changes.insert(path, ours.or(theirs));
                }
                _ => {}
            }
        }
        Ok(true)
    }

    /// Checks that the log continues the destination's, that it can be read, and that its data files are there. Those that
    /// only a merge by path would lose are kept. `losses` are the objects that the source deleted or replaced.
    pub(super) async fn check(
        &mut self,
        ours: Option<&SideLog<'_>>,
        theirs: &SideLog<'_>,
        losses: &[PathChange],
    ) -> Result<()> {
        let (log, next) = (self.log().await?, ours.map_or(0, |ours| ours.log.last + 1));
        if log.last + 1 < next {
            return Err(conflict(format_args!("its log would lose version {}", next - 1)));
        }
        log.segment().await?;
        let versions = if ours.is_some() { log.versions(next..=log.last).await? } else { Vec::new() };
        let mut memory = FileListMemory::default();
        let mut new_files = BTreeMap::new();
        log.read_each(&versions, &mut |_, (path, _), file| {
            let version = Version::parse(file).map_err(|error| about(format_args!("'{path}'"), &error))?;
            let [added, removed] = version.files;
            memory.add(self.budget(), added.iter().map(|(file, action)| action.memory(file)).sum())?;
            removed.iter().for_each(|(file, _)| drop(new_files.remove(file)));
            new_files.extend(added);
            Ok(())
        })
        .await?;
        let losses = losses
            .iter()
            .filter(|(path, _)| !path.starts_with(&self.prefix) && !self.changes.contains_key(path));
        let losses: HashMap<_, _> =
            losses.map(|(path, [_, new])| (&path[self.directory.len()..], new)).collect();
        let has_gap = next + versions.len() as u64 != log.last + 1;
        let loss_of = |paths: &[Result<String, String>]| {
            paths.iter().flatten().find_map(|name| losses.get(name.as_str()).copied())
        };
        let mut files = new_files;
        if has_gap || !losses.is_empty() {
            log.definition().await?;
            let new_files = std::mem::take(&mut files);
            log.replay(FILES, EVERY_FILE, &mut |action| {
                let is_in_doubt = has_gap
                    || new_files.contains_key(&action.key)
                    || loss_of(&paths_of(&action.fields)).is_some();
                if action.name == "add" && is_in_doubt {
                    let file = FileAction::of(action.fields, false);
                    memory.add(self.budget(), file.memory(&action.key))?;
                    files.insert(action.key, file);
                }
                Ok(())
            })
            .await?;
        }
        let is_deleted =
            |file: &str| files.get(file).is_some_and(|action| loss_of(&action.paths()) == Some(&None));
        let mut in_source = BTreeMap::new();
        if !losses.is_empty() && files.keys().any(|file| is_deleted(file)) {
            in_source = theirs.state_of(&is_deleted, NO_FILE).await?.files;
        }
        for (file, action) in &files {
            let is_whole = match loss_of(&action.paths()) {
                Some(Some(replaced)) => action.fields()["size"] == replaced.size,
                Some(None) if in_source.contains_key(file) => false,
                _ => self.provide(action).await?,
            };
            if !is_whole {
                return Err(conflict(format_args!(
                    "its log needs '{file}', which the source lacks or has replaced"
                )));
            }
        }
        Ok(())
    }
}
