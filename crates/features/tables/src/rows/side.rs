//! What a path holds at one ref.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_catalog::Object;
use braid_preview::api::format_name;
use braid_preview::{Field, Format, Literal};
use braid_tables::scan::{self, FileRef, Scan};

/// Objects by their paths.
pub(super) type Objects = BTreeMap<String, Arc<Object>>;

#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) enum Layout {
    #[default]
    Absent,
    File,
    Folder,
    Iceberg,
    Delta,
}

#[derive(Debug, Default)]
pub(super) struct Side {
    pub(super) layout: Layout,
    /// The format of its data files.
    pub(super) format: Format,
    pub(super) files: Vec<RowFile>,
    /// The number of further files, which the other side is known to have too.
    pub(super) shared_files: u64,
    pub(super) schema: Option<Vec<Field>>,
    pub(super) key: Vec<String>,
    pub(super) settings: BTreeMap<String, String>,
    /// All objects at or below the path.
    pub(super) objects: Objects,
}

/// A data file.
#[derive(Debug, Clone)]
pub(super) struct RowFile {
    pub(super) input: Input,
    pub(super) partition: Vec<(String, Literal)>,
    pub(super) deletes: Vec<Deletion>,
    /// Whether only its first bytes can tell that it is Parquet.
    pub(super) is_doubtful: bool,
}

#[derive(Debug, Clone)]
pub(super) enum Deletion {
    Positions(Input),
    Vector(Input, u64),
    InlineVector(Vec<u8>),
}

/// Stored bytes.
#[derive(Debug, Clone)]
pub(super) struct Input {
    /// The path of an object, or else a URI.
    pub(super) name: String,
    pub(super) size: u64,
    pub(super) object: Option<Arc<Object>>,
    /// Why it is not read, such as `is encrypted`.
    pub(super) obstacle: Option<&'static str>,
}

/// Returns what is equal for objects with the same bytes.
pub(super) fn content_of(Object { entry, .. }: &Object) -> (&str, u64) {
    (if entry.checksum.is_empty() { &entry.address } else { &entry.checksum }, entry.size)
}

impl Input {
    pub(super) fn of(object: &Arc<Object>) -> Self {
        let (name, size) = (object.path.to_string(), object.entry.size);
        Self { name, size, object: Some(Arc::clone(object)), obstacle: None }
    }

    pub(super) fn at(FileRef { path, size, obstacle }: FileRef) -> Self {
        Self { name: path, size, object: None, obstacle }
    }

    /// The files of Iceberg tables never change, so a URI stands for the bytes.
    pub(super) fn content(&self) -> (&str, u64) {
        self.object.as_deref().map_or((&self.name, self.size), content_of)
    }
}

impl RowFile {
    pub(super) fn of(object: &Arc<Object>) -> Self {
        Self { input: Input::of(object), partition: Vec::new(), deletes: Vec::new(), is_doubtful: false }
    }
}

impl Side {
    pub(super) fn of_table(layout: Layout, scan: Scan, find: &dyn Fn(FileRef) -> Input) -> Self {
        let Scan { fields, key, files, shared_files, settings } = scan;
        let deletion = |delete| match delete {
            scan::Delete::File(file) => Deletion::Positions(find(file)),
            scan::Delete::Vector(file, offset) => Deletion::Vector(find(file), offset),
            scan::Delete::InlineVector(bytes) => Deletion::InlineVector(bytes),
        };
        let files = files.into_iter().map(|scan::DataFile { file, partition, deletes }| RowFile {
            input: find(file),
            partition,
            deletes: deletes.into_iter().map(deletion).collect(),
            is_doubtful: false,
        });
        let schema = Some(fields);
        Self { layout, files: files.collect(), shared_files, schema, key, settings, ..Self::default() }
    }

    /// Returns what the API calls its format; `None` if it is absent.
    pub(super) fn format_name(&self) -> Option<&'static str> {
        Some(match (self.layout, &self.format) {
            (Layout::Absent, _) => return None,
            (Layout::File, format) => format_name(format),
            (Layout::Folder, _) => "folder",
            (Layout::Iceberg, _) => "iceberg",
            (Layout::Delta, _) => "delta",
        })
    }
}
