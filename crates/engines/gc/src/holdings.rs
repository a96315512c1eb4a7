//! What each ref holds beyond the default branch: its objects whose data is an upload of the repository that the default branch lacks.
//!
//! Refs share most of their files, so each file is read once, into a graph of *nodes*. A node for a range, or for a branch's staged entries,
//! gets the sum of its objects, and a ref the sum of the nodes that it reaches. Objects are matched shard by shard, as in the ledger.

use std::collections::{HashMap, HashSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{EntryView, FileId};
use braid_types::{MetarangeId, RangeId, Result};
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message;

use crate::address::Address;
use crate::erased::ErasedUploads;
use crate::ledger::Ledger;
use crate::sharded_rows::{DigestRow, ShardedRows};
use crate::tree_reader::{Progress, READ_AHEAD, TreeReader};

/// An amount of data.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Holding {
    /// The number of objects.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
}

/// A ref that was added to [`Holdings`].
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Holder(u32);

#[derive(Default)]
struct Node {
    children: Vec<u32>,
    own: Holding,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Message)]
struct HeldObject {
    #[prost(fixed64, tag = "1")]
    digest: u64,
    #[prost(uint64, tag = "2")]
    bytes: u64,
    #[prost(uint32, tag = "3")]
    node: u32,
}

impl DigestRow for HeldObject {
    fn digest(&self) -> u64 {
        self.digest
    }
}

/// The uploads that count: those in the repository's places that are not erased.
#[derive(Clone)]
struct CountedUploads {
    places: Arc<[String]>,
    erased: ErasedUploads,
}

/// A count in progress. The default branch comes first, then the other refs.
pub struct Holdings<'a> {
    reader: &'a TreeReader,
    progress: &'a dyn Progress,
    uploads: CountedUploads,
    nodes: Vec<Node>,
    /// The node of each file. All files of the default branch have that of [`Self::DEFAULT_BRANCH`].
    files: HashMap<FileId, u32>,
    unread_ranges: Vec<(RangeId, u32)>,
    objects: ShardedRows<'a, HeldObject>,
}

impl<'a> Holdings<'a> {
    /// The holder of the default branch.
    pub const DEFAULT_BRANCH: Holder = Holder(0);

    /// Begins a count of the uploads in `places` that are not erased. What exceeds the ledger's buffer is spilled to new files of it.
    pub fn new(
        ledger: &'a Ledger,
        reader: &'a TreeReader,
        progress: &'a dyn Progress,
        places: Arc<[String]>,
        erased: ErasedUploads,
    ) -> Self {
        let (files, unread_ranges) = Default::default();
        let (uploads, nodes) = (CountedUploads { places, erased }, vec![Node::default()]);
        Self { reader, progress, uploads, nodes, files, unread_ranges, objects: ShardedRows::new(ledger) }
    }

    /// Adds a ref other than the default branch.
    pub fn add_ref(&mut self) -> Holder {
        Holder(self.add_node())
    }

    fn add_node(&mut self) -> u32 {
        self.nodes.push(Node::default());
        (self.nodes.len() - 1) as u32
    }

    /// Adds a tree of a ref.
    #[boxed]
    pub async fn add_tree(&mut self, holder: Holder, tree: MetarangeId) -> Result<()> {
        let reader = self.reader;
        let mut level = Vec::from_iter(self.link(holder.0, tree.into()));
        while !level.is_empty() {
            let read = |(id, node)| async move { reader.metarange(id).await.map(|read| (node, read)) };
            let mut reads = stream::iter(std::mem::take(&mut level)).map(read).buffered(READ_AHEAD);
            while let Some((node, read)) = reads.try_next().await? {
                if let Some((metarange, _)) = read {
                    level.extend(metarange.files().filter_map(|(file, _)| self.link(node, file)));
                }
                self.progress.step(1).await?;
            }
        }
        Ok(())
    }

    /// Makes a file the child of a node. Returns it with its own node if it is a metarange that has yet to be read.
    fn link(&mut self, parent: u32, file: FileId) -> Option<(MetarangeId, u32)> {
        let known = self.files.get(&file).copied();
        let default = Self::DEFAULT_BRANCH.0;
        let node = known.unwrap_or_else(|| if parent == default { default } else { self.add_node() });
        if node != default {
            self.nodes[parent as usize].children.push(node);
        }
        if known.is_some() {
            return None;
        }
        self.files.insert(file, node);
        match file {
            FileId::Metarange(id) => return Some((id, node)),
            FileId::Range(id) => self.unread_ranges.push((id, node)),
        }
        None
    }

    /// Adds a staged entry of a branch.
    pub async fn add_staged(&mut self, holder: Holder, address: &str, bytes: u64) -> Result<()> {
        self.objects.add(Vec::from_iter(held(&self.uploads, address, bytes, holder.0))).await
    }

    /// Returns what each of these refs holds.
    #[boxed]
    pub async fn finish(mut self, holders: &[Holder]) -> Result<Vec<Holding>> {
        let (of_default, of_others): (Vec<_>, Vec<_>) = std::mem::take(&mut self.unread_ranges)
            .into_iter()
            .partition(|(_, node)| *node == Self::DEFAULT_BRANCH.0);
        self.read_ranges(of_others, None).await?;
        let wanted = self.buffered_candidates();
        if wanted.as_ref().is_none_or(|wanted| !wanted.is_empty()) {
            self.read_ranges(of_default, wanted.as_ref()).await?;
        }
        for shard in 0..=u8::MAX {
            self.count_shard(shard).await?;
        }
        let mut visitors = vec![None; self.nodes.len()];
        Ok(holders.iter().map(|holder| self.sum(*holder, &mut visitors)).collect())
    }

    /// Returns the digests of the objects that other refs have, if all of them are in memory.
    fn buffered_candidates(&self) -> Option<HashSet<u64>> {
        let objects = self.objects.list_if_in_memory()?;
        let candidates = objects.filter(|object| object.node != Self::DEFAULT_BRANCH.0);
        Some(candidates.map(|object| object.digest).collect())
    }

    async fn read_ranges(
        &mut self,
        ranges: Vec<(RangeId, u32)>,
        wanted: Option<&HashSet<u64>>,
    ) -> Result<()> {
        let reader = self.reader;
        let uploads = self.uploads.clone();
        let read = move |(id, node): (RangeId, u32)| {
            let uploads = uploads.clone();
            reader.entries(id, move |_: &[u8], entry: &EntryView<'_>| {
                held(&uploads, entry.address, entry.size, node)
            })
        };
        let mut reads = stream::iter(ranges).map(read).buffered(READ_AHEAD);
        while let Some(read) = reads.try_next().await? {
            let (mut objects, _) = read.unwrap_or_default();
            objects.retain(|object| wanted.is_none_or(|wanted| wanted.contains(&object.digest)));
            self.objects.add(objects).await?;
            self.progress.step(1).await?;
        }
        Ok(())
    }

    /// Adds the objects of a shard that the default branch lacks to their nodes.
    async fn count_shard(&mut self, shard: u8) -> Result<()> {
        let mut objects = self.objects.take_shard(shard).await?;
        objects.sort_unstable_by_key(|object| (object.digest, object.node));
        objects.dedup_by_key(|object| (object.digest, object.node));
        let uploads = objects.chunk_by(|left, right| left.digest == right.digest);
        for object in uploads.filter(|uses| uses[0].node != Self::DEFAULT_BRANCH.0).flatten() {
            let own = &mut self.nodes[object.node as usize].own;
            own.objects += 1;
            own.bytes += object.bytes;
        }
        Ok(())
    }

    /// Sums the nodes that a ref reaches. `visitors` has the last ref that has reached each node.
    fn sum(&self, holder: Holder, visitors: &mut [Option<Holder>]) -> Holding {
        let mut sum = Holding::default();
        let mut waiting = vec![holder.0];
        while let Some(index) = waiting.pop() {
            if visitors[index as usize].replace(holder) != Some(holder) {
                let node = &self.nodes[index as usize];
                sum.objects += node.own.objects;
                sum.bytes += node.own.bytes;
                waiting.extend(&node.children);
            }
        }
        sum
    }
}

/// Returns the row of an object, if its data is an upload that counts.
fn held(uploads: &CountedUploads, address: &str, bytes: u64, node: u32) -> Option<HeldObject> {
    let (place, address) = Address::parse(address)?;
    let is_own = place.is_empty() || uploads.places.iter().any(|own| own == place);
    (is_own && !uploads.erased.contains(address)).then(|| HeldObject {
        digest: address.digest(),
        bytes,
        node,
    })
}
