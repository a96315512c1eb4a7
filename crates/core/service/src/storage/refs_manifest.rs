//! The file that names the newest dump of a repository.

use braid_catalog::RefsManifest;
use braid_types::{Code, Error, MetarangeId, Result};
use serde::{Deserialize, Serialize};

/// lakeFS's location for the manifest of the newest dump in a storage namespace.
pub(crate) const MANIFEST: &str = "_lakefs/refs_manifest.json";

/// Maximum size of a valid manifest, in bytes.
pub(crate) const MANIFEST_BYTES: usize = 64 << 10;

/// lakeFS's manifest, in the order of its fields.
#[derive(Serialize, Deserialize)]
struct StoredManifest {
    commits_meta_range_id: String,
    tags_meta_range_id: String,
    branches_meta_range_id: String,
}

/// Encodes a manifest file.
pub(crate) fn encode_manifest(manifest: &RefsManifest) -> Vec<u8> {
    let stored = StoredManifest {
        commits_meta_range_id: manifest.commits.to_hex(),
        tags_meta_range_id: manifest.tags.to_hex(),
        branches_meta_range_id: manifest.branches.to_hex(),
    };
    serde_json::to_vec_pretty(&stored).expect("three strings can be written as JSON")
}

/// Decodes a namespace's manifest file.
///
/// # Errors
/// [`Code::Corrupt`].
pub(crate) fn decode_manifest(namespace: &str, file: &[u8]) -> Result<RefsManifest> {
    let corrupt = |what: &str| {
        let uri = manifest_uri(namespace);
        let message = format!("manifest '{uri}' of a dump of references cannot be read: {what}");
        Error::new(Code::Corrupt, uri, message)
    };
    if file.len() > MANIFEST_BYTES {
        return Err(corrupt(&format!("it has {} bytes", file.len())));
    }
    let stored: StoredManifest = serde_json::from_slice(file).map_err(|error| corrupt(&error.to_string()))?;
    let id = |id: String| id.parse::<MetarangeId>().map_err(|error| corrupt(error.message()));
    Ok(RefsManifest {
        commits: id(stored.commits_meta_range_id)?,
        branches: id(stored.branches_meta_range_id)?,
        tags: id(stored.tags_meta_range_id)?,
    })
}

/// Returns the full URI of a namespace's manifest.
pub fn manifest_uri(namespace: &str) -> String {
    format!("{}/{MANIFEST}", namespace.trim_end_matches('/'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_manifest_is_that_of_lakefs() {
        let [commits, branches, tags] = [1, 2, 3].map(|byte| MetarangeId::from_bytes([byte; 32]));
        let manifest = RefsManifest { commits, branches, tags };
        let [one, two, three] = ["01", "02", "03"].map(|byte| byte.repeat(32));
        let text = format!(
            "{{\n  \"commits_meta_range_id\": \"{one}\",\n  \"tags_meta_range_id\": \"{three}\",\n  \"branches_meta_range_id\": \"{two}\"\n}}"
        );
        assert_eq!(String::from_utf8(encode_manifest(&manifest)).unwrap(), text);
        assert_eq!(decode_manifest("s3://b", text.as_bytes()).unwrap(), manifest);
        let with_more = text.replace("{\n", "{\"more\": [1],");
        assert_eq!(decode_manifest("s3://b", with_more.as_bytes()).unwrap(), manifest);
        let long = text.clone() + &" ".repeat(MANIFEST_BYTES);
        for wrong in [&text[..100], "", "[]", &text.replace("01", "0x"), &long] {
            let error = decode_manifest("s3://b/", wrong.as_bytes()).unwrap_err();
            assert_eq!((error.code(), error.subject()), (Code::Corrupt, "s3://b/_lakefs/refs_manifest.json"));
        }
    }
}
