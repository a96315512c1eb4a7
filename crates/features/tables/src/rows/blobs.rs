//! The files that a decoder may ask for, and reading them.

use std::collections::{HashMap, VecDeque};
use std::ops::Range;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::Object;
use braid_objects::Stores;
use braid_preview::{Blob, DataFile, Delete, Format, RowSet};
use braid_service::extend::Namespaces;
use braid_service::{ObjectData, Service};
use braid_types::erasure::DataRef;
use braid_types::integrity::StorageHistory;
use braid_types::{RepositoryName, Result};
use bytes::Bytes;
use futures::future::try_join_all;

use super::side::{Deletion, Input, RowFile, Side};
use crate::files::{TableFiles, get_table_files};

/// The memory that describing one file takes.
pub(super) const FILE_MEMORY: u64 = 1 << 10;
/// Maximum size of one read of a decoder.
const READ_BYTES: u64 = 8 << 20;
/// Files up to this size are read whole, [`AT_ONCE`] together, and the last [`KEPT`] of them stay in memory.
const SMALL_BYTES: u64 = 256 << 10;
const AT_ONCE: usize = 16;
const KEPT: usize = 3 * AT_ONCE;

/// Reads the data of one repository through the checked reader.
#[derive(Clone)]
pub(super) struct Reader {
    pub(super) stores: Arc<dyn Stores>,
    pub(super) namespaces: Arc<Namespaces>,
    pub(super) tables: Arc<TableFiles>,
    pub(super) namespace: Arc<str>,
    pub(super) history: StorageHistory,
}

/// The files of one job, by their ids. None has an obstacle.
pub(super) struct Blobs {
    reader: Reader,
    pub(super) inputs: Vec<Input>,
    /// By content, because one delete file can apply to many data files.
    delete_ids: HashMap<String, Blob>,
    small: VecDeque<(usize, Bytes)>,
    /// The files that are stored nowhere.
    held: HashMap<usize, Bytes>,
}

impl Reader {
    pub(super) async fn open(
        service: &Service,
        repository: &RepositoryName,
        namespace: Arc<str>,
    ) -> Result<Self> {
        let history = service.storage_history(repository).await?;
        Ok(Self {
            stores: Arc::clone(&service.stores),
            namespaces: Arc::clone(&service.namespaces),
            tables: Arc::clone(get_table_files(service)),
            namespace,
            history,
        })
    }

    pub(super) fn open_data(&self, object: Object) -> ObjectData {
        let (stores, namespace) = (Arc::clone(&self.stores), Arc::clone(&self.namespace));
        let object = braid_service::extend::object(object, &self.namespaces.erased());
        ObjectData::new(stores, namespace, self.history, object, Bytes::new())
    }

    #[boxed]
    async fn read(&self, input: &Input, range: Range<u64>) -> Result<Bytes> {
        let Some(object) = input.object.as_deref() else {
            return self.tables.fetch_range(&self.namespace, (&input.name, input.size), range).await;
        };
        let data = self.open_data(object.clone());
        data.bytes(range).await.map_err(|error| error.about(&input.name))
    }

    pub(super) async fn is_parquet(&self, input: &Input) -> Result<bool> {
        Ok(self.read(input, 0..input.size.min(4)).await? == "PAR1")
    }

    /// Gives an obstacle to the doubtful files that are not Parquet.
    pub(super) async fn settle_doubts(&self, files: &mut [RowFile]) -> Result<()> {
        let mut doubtful: Vec<_> = files.iter_mut().filter(|file| file.is_doubtful).collect();
        for group in doubtful.chunks_mut(AT_ONCE) {
            let reads: Vec<_> = group.iter().map(|file| self.is_parquet(&file.input)).collect();
            let found = try_join_all(reads).await?;
            for (file, is_parquet) in group.iter_mut().zip(found) {
                file.input.obstacle = (!is_parquet).then_some("is not Parquet");
            }
        }
        Ok(())
    }
}

impl Blobs {
    pub(super) fn new(reader: Reader) -> Self {
        Self {
            reader,
            inputs: Vec::new(),
            delete_ids: HashMap::new(),
            small: VecDeque::new(),
            held: HashMap::new(),
        }
    }

    /// Adds the files of a side that can be read, and describes them for a decoder.
    pub(super) fn add_side(&mut self, side: &Side, columns_of: Option<&RowFile>) -> RowSet {
        RowSet {
            files: side.files.iter().filter_map(|file| self.add_file(file, &side.format)).collect(),
            schema: side.schema.clone(),
            columns_of: columns_of.and_then(|file| self.add_file(file, &side.format)),
        }
    }

    fn add_file(&mut self, file: &RowFile, format: &Format) -> Option<DataFile> {
        let blob = self.add(&file.input).ok()?;
        let deletes = file.deletes.iter().map(|deletion| {
            let delete = match deletion {
                Deletion::Positions(input) => self
                    .add_deletes(input)
                    .map(|blob| Delete::Positions { blob, path: file.input.name.clone() }),
                Deletion::Vector(input, offset) => {
                    self.add_deletes(input).map(|blob| Delete::Vector { blob, offset: *offset })
                }
                Deletion::InlineVector(bytes) => Ok(Delete::InlineVector(bytes.clone())),
            };
            delete.unwrap_or_else(Delete::Unapplied)
        });
        Some(DataFile {
            blob,
            format: format.clone(),
            partition: file.partition.clone(),
            deletes: deletes.collect(),
        })
    }

    fn add_deletes(&mut self, input: &Input) -> Result<Blob, String> {
        let (content, _) = input.content();
        if let Some(known) = self.delete_ids.get(content).filter(|_| input.obstacle.is_none()) {
            return Ok(known.clone());
        }
        let blob =
            self.add(input).map_err(|obstacle| format!("the deletes of '{}' (it {obstacle})", input.name))?;
        self.delete_ids.insert(content.to_owned(), blob.clone());
        Ok(blob)
    }

    pub(super) fn add(&mut self, input: &Input) -> Result<Blob, &'static str> {
        input.obstacle.map_or(Ok(()), Err)?;
        Ok(self.push(input.clone()))
    }

    pub(super) fn add_object(&mut self, object: Object) -> Blob {
        self.push(Input::of(&Arc::new(object)))
    }

    /// Adds a file that is only in memory.
    pub(super) fn add_bytes(&mut self, name: &str, bytes: Bytes) -> Blob {
        let blob = self.push(Input {
            name: name.to_owned(),
            size: bytes.len() as u64,
            object: None,
            obstacle: None,
        });
        self.held.insert(blob.id, bytes);
        blob
    }

    fn push(&mut self, input: Input) -> Blob {
        let blob = Blob { id: self.inputs.len(), name: input.name.clone(), size: input.size };
        self.inputs.push(input);
        blob
    }

    /// Fails if one of the files was erased.
    pub(super) fn refuse_erased(&self) -> Result<()> {
        let erased = self.reader.namespaces.erased();
        self.inputs.iter().try_for_each(|Input { name, object, .. }| match object {
            Some(object) => erased.check(DataRef::of(&object.namespace, &object.entry), name),
            None => self.reader.tables.refuse_erased_file(&self.reader.namespace, name),
        })
    }

    /// Returns the most memory that reads take at a time.
    pub(super) fn buffer_bytes(&self) -> u64 {
        let sizes = || self.inputs.iter().map(|input| input.size);
        let small: u64 = sizes().filter(|size| *size <= SMALL_BYTES).sum();
        small.min(KEPT as u64 * SMALL_BYTES) + 2 * sizes().max().unwrap_or(0).min(READ_BYTES)
    }

    /// Returns `None` for a read that a decoder must not ask for.
    pub(super) async fn read(&mut self, id: usize, start: u64, length: u64) -> Result<Option<Bytes>> {
        let end = start.saturating_add(length);
        if !(1..=READ_BYTES).contains(&length) || self.inputs.get(id).is_none_or(|input| end > input.size) {
            return Ok(None);
        }
        if self.is_wanted(id) {
            self.read_ahead(id).await?;
        }
        let small = self.small.iter().find(|(kept, _)| *kept == id).map(|(_, file)| file);
        match small.or(self.held.get(&id)) {
            Some(file) => Ok(Some(file.slice(start as usize..end as usize))),
            None => self.reader.read(&self.inputs[id], start..end).await.map(Some),
        }
    }

    fn is_wanted(&self, id: usize) -> bool {
        self.inputs.get(id).is_some_and(|input| (1..=SMALL_BYTES).contains(&input.size))
            && self.small.iter().all(|(kept, _)| *kept != id)
            && !self.held.contains_key(&id)
    }

    async fn read_ahead(&mut self, first: usize) -> Result<()> {
        let ids: Vec<_> = (first..first + AT_ONCE).filter(|id| self.is_wanted(*id)).collect();
        self.small.drain(..(self.small.len() + ids.len()).saturating_sub(KEPT));
        let reads: Vec<_> =
            ids.iter().map(|id| self.reader.read(&self.inputs[*id], 0..self.inputs[*id].size)).collect();
        let files = try_join_all(reads).await?;
        self.small.extend(ids.into_iter().zip(files));
        Ok(())
    }
}
