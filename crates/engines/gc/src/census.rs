//! A census of a repository's space, which puts each stored object into one part.
//!
//! Trees, staged entries and the caller *attribute* objects to parts, and a listing says which objects exist and how large they are. An
//! object belongs to the first of its parts, so the parts add up to the listing. What is garbage is the mark's decision, not made here.

use std::collections::{BTreeMap, HashSet};
use std::mem::take;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tree::{EntryView, FileId};
use braid_types::{Code, Error, MetarangeId, RangeId, Result, inline};
use futures::{StreamExt, TryStreamExt, stream};
use prost::Message;
use xxhash_rust::xxh3::xxh3_64;

use crate::address::Address;
use crate::holdings::Holding;
use crate::ledger::Ledger;
use crate::sharded_rows::{DigestRow, ShardedRows};
use crate::tree_reader::{Progress, READ_AHEAD, TreeReader};

/// What an object takes space for, in the order of precedence.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SpacePart {
    /// Data in the head of a branch.
    Current,
    /// Data in a tagged commit.
    Tagged,
    /// Data of an uncommitted change.
    Uncommitted,
    /// Data in a retained commit.
    History,
    /// Garbage that a client may still add to a branch.
    Recent,
    /// All other garbage.
    Garbage,
    /// Data that another repository or the latest dump uses.
    Lent,
    /// Trees, indexes and the like.
    OwnFiles,
    /// Data that collections leave alone for another reason.
    Other,
    /// Data that Braid has not written. Like the parts after it, it is not in the listing.
    Imported,
    /// The uploads of other repositories.
    Borrowed,
    /// Data that is in its entry.
    Inline,
}

const PARTS: usize = SpacePart::Inline as usize + 1;

/// A part to which an object may belong.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Attribution {
    part: SpacePart,
    recent_until: Option<i64>,
}

impl Attribution {
    /// For garbage that a client can add to a branch until `grace_end`. Times are Unix seconds.
    pub fn for_garbage(grace_end: i64, now: i64) -> Self {
        if grace_end > now {
            Self { part: SpacePart::Recent, recent_until: Some(grace_end) }
        } else {
            SpacePart::Garbage.into()
        }
    }
}

impl From<SpacePart> for Attribution {
    fn from(part: SpacePart) -> Self {
        Self { part, recent_until: None }
    }
}

/// The result of a census.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SpaceCounts {
    parts: [Holding; PARTS],
    /// All objects of the listing.
    pub listed: Holding,
    /// The time at which the last object stops being [recent](SpacePart::Recent), in Unix seconds.
    pub recent_until: Option<i64>,
}

impl SpaceCounts {
    /// Returns the objects of a part.
    pub fn get(&self, part: SpacePart) -> Holding {
        self.parts[part as usize]
    }

    /// Counts one object, given all its rows in order.
    fn add_object(&mut self, rows: &[Sighting]) {
        let part = rows[0].part;
        let mut listed = rows.iter().filter(|row| row.position > 0).peekable();
        if listed.peek().is_none() {
            if let Some((part, bytes)) = rows.iter().find_map(|row| Some((row.unlisted_part?, row.bytes))) {
                add_to(&mut self.parts[part as usize], bytes);
            }
            return;
        }
        listed.for_each(|row| add_to(&mut self.parts[part as usize], row.bytes));
        if part == SpacePart::Recent as u32 {
            self.recent_until = self.recent_until.max(rows[0].recent_until);
        }
    }
}

fn add_to(sum: &mut Holding, bytes: u64) {
    sum.objects += 1;
    sum.bytes += bytes;
}

/// What one source says of an object. The rows of an object sort by their parts.
#[derive(Clone, PartialEq, Eq, PartialOrd, Ord, Message)]
struct Sighting {
    #[prost(fixed64, tag = "1")]
    digest: u64,
    #[prost(uint32, tag = "2")]
    part: u32,
    /// Its part if the listing does not have it. An own object has none, because then it is erased or lost.
    #[prost(uint32, optional, tag = "3")]
    unlisted_part: Option<u32>,
    /// Its number in the listing, from 1; 0 for other sources.
    #[prost(uint64, tag = "4")]
    position: u64,
    /// Set only with one of the two fields above.
    #[prost(uint64, tag = "5")]
    bytes: u64,
    #[prost(int64, optional, tag = "6")]
    recent_until: Option<i64>,
}

impl DigestRow for Sighting {
    fn digest(&self) -> u64 {
        self.digest
    }
}

impl Sighting {
    /// As in the ledger, an upload is the same however its place is spelled.
    fn new(key: &str, Attribution { part, recent_until }: Attribution) -> Self {
        let digest =
            Address::parse(key).map_or_else(|| xxh3_64(key.as_bytes()), |(_, upload)| upload.digest());
        Self { digest, part: part as u32, recent_until, ..Self::default() }
    }
}

/// What an entry names.
enum EntryTarget {
    Data(Sighting),
    /// The key of a table's metadata file.
    Table(String),
}

#[derive(Clone)]
struct EntryReader {
    places: Arc<[String]>,
    find_table_key: fn(&str) -> Option<&str>,
}

impl EntryReader {
    fn read(&self, address: &str, bytes: u64, part: SpacePart) -> EntryTarget {
        let row = Sighting::new(address, part.into());
        let unlisted = match Address::parse(address) {
            _ if address.starts_with(inline::PREFIX) => SpacePart::Inline,
            Some((place, _)) if place.is_empty() || self.places.iter().any(|own| own == place) => {
                return EntryTarget::Data(row);
            }
            Some(_) => SpacePart::Borrowed,
            None => match (self.find_table_key)(address) {
                Some(key) => return EntryTarget::Table(key.to_owned()),
                None => SpacePart::Imported,
            },
        };
        EntryTarget::Data(Sighting { unlisted_part: Some(unlisted as u32), bytes, ..row })
    }
}

/// A census in progress.
pub struct Census<'a> {
    reader: &'a TreeReader,
    progress: &'a dyn Progress,
    entries: EntryReader,
    seen: HashSet<FileId>,
    rows: ShardedRows<'a, Sighting>,
    tables: BTreeMap<SpacePart, HashSet<String>>,
    listed: Holding,
}

impl<'a> Census<'a> {
    /// Begins a census of the repository whose uploads are in `places`. `find_table_key` returns the key in an address that names a table.
    /// What exceeds the ledger's buffer is spilled to new files of it.
    pub fn new(
        ledger: &'a Ledger,
        reader: &'a TreeReader,
        progress: &'a dyn Progress,
        places: Arc<[String]>,
        find_table_key: fn(&str) -> Option<&str>,
    ) -> Self {
        Self {
            reader,
            progress,
            entries: EntryReader { places, find_table_key },
            seen: HashSet::new(),
            rows: ShardedRows::new(ledger),
            tables: BTreeMap::new(),
            listed: Holding::default(),
        }
    }

    /// Attributes the data of trees to a part. Each file is read once, so the parts of trees must come in their order.
    ///
    /// # Errors
    /// [`Code::Corrupt`] if a file is missing, whose data would be taken for garbage.
    #[boxed]
    pub async fn add_trees(&mut self, trees: Vec<MetarangeId>, part: SpacePart) -> Result<()> {
        let (reader, entries) = (self.reader, self.entries.clone());
        let (ranges, missing) = reader.unseen_ranges(trees, &mut self.seen, self.progress).await?;
        if let Some(file) = missing {
            return Err(build_missing_error(file));
        }
        let read = move |id: RangeId| {
            let entries = entries.clone();
            let pick =
                move |_: &[u8], entry: &EntryView<'_>| Some(entries.read(entry.address, entry.size, part));
            async move { reader.entries(id, pick).await?.ok_or_else(|| build_missing_error(id.into())) }
        };
        let mut reads = stream::iter(ranges).map(read).buffered(READ_AHEAD);
        while let Some((targets, _)) = reads.try_next().await? {
            self.add_targets(targets, part).await?;
            self.progress.step(1).await?;
        }
        Ok(())
    }

    /// Attributes the data of staged entries, given their addresses and sizes.
    #[boxed]
    pub async fn add_staged(&mut self, entries: Vec<(String, u64)>) -> Result<()> {
        let part = SpacePart::Uncommitted;
        let targets =
            entries.iter().map(|(address, bytes)| self.entries.read(address, *bytes, part)).collect();
        self.add_targets(targets, part).await
    }

    async fn add_targets(&mut self, targets: Vec<EntryTarget>, part: SpacePart) -> Result<()> {
        let mut rows = Vec::new();
        for target in targets {
            match target {
                EntryTarget::Data(row) => rows.push(row),
                EntryTarget::Table(key) => self.tables.entry(part).or_default().extend([key]),
            }
        }
        self.rows.add(rows).await
    }

    /// Returns the keys of the tables that entries have named. The caller attributes their files.
    pub fn take_tables(&mut self) -> BTreeMap<SpacePart, HashSet<String>> {
        take(&mut self.tables)
    }

    /// Attributes the object with this key or address, if it exists.
    pub async fn attribute(&mut self, key: &str, attribution: Attribution) -> Result<()> {
        self.rows.add(vec![Sighting::new(key, attribution)]).await
    }

    /// Adds an object of the listing, with the part that it has unless another source gives it an earlier one.
    pub async fn add_listed(&mut self, key: &str, bytes: u64, attribution: Attribution) -> Result<()> {
        add_to(&mut self.listed, bytes);
        let row = Sighting { position: self.listed.objects, bytes, ..Sighting::new(key, attribution) };
        self.rows.add(vec![row]).await
    }

    /// Returns the size of each part.
    #[boxed]
    pub async fn finish(mut self) -> Result<SpaceCounts> {
        let mut counts = SpaceCounts { listed: self.listed, ..SpaceCounts::default() };
        for shard in 0..=u8::MAX {
            let rows = self.rows.take_shard(shard).await?;
            rows.chunk_by(|left, right| left.digest == right.digest).for_each(|rows| counts.add_object(rows));
        }
        Ok(counts)
    }
}

fn build_missing_error(file: FileId) -> Error {
    let message =
        format!("{file} of a retained commit is missing: check the repository with `braid fsck --history`");
    Error::new(Code::Corrupt, file.to_hex(), message)
}
