//! Whether a table has the files that its log needs, and whether checkpoints and compacted logs say what the versions say.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Bound::{Excluded, Included};

use braid_boxed::boxed;
use braid_resources::memory_budget::Budget;
use braid_types::{Entry, Result};
use bytes::Bytes;

use super::Checkpoints;
use super::file_action::{FileAction, paths_of};
use super::log::{Log, Object, Tree, checkpoint_of, version_of};
use super::removals::LogFile;
use super::replay::{EVERY_FILE, FILES};
use super::state::{Definition, State};
use super::version::for_each_action;
use crate::error::{about, invalid, too_large};
use crate::fingerprints::Fingerprints;
use crate::memory::FileListMemory;

/// Number of objects that are listed at once.
const PAGE: usize = 1000;

/// What a path takes in a set, beside its text.
const PATH_BYTES: usize = 48;

/// Maximum number of checkpoints of one version.
const CHECKPOINTS: usize = 4;

/// Maximum size of the compacted logs in one change, together with their versions.
const COMPACTED_BYTES: u64 = 256 << 20;

/// A tree with some objects put into it, and others, which have no entry, taken out.
struct Edited<'a> {
    tree: &'a dyn Tree,
    edits: BTreeMap<String, Option<Entry>>,
}

#[boxed]
impl Tree for Edited<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        match self.edits.get(path) {
            Some(entry) => Ok(entry.clone()),
            None => self.tree.entry(path).await,
        }
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<Object>> {
        let edits = self.edits.range::<str, _>((Included(from), Excluded(until)));
        let hidden = edits.clone().filter(|(_, entry)| entry.is_none()).count();
        let mut objects = BTreeMap::from_iter(self.tree.list(from, until, limit + hidden).await?);
        for (path, entry) in edits {
            match entry {
                Some(entry) => objects.insert(path.clone(), entry.clone()),
                None => objects.remove(path),
            };
        }
        Ok(objects.into_iter().take(limit).collect())
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        self.tree.read(path, entry).await
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        self.tree.checkpoints()
    }

    fn budget(&self) -> &'static Budget {
        self.tree.budget()
    }
}

/// What some files of a log do together.
struct Effect {
    /// Whether each data file that they name ends up in the table.
    files: Fingerprints<bool>,
    definition: Definition,
}

fn have_same_columns(left: &Definition, right: &Definition) -> bool {
    !left.loses_column_of(right) && !right.loses_column_of(left)
}

#[boxed]
impl Log<'_> {
    /// Returns the paths of the data files and deletion vectors that the current version needs and the tree lacks.
    pub async fn absent_files(&self) -> Result<Vec<String>> {
        self.definition().await?;
        let mut needed = BTreeSet::new();
        let mut memory = FileListMemory::default();
        self.replay(FILES, EVERY_FILE, &mut |action| {
            for name in paths_of(&action.fields).into_iter().flatten().filter(|_| action.name == "add") {
                let path = format!("{}{name}", self.directory());
                memory.add(self.tree.budget(), path.len() + PATH_BYTES)?;
                needed.insert(path);
            }
            Ok(())
        })
        .await?;
        let mut absent = Vec::new();
        while let Some((first, last)) = needed.first().zip(needed.last()) {
            let page = self.tree.list(first, &format!("{last}\0"), PAGE).await?;
            for (path, _) in &page {
                needed.remove(path);
            }
            let later = page.get(PAGE - 1).map(|(end, _)| needed.split_off(end)).unwrap_or_default();
            absent.extend(std::mem::replace(&mut needed, later));
        }
        Ok(absent)
    }

    /// Checks that readers find the data files and columns that follow from the log `earlier` and the versions among `written`.
    /// Readers begin at the newest checkpoint, or at any of them if a version has several.
    pub async fn check_checkpoints(
        &self,
        earlier: &Log<'_>,
        written: &BTreeMap<String, Entry>,
    ) -> Result<()> {
        let versions = written.iter().filter(|(path, _)| version_of(self.name(path)).is_some());
        let edits = versions.map(|(path, entry)| (path.clone(), Some(entry.clone()))).collect();
        let (expected, expected_files) = earlier.state_with(edits, self.last.max(earlier.last)).await?;
        let checkpoints = self.newest_checkpoints().await?;
        for parts in &checkpoints {
            let others = checkpoints.iter().filter(|other| *other != parts).flatten();
            let (found, found_files) =
                self.state_with(others.map(|path| (path.clone(), None)).collect(), self.last).await?;
            if found_files != expected_files || !have_same_columns(&found.definition, &expected.definition) {
                let name = parts.first().unwrap_or(&self.prefix);
                return Err(invalid(format_args!("'{name}' disagrees with the versions of the log")));
            }
        }
        Ok(())
    }

    /// Checks that each compacted log among `written` does what the versions that it stands for do.
    pub async fn check_compacted_logs(&self, written: &BTreeMap<String, Entry>) -> Result<()> {
        let mut bytes = 0_u64;
        for (path, entry) in written {
            let Some(range) = LogFile::at(path).and_then(LogFile::compacted_versions) else { continue };
            let versions = self.versions(range.clone()).await?;
            let sizes = versions.iter().map(|(_, (_, version))| version.size);
            bytes = sizes.chain([entry.size]).fold(bytes, u64::saturating_add);
            if bytes > COMPACTED_BYTES {
                return Err(too_large(format_args!(
                    "its new compacted logs cover more than {COMPACTED_BYTES} bytes"
                )));
            }
            let found = self.effect_of(&[(*range.end(), (path.clone(), entry.clone()))]).await?;
            let expected = self.effect_of(&versions).await?;
            if found.files != expected.files || !have_same_columns(&found.definition, &expected.definition) {
                return Err(invalid(format_args!("'{path}' disagrees with the versions of the log")));
            }
        }
        Ok(())
    }

    async fn state_with(
        &self,
        edits: BTreeMap<String, Option<Entry>>,
        last: u64,
    ) -> Result<(State, Fingerprints<()>)> {
        let tree = Edited { tree: self.tree, edits };
        Log { tree: &tree, prefix: self.prefix.clone(), first: self.first, last }
            .describe_files(&|_| Some(()))
            .await
    }

    /// Returns the paths of the parts of each checkpoint of the newest version that has one. A log without any has an empty one.
    async fn newest_checkpoints(&self) -> Result<Vec<Vec<String>>> {
        let Some((version, _)) = self.segment().await?.checkpoint else { return Ok(vec![Vec::new()]) };
        let mut checkpoints = BTreeMap::<_, Vec<_>>::new();
        for (path, _) in self.files(version..=version).await? {
            if let Some((_, parts)) = checkpoint_of(self.name(&path)) {
                checkpoints.entry((parts, (parts == 1).then(|| path.clone()))).or_default().push(path);
            }
        }
        if checkpoints.len() > CHECKPOINTS {
            return Err(invalid(format_args!("version {version} has more than {CHECKPOINTS} checkpoints")));
        }
        Ok(checkpoints.into_values().collect())
    }

    async fn effect_of(&self, versions: &[(u64, Object)]) -> Result<Effect> {
        let mut effect =
            Effect { files: Fingerprints::new(self.tree.budget()), definition: Definition::default() };
        self.read_each(versions, &mut |_, _, file| {
            let read = for_each_action(file, &mut |name, action| {
                match name {
                    "add" | "remove" => {
                        _ = effect.files.insert(&FileAction::id_of(&action)?, name == "add")?;
                    }
                    "metaData" => effect.definition.metadata = action,
                    _ => {}
                }
                Ok(())
            });
            read.map_err(|error| about("its log", &error))
        })
        .await?;
        Ok(effect)
    }
}
