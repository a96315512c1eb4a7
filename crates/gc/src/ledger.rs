//! The stored ledger: one file for ranges and metaranges, and up to 256 shards of objects. Times are Unix
//! seconds.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::{FileStore, Part, PartsWriter, damaged};
use braid_tree::FileId;
use braid_types::{Garbage, MetarangeId, Random, RangeId, Result};
use prost::Message;

use crate::address::Address;
use crate::object_rows::{ObjectRow, ObjectRows};

/// Time for which the files of a plan are protected from deletion, in seconds.
const PLAN_LIFETIME: i64 = 24 * 3600;

/// The files that make up one version of a ledger. Empty by default.
#[derive(Clone, PartialEq, Message)]
pub struct Manifest {
    #[prost(message, optional, tag = "1")]
    pub(crate) files: Option<Shard>,
    #[prost(btree_map = "uint32, message", tag = "2")]
    pub(crate) objects: BTreeMap<u32, Shard>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct Shard {
    #[prost(message, required, tag = "1")]
    pub(crate) part: Part,
    /// The number of condemned rows, their bytes, and the earliest of their times.
    #[prost(uint64, tag = "2")]
    pub(crate) condemned: u64,
    #[prost(uint64, tag = "3")]
    bytes: u64,
    #[prost(int64, optional, tag = "4")]
    pub(crate) oldest: Option<i64>,
    /// The fingerprint of the pins, if any row has no references.
    #[prost(fixed64, optional, tag = "5")]
    pub(crate) pins: Option<u64>,
}

#[derive(Clone, PartialEq, Message)]
pub(crate) struct FileRow {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(bool, tag = "2")]
    is_metarange: bool,
    /// For a range or a page, the number of live files that list it. For the top of a tree, 1 if it is live.
    #[prost(int64, tag = "3")]
    pub(crate) references: i64,
    #[prost(uint64, tag = "4")]
    pub(crate) bytes: u64,
    #[prost(int64, optional, tag = "5")]
    pub(crate) condemned: Option<i64>,
}

#[derive(Clone, PartialEq, Message)]
struct FileRows {
    #[prost(message, repeated, tag = "1")]
    rows: Vec<FileRow>,
}

/// A file or an object that can be deleted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Condemned<T> {
    /// The file's id, or the object's whole address.
    pub id: T,
    /// Its size.
    pub bytes: u64,
}

fn is_due(condemned: Option<i64>, cutoff: i64) -> bool {
    condemned.is_some_and(|time| time <= cutoff)
}

impl Manifest {
    /// Returns whether nothing has been counted yet.
    pub fn is_new(&self) -> bool {
        self.files.is_none()
    }

    fn shards(&self) -> impl Iterator<Item = &Shard> {
        self.files.iter().chain(self.objects.values())
    }

    /// Returns the totals of condemned files and objects.
    pub fn condemned(&self) -> Garbage {
        Garbage {
            commits: 0,
            objects: self.objects.values().map(|shard| shard.condemned).sum(),
            files: self.files.as_ref().map_or(0, |shard| shard.condemned),
            bytes: self.shards().map(|shard| shard.bytes).sum(),
        }
    }

    /// Returns whether anything was condemned at or before `cutoff`.
    pub fn has_due(&self, cutoff: i64) -> bool {
        self.shards().any(|shard| is_due(shard.oldest, cutoff))
    }

    /// Returns the shards with objects that were condemned at or before `cutoff`.
    pub fn due_shards(&self, cutoff: i64) -> Vec<u32> {
        self.objects
            .iter()
            .filter(|(_, shard)| is_due(shard.oldest, cutoff))
            .map(|(number, _)| *number)
            .collect()
    }
}

/// An open ledger. Changes go to new files, and take effect once the caller has stored the manifest.
pub struct Ledger {
    /// The current files.
    pub manifest: Manifest,
    pub(crate) store: Arc<dyn FileStore>,
    stem: String,
    written: u32,
}

impl Ledger {
    /// Opens a ledger for a collection.
    pub fn open(store: Arc<dyn FileStore>, manifest: Manifest, random: &dyn Random) -> Self {
        Self { manifest, store, stem: format!("{:016x}-", u64::from_be_bytes(random.bytes())), written: 0 }
    }

    /// Marks the ledger as opened for a plan, so that collections do not delete its files.
    #[must_use]
    pub fn for_plan(self, now: i64) -> Self {
        Self { stem: format!("plan-{now}-{}", self.stem), ..self }
    }

    pub(crate) fn new_file(&mut self) -> PartsWriter {
        self.written += 1;
        PartsWriter::new(&format!("{}{}", self.stem, self.written))
    }

    async fn write(
        &mut self,
        rows: &impl Message,
        condemned: Vec<(i64, u64)>,
        pins: Option<u64>,
    ) -> Result<Shard> {
        let mut file = self.new_file();
        let part = file.add(rows);
        file.finish(&*self.store).await?;
        let (oldest, bytes) =
            (condemned.iter().map(|(time, _)| *time).min(), condemned.iter().map(|(_, bytes)| bytes).sum());
        Ok(Shard { part, condemned: condemned.len() as u64, bytes, oldest, pins })
    }

    pub(crate) async fn files(&self) -> Result<HashMap<FileId, FileRow>> {
        let Some(Shard { part, .. }) = &self.manifest.files else { return Ok(HashMap::new()) };
        let keyed = |row: FileRow| {
            let id = match row.is_metarange {
                true => MetarangeId::from_slice(&row.id).map(FileId::from),
                false => RangeId::from_slice(&row.id).map(FileId::from),
            };
            Ok((id.ok_or_else(|| damaged(&part.name, "an id is not 32 bytes long"))?, row))
        };
        part.message::<FileRows>(&*self.store).await?.rows.into_iter().map(keyed).collect()
    }

    pub(crate) async fn set_files(&mut self, files: HashMap<FileId, FileRow>) -> Result<()> {
        let condemned = files.values().filter_map(|row| Some((row.condemned?, row.bytes))).collect();
        let row = |(id, row): (FileId, FileRow)| FileRow {
            id: id.as_bytes().to_vec(),
            is_metarange: matches!(id, FileId::Metarange(_)),
            ..row
        };
        let rows = FileRows { rows: files.into_iter().map(row).collect() };
        self.manifest.files = Some(self.write(&rows, condemned, None).await?);
        Ok(())
    }

    pub(crate) async fn objects(&self, shard: u32) -> Result<ObjectRows> {
        self.manifest.objects[&shard].part.message(&*self.store).await
    }

    pub(crate) async fn set_objects(
        &mut self,
        shard: u32,
        objects: &ObjectRows,
        pins: Option<u64>,
    ) -> Result<()> {
        let condemned = objects.rows.iter().filter_map(|row| Some((row.condemned?, row.bytes))).collect();
        let pins = pins.filter(|_| objects.rows.iter().any(|row| row.references == 0));
        let written = self.write(objects, condemned, pins).await?;
        self.manifest.objects.insert(shard, written);
        Ok(())
    }

    /// Returns the files that were condemned at `cutoff` or before.
    #[boxed]
    pub async fn due_files(&self, cutoff: i64) -> Result<Vec<Condemned<FileId>>> {
        let due = self.files().await?.into_iter().filter(|(_, row)| is_due(row.condemned, cutoff));
        Ok(due.map(|(id, row)| Condemned { id, bytes: row.bytes }).collect())
    }

    /// Returns the objects of a shard that were condemned at `cutoff` or before.
    #[boxed]
    pub async fn due_objects(
        &self,
        shard: u32,
        cutoff: i64,
        places: &[String],
    ) -> Result<Vec<Condemned<String>>> {
        let due = self.objects(shard).await?.rows.into_iter().filter(|row| is_due(row.condemned, cutoff));
        let located = |row: ObjectRow| {
            let place = places.get(row.place? as usize)?;
            Some(Condemned { id: format!("{place}{}", row.address()), bytes: row.bytes })
        };
        Ok(due.filter_map(located).collect())
    }

    /// Removes the rows of deleted files.
    #[boxed]
    pub async fn forget_files(&mut self, deleted: &[FileId]) -> Result<()> {
        let mut files = self.files().await?;
        for id in deleted {
            files.remove(id);
        }
        self.set_files(files).await
    }

    /// Removes the rows of deleted objects.
    #[boxed]
    pub async fn forget_objects(&mut self, shard: u32, deleted: &[Condemned<String>]) -> Result<()> {
        let deleted: HashSet<Address> =
            deleted.iter().filter_map(|object| Some(Address::parse(&object.id)?.1)).collect();
        let mut objects = self.objects(shard).await?;
        objects.rows.retain(|row| !deleted.contains(&row.address()));
        self.set_objects(shard, &objects, self.manifest.objects[&shard].pins).await
    }

    /// Returns the files that the manifest does not list. They can be deleted once it is stored.
    #[boxed]
    pub async fn unused_files(&self, now: i64) -> Result<Vec<String>> {
        let used: HashSet<&str> = self.manifest.shards().map(|shard| &*shard.part.name).collect();
        let planned_at = |name: &str| name.strip_prefix("plan-")?.split_once('-')?.0.parse::<i64>().ok();
        self.files_where(|name| {
            !used.contains(name) && planned_at(name).is_none_or(|time| time < now - PLAN_LIFETIME)
        })
        .await
    }

    /// Returns all files that were written since the ledger was opened.
    #[boxed]
    pub async fn new_files(&self) -> Result<Vec<String>> {
        self.files_where(|name| name.starts_with(&self.stem)).await
    }

    async fn files_where(&self, matches: impl Fn(&str) -> bool) -> Result<Vec<String>> {
        let mut names = self.store.list().await?;
        // What is in folders below belongs to others.
        names.retain(|name| !name.contains('/') && matches(name));
        Ok(names)
    }
}
