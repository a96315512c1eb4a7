//! The branches and tags that have some versions now.

use std::collections::{BTreeSet, HashMap};
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use braid_boxed::boxed;
use braid_catalog::RepositoryRecord;
use braid_catalog::extend::{
    BranchRecord, Context, Layer, Reads, View, load_all_branches, load_branch, load_live_tree, record,
    scan_all, staged,
};
use braid_kv::ScanOptions;
use braid_packs::DataVersion;
use braid_tree::{TreeId, prefix_end};
use braid_types::{Code, RefKind, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use crate::sharing::without_content;
use crate::sources::SourceReader;

/// Number of paths that are looked up concurrently.
const LOOKUPS_AT_ONCE: usize = 64;

/// A branch or a tag that has some of the objects of an erasure.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct HoldingRef {
    /// Its name.
    pub name: String,
    /// Whether it is a branch or a tag.
    pub kind: RefKind,
    /// The indexes of those objects, in order. Refs with the same objects share them.
    pub objects: Arc<[usize]>,
}

/// What a branch or a tag has at a path.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct RefEntry {
    /// The name of the ref.
    pub name: String,
    /// Whether it is a branch or a tag.
    pub kind: RefKind,
    /// The path, and its data.
    pub version: DataVersion,
}

#[boxed]
impl SourceReader<'_> {
    /// Returns the same data under the names that uncommitted moves of directories have given to it.
    pub(super) async fn moved_versions(&self, versions: &BTreeSet<DataVersion>) -> Result<Vec<DataVersion>> {
        if versions.is_empty() {
            return Ok(Vec::new());
        }
        let snapshot = self.context.snapshot().await?;
        let mut found = Vec::new();
        for (_, branch) in load_all_branches(&snapshot, &self.repository.id).await? {
            if branch.moves() == 0 {
                continue;
            }
            let mut candidates = Vec::new();
            for version in versions {
                let paths = new_names(&branch, &version.path).into_iter();
                candidates.extend(paths.map(|path| DataVersion { path, ..version.clone() }));
            }
            let view = View::staged(&branch, Arc::clone(&self.ranges));
            for index in self.held(&snapshot, &view, &candidates).await? {
                found.push(candidates[index].clone());
            }
        }
        Ok(found)
    }

    /// Returns the refs that have any of these sorted versions. Each ref is read in a snapshot of its own, since all may take long.
    pub(super) async fn holding_refs(&self, versions: &[DataVersion]) -> Result<Vec<HoldingRef>> {
        let mut by_tree: HashMap<TreeId, Arc<[usize]>> = HashMap::new();
        let mut refs: Vec<HoldingRef> = Vec::new();
        for (name, kind) in self.ref_names().await? {
            let snapshot = self.context.snapshot().await?;
            let Some(view) = self.view(&snapshot, &name, kind).await? else { continue };
            let tree = view.stack.is_plain_tree().then_some(view.stack.base);
            let objects = match tree.and_then(|tree| by_tree.get(&tree)) {
                Some(objects) => Arc::clone(objects),
                None => {
                    let held = self.held(&snapshot, &view, versions).await?;
                    let same = refs.last().filter(|last| *last.objects == *held);
                    same.map_or_else(|| held.into(), |last| Arc::clone(&last.objects))
                }
            };
            by_tree.extend(tree.map(|tree| (tree, Arc::clone(&objects))));
            if !objects.is_empty() {
                refs.push(HoldingRef { name, kind, objects });
            }
        }
        Ok(refs)
    }

    async fn ref_names(&self) -> Result<Vec<(String, RefKind)>> {
        let id = &self.repository.id;
        let snapshot = self.context.snapshot().await?;
        let branch =
            |key: &Bytes, _: &Bytes| Ok((record::branch::parse_key(id, key)?.to_string(), RefKind::Branch));
        let tag = |key: &Bytes, _: &Bytes| Ok((record::tag::parse_key(id, key)?.to_string(), RefKind::Tag));
        let mut names = scan_all(&snapshot, record::branch::range(id, ""), branch).await?;
        names.extend(scan_all(&snapshot, record::tag::range(id, ""), tag).await?);
        Ok(names)
    }

    /// Returns `None` if the ref was deleted, or has no tree any more.
    async fn view(&self, reads: &dyn Reads, name: &str, kind: RefKind) -> Result<Option<View>> {
        let id = &self.repository.id;
        let ranges = Arc::clone(&self.ranges);
        if kind == RefKind::Tag {
            let Some(row) = reads.get(&record::tag::key_of(id, name)).await? else { return Ok(None) };
            return match load_live_tree(self.context, reads, self.repository, &record::tag::decode(&row)?)
                .await
            {
                Err(expired) if expired.code() == Code::DataNotFound => Ok(None),
                tree => Ok(Some(View::committed(tree?, ranges))),
            };
        }
        let Some(row) = reads.get(&record::branch::key_of(id, name)).await? else { return Ok(None) };
        let branch = BranchRecord::decode(&row)?;
        let is_clean = branch.sealed.is_empty()
            && reads.scan(&staged::range(&branch.open.token), ScanOptions::first(1)).await?.is_empty();
        Ok(Some(if is_clean { View::committed(branch.base, ranges) } else { View::staged(&branch, ranges) }))
    }

    /// Returns the indexes of the versions that a view has. Adjacent versions of one path take one lookup.
    async fn held(&self, reads: &dyn Reads, view: &View, versions: &[DataVersion]) -> Result<Vec<usize>> {
        let paths: Vec<&[DataVersion]> = versions.chunk_by(|one, next| one.path == next.path).collect();
        let mut indexes = Vec::new();
        let mut first = 0;
        for group in paths.chunks(LOOKUPS_AT_ONCE) {
            let lookups: Vec<_> = group.iter().map(|path| view.get(reads, path[0].path.as_bytes())).collect();
            for (path, record) in group.iter().zip(try_join_all(lookups).await?) {
                if let Some(record) = record {
                    let current = without_content(self.version(&record)?);
                    indexes.extend(
                        path.iter().position(|version| *version == current).map(|index| first + index),
                    );
                }
                first += path.len();
            }
            tokio::task::yield_now().await;
        }
        Ok(indexes)
    }
}

/// Returns the other names that an entry may have on a branch, whichever of its layers has it under `path`.
fn new_names(branch: &BranchRecord, path: &str) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for sealed in &branch.sealed {
        names.insert(path.to_owned());
        names = names.into_iter().map(|name| moved(&sealed.layer, name.as_bytes()).unwrap_or(name)).collect();
    }
    names.remove(path);
    names
}

fn moved(layer: &Layer, path: &[u8]) -> Option<String> {
    let parts = match layer {
        Layer::Moved { from, to } => [to.as_bytes(), path.strip_prefix(from.as_bytes())?],
        Layer::Moves(moves) => moves.iter().find_map(|(to, from)| Some([to, path.strip_prefix(from?)?]))?,
        _ => return None,
    };
    String::from_utf8(parts.concat()).ok()
}

/// Returns what each branch and tag has at these paths, one ref after the other.
#[boxed]
pub(crate) async fn read_entries_of_refs(
    context: &Context,
    repository: &RepositoryRecord,
    paths: &[&str],
) -> Result<Vec<RefEntry>> {
    let (ranges, progress) = (context.ranges(repository).await?, &AtomicU64::new(0));
    let (reader, mut entries) = (SourceReader { context, repository, ranges, progress }, Vec::new());
    for (name, kind) in reader.ref_names().await? {
        let snapshot = context.snapshot().await?;
        let Some(view) = reader.view(&snapshot, &name, kind).await? else { continue };
        for path in paths {
            if let Some(record) = view.get(&snapshot, path.as_bytes()).await? {
                entries.push(RefEntry { name: name.clone(), kind, version: reader.version(&record)? });
            }
        }
    }
    Ok(entries)
}

/// Returns whether the default branch has data, and all of it is under these prefixes.
#[boxed]
pub(crate) async fn is_all_under(
    context: &Context,
    repository: &RepositoryRecord,
    prefixes: &[String],
) -> Result<bool> {
    let snapshot = context.snapshot().await?;
    let branch = load_branch(&snapshot, repository, &repository.default_branch).await?;
    let mut cursor = View::staged(&branch, context.ranges(repository).await?).cursor(&snapshot);
    let mut has_any = false;
    cursor.seek(&[]).await?;
    while let Some(record) = cursor.next().await? {
        match prefixes.iter().find(|prefix| record.key.starts_with(prefix.as_bytes())) {
            None if record.entry_view()?.size == 0 => {}
            None => return Ok(false),
            Some(prefix) => {
                has_any = true;
                let Some(end) = prefix_end(prefix.as_bytes()) else { break };
                cursor.seek(&end).await?;
            }
        }
    }
    Ok(has_any)
}
