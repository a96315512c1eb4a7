//! A page of rows, for previews.

use std::collections::HashSet;
use std::slice;

use braid_boxed::boxed;
use braid_catalog::open_object_lookup;
use braid_decoders::Ended;
use braid_preview::{FromDecoder, Job, PageJob, Table};
use braid_resources::memory_budget::{CacheKind, budget};
use braid_resources::memory_cache::{Cache, CacheBuilder};
use braid_service::{Caller, Service};
use braid_types::{PathPrefix, RefExpression, RepositoryName, Result};
use braid_wire::ReadOptions;
use parking_lot::Mutex;
use sha2::{Digest, Sha256};
use tokio::time::Instant;

use super::blobs::Blobs;
use super::decoder::{Limits, Status, Stop};
use super::folder::is_bookkeeping;
use super::invalid;
use super::plan::{append_first_names, describe_obstacles};
use super::side::Side;
use crate::rows::decoder::get_decoders;
use crate::rows::source::open_row_source;

/// The most time that a page takes, and the most that it reads.
const SECONDS: u32 = 15;
const READ_BYTES: u64 = 1 << 30;

/// Returns consecutive rows of a file, a folder or a table.
#[derive(Debug, Clone)]
pub struct ReadRows {
    /// The repository.
    pub repository: RepositoryName,
    /// A branch with its uncommitted changes, or any commit.
    pub reference: RefExpression,
    /// A file, the entry of an Iceberg table, or a folder.
    pub path: PathPrefix,
    /// How a file is read.
    pub options: ReadOptions,
    /// The number of rows to skip.
    pub offset: u64,
    /// Maximum number of rows.
    pub limit: usize,
}

/// Pages by the [`digest`] of their jobs.
pub(super) type PageCache = Cache<[u8; 32], Table>;

pub(super) fn page_cache() -> PageCache {
    let weigh = |_: &[u8; 32], table: &Table| {
        let cells = table.rows.iter().flatten().map(|cell| 32 + cell.as_ref().map_or(0, String::len));
        let columns =
            table.columns.iter().map(|column| 160 + column.name.len() + column.min.len() + column.max.len());
        512 + cells.chain(columns).sum::<usize>()
    };
    CacheBuilder::new(budget().cache_bytes(CacheKind::Previews)).weigher(weigh).build()
}

/// A checksum can be a caller's claim, so the addresses count too.
fn digest(job: &Job, blobs: &Blobs) -> [u8; 32] {
    let objects = blobs.inputs.iter().filter_map(|input| input.object.as_deref());
    let data: Vec<_> =
        objects.map(|object| (&*object.namespace, &object.entry.address, &object.entry.checksum)).collect();
    Sha256::digest(serde_json::to_vec(&(job, data)).expect("it has no maps")).into()
}

fn other_files(side: &Side) -> Option<String> {
    let data: HashSet<_> = side.files.iter().map(|file| &file.input.name).collect();
    let others = side
        .objects
        .iter()
        .filter(|(path, object)| !data.contains(path) && !is_bookkeeping(side.layout, object));
    append_first_names("Other files are left out", &others.map(|(path, _)| format!("'{path}'")).collect())
}

/// Reads rows for a caller who has the permissions for them.
#[boxed]
pub(crate) async fn read_page_of_rows(
    service: &Service,
    caller: &Caller,
    request: ReadRows,
) -> Result<Table> {
    let ReadRows { repository, reference, path, options, offset, limit } = request;
    let limits = Limits { began: Instant::now(), seconds: SECONDS, bytes: READ_BYTES };
    let lookup =
        open_object_lookup(&service.catalog, caller, &repository, &reference, &[path.as_str()]).await?;
    let mut source = open_row_source(
        service,
        (&repository, &lookup),
        (path.clone(), options),
        (caller, &[reference.base()]),
    )
    .await?;
    let mut side = source.side(&lookup, None).await?;
    source.check_found(slice::from_ref(&side), &format!("'{reference}'"))?;
    source.reader.settle_doubts(&mut side.files).await?;

    let mut notes = describe_obstacles(slice::from_ref(&side));
    notes.extend(other_files(&side));
    notes.extend(source.gaps());
    let mut blobs = Blobs::new(source.reader.clone());
    let job = Job::Page(PageJob { rows: blobs.add_side(&side, None), offset, limit });
    drop((lookup, source, side));
    let mut table = decode_page(service, path.as_str(), job, blobs, limits).await?;
    table.notes.extend(notes);
    Ok(table)
}

async fn decode_page(service: &Service, path: &str, job: Job, blobs: Blobs, limits: Limits) -> Result<Table> {
    // The page may have been cached before an erasure.
    blobs.refuse_erased()?;
    let (key, status) = (digest(&job, &blobs), Mutex::new(Status::default()));
    if let Some(known) = get_decoders(service).known_pages.get(&key) {
        return Ok(known);
    }
    let stop = get_decoders(service).run(job, blobs, limits, &status).await?;
    let note = stop.as_ref().map(Stop::to_string);
    let Some(FromDecoder::Page(mut table) | FromDecoder::Schema(mut table)) = status.into_inner().result
    else {
        return Err(invalid(path, format!("the rows cannot be shown: {}", note.unwrap_or_default())));
    };
    table.notes.extend(note.map(|cause| format!("The rows cannot be shown: {cause}.")));
    if !matches!(stop, Some(Stop::Seconds(_) | Stop::Ended(Ended::Budget))) {
        get_decoders(service).known_pages.insert(key, table.clone());
    }
    Ok(table)
}
