//! Conversions of pieces, tombstones and hosts between wire and cache types.

use std::ops::Range;

use braid_cache::{CacheHost, DataObject, TombstonePage};
use braid_types::erasure::{DataId, Tombstone};
use braid_types::{ErasureId, Time};
use braid_wire::proto::{DataPiece, ErasedIds};
use http::Uri;
use tonic::Status;

pub(super) fn piece_to_wire(object: &DataObject, blocks: &Range<u64>) -> DataPiece {
    let DataObject { address, size, checksum, modified, is_own } = object.clone();
    let (first_block, end_block) = (blocks.start, blocks.end);
    DataPiece { physical_address: address, size, checksum, modified, is_own, first_block, end_block }
}

pub(super) fn piece_from_wire(piece: Option<DataPiece>) -> Result<(DataObject, Range<u64>), Status> {
    let DataPiece { physical_address, size, checksum, modified, is_own, first_block, end_block } =
        piece.ok_or_else(|| Status::invalid_argument("the piece is missing"))?;
    Ok((DataObject { address: physical_address, size, checksum, modified, is_own }, first_block..end_block))
}

pub(super) fn page_to_wire(page: &TombstonePage) -> Vec<ErasedIds> {
    let erasures = page.0.iter().map(|(tombstone, ids)| ErasedIds {
        erasure_id: tombstone.erasure.as_bytes().to_vec(),
        erased_at: tombstone.time.seconds,
        data_ids: ids.iter().flat_map(|id| id.0).collect(),
    });
    erasures.collect()
}

pub(super) fn page_from_wire(page: &[ErasedIds]) -> Option<TombstonePage> {
    let erasures = page.iter().map(|erased| {
        let erasure = ErasureId::from_slice(&erased.erasure_id)?;
        let ids = ids_from_wire(&erased.data_ids)?.iter().copied().map(DataId).collect();
        Some((Tombstone { time: Time::from_seconds(erased.erased_at), erasure }, ids))
    });
    erasures.collect::<Option<_>>().map(TombstonePage)
}

pub(super) fn ids_from_wire(bytes: &[u8]) -> Option<&[[u8; 16]]> {
    let (ids, rest) = bytes.as_chunks();
    rest.is_empty().then_some(ids)
}

/// Returns the data port at a URL, or `None` unless that is `http[s]://HOST[:PORT]`.
pub fn cache_host(url: &str, zone: Option<String>) -> Option<CacheHost> {
    let url = url.strip_suffix('/').unwrap_or(url);
    let uri: Uri = url.parse().ok()?;
    let (scheme, host) = (uri.scheme_str()?, uri.host().filter(|host| !host.is_empty())?);
    let default_port = match scheme {
        "http" => 80,
        "https" => 443,
        _ => return None,
    };
    let port = uri.port_u16().unwrap_or(default_port);
    let is_bare = url == format!("{scheme}://{host}") || url == format!("{scheme}://{host}:{port}");
    is_bare.then(|| CacheHost { url: url.to_owned(), host: host.to_owned(), port, zone })
}
