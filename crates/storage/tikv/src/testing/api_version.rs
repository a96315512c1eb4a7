//! Validation of request keys against the storage API version. Version 2 requires keyspaces.

use bytes::Bytes;

use super::call::Call;
use crate::memcomparable;
use crate::proto::kvrpcpb::{ApiVersion, Context, KeyError};

/// First byte of keys in a keyspace.
const TXN: u8 = b'x';
/// First bytes of TiDB's keys, which version 2 accepts from version 1 clients.
const TIDB: [u8; 2] = *b"mt";

/// Maximum length of a written key, as stored.
const KEY_BYTES: usize = 8 << 10;

/// Returns the error if a store with (`v2`) or without keyspaces rejects the request's keys.
pub(super) fn misfit(v2: bool, call: Call, context: Option<&Context>, keys: &[Bytes]) -> Option<KeyError> {
    // A lock scan covers all kinds of keys.
    if call == Call::KvScanLock {
        return None;
    }
    let stored = |key: &Bytes| memcomparable::encode(key).len();
    if matches!(call, Call::KvPrewrite | Call::KvPessimisticLock)
        && let Some(size) = keys.iter().map(stored).find(|size| *size > KEY_BYTES)
    {
        let abort = format!("Error(KeyTooLarge {{ size: {size}, limit: {KEY_BYTES} }})");
        return Some(KeyError { abort, ..Default::default() });
    }
    let asked = context.map_or(ApiVersion::V1, Context::api_version);
    let fits = |key: &Bytes| match asked {
        ApiVersion::V2 => key.first() == Some(&TXN),
        _ => key.first().is_some_and(|first| TIDB.contains(first)),
    };
    let words = match (v2, asked) {
        (false, ApiVersion::V2) => "ApiVersionNotMatched { storage_api_version: V1, req_api_version: V2 }",
        (true, _) if !keys.iter().all(fits) => "InvalidKeyMode { storage_api_version: V2 }",
        _ => return None,
    };
    Some(KeyError { abort: format!("Error({words})"), ..Default::default() })
}
