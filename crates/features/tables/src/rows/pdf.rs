//! The copy of a PDF that a preview shows. A decoder makes it, as it reads rows.

use std::sync::Arc;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_boxed::boxed;
use braid_catalog::open_object_lookup;
use braid_decoders::Ended;
use braid_preview::{FromDecoder, Job, PDF_BYTES};
use braid_resources::memory_budget::{Reservation, budget};
use braid_service::{Caller, Service};
use braid_types::{PathPrefix, Result};
use braid_wire::{ReadOptions, StatObject};
use bytes::Bytes;
use parking_lot::Mutex;
use tokio::time::Instant;

use super::blobs::Blobs;
use super::decoder::{Limits, Status, Stop};
use super::invalid;
use super::side::Input;
use crate::rows::decoder::get_decoders;
use crate::rows::source::open_row_source;

/// The most time that a copy takes.
const SECONDS: u32 = 20;

/// A copy, which counts towards the memory budget until it is sent.
struct Counted {
    bytes: Vec<u8>,
    _memory: Reservation,
}

impl AsRef<[u8]> for Counted {
    fn as_ref(&self) -> &[u8] {
        &self.bytes
    }
}

/// Copies a PDF for a caller who has the permission for it.
#[boxed]
pub(crate) async fn copy_of_pdf(service: &Service, caller: &Caller, request: StatObject) -> Result<Bytes> {
    let StatObject { repository, reference, path } = request;
    let limits = Limits { began: Instant::now(), seconds: SECONDS, bytes: PDF_BYTES };
    let refused = |cause: &str| invalid(path.as_str(), format!("the PDF cannot be shown: {cause}"));
    let lookup =
        open_object_lookup(&service.catalog, caller, &repository, &reference, &[path.as_str()]).await?;
    let input = Input::of(&Arc::new(lookup.stat(&path).await?));
    if input.size > PDF_BYTES {
        return Err(refused(&format!("it has more than {} MiB", PDF_BYTES >> 20)));
    }
    let file = (PathPrefix::new(path.as_str())?, ReadOptions::default());
    let source =
        open_row_source(service, (&repository, &lookup), file, (caller, &[reference.base()])).await?;
    let mut blobs = Blobs::new(source.reader.clone());
    drop((lookup, source));
    let job = Job::Pdf(blobs.add(&input).map_err(refused)?);
    blobs.refuse_erased()?;

    let status = Mutex::new(Status::default());
    match get_decoders(service).run(job, blobs, limits, &status).await? {
        Some(Stop::Ended(Ended::Memory | Ended::Pool(_))) => {
            return Err(refused("it needs too much memory"));
        }
        Some(stop) => return Err(refused(&stop.to_string())),
        None => {}
    }
    let copy = match status.into_inner().result {
        Some(FromDecoder::Pdf(copy)) => STANDARD.decode(copy).ok(),
        _ => None,
    };
    let bytes = copy.ok_or_else(|| refused("the decoder has sent no copy"))?;
    let memory = budget().downloads.reserve(bytes.len() as u64).await?;
    Ok(Bytes::from_owner(Counted { bytes, _memory: memory }))
}
