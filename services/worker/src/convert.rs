//! Conversions of files, parts and statistics between wire and cache types.

use braid_cache::{FileCacheFigures, TreeFile};
use braid_objects::ByteRange;
use braid_tree::FileId;
use braid_types::{MetarangeId, RangeId};
use braid_wire::proto::read_file_request::Part;
use braid_wire::proto::tree_file::Id;
use braid_wire::proto::{self, ByteSpan};
use tonic::Status;

pub(crate) fn file_to_wire(file: &TreeFile) -> proto::TreeFile {
    let bytes = file.id.as_bytes().to_vec();
    let id = match file.id {
        FileId::Range(_) => Id::RangeId(bytes),
        FileId::Metarange(_) => Id::MetarangeId(bytes),
    };
    proto::TreeFile { storage_namespace: file.namespace.to_string(), id: Some(id) }
}

pub(crate) fn file_from_wire(file: Option<proto::TreeFile>) -> Result<TreeFile, Status> {
    let invalid = || Status::invalid_argument("a file needs a storage namespace and an id of 32 bytes");
    let proto::TreeFile { storage_namespace, id } = file.ok_or_else(invalid)?;
    let bytes = |id: &[u8]| <[u8; 32]>::try_from(id).map_err(|_| invalid());
    let id = match id.ok_or_else(invalid)? {
        Id::RangeId(id) => RangeId::from_bytes(bytes(&id)?).into(),
        Id::MetarangeId(id) => MetarangeId::from_bytes(bytes(&id)?).into(),
    };
    Ok(TreeFile { namespace: storage_namespace.into(), id })
}

pub(crate) fn part_to_wire(part: ByteRange) -> Part {
    match part {
        ByteRange::Span(start, end) => Part::Span(ByteSpan { start, end }),
        ByteRange::From(from) => Part::From(from),
        ByteRange::Last(count) => Part::Last(count),
    }
}

pub(crate) fn part_from_wire(part: Part) -> ByteRange {
    match part {
        Part::Span(ByteSpan { start, end }) => ByteRange::Span(start, end),
        Part::From(from) => ByteRange::From(from),
        Part::Last(count) => ByteRange::Last(count),
    }
}

pub(crate) fn figures_to_wire(figures: &FileCacheFigures, computes: bool) -> proto::WorkerFigures {
    proto::WorkerFigures {
        computes,
        memory_bytes: figures.memory_bytes,
        memory_limit_bytes: figures.memory_limit,
        disk_bytes: figures.disk_bytes,
        disk_limit_bytes: figures.disk_limit,
        files_from_memory: figures.from_memory,
        files_from_disk: figures.from_disk,
        files_from_store: figures.from_store,
    }
}
