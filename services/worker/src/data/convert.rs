//! Conversions of pieces and hosts between wire and cache types.

use std::ops::Range;

use braid_cache::{CacheHost, DataObject};
use braid_wire::proto::DataPiece;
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
