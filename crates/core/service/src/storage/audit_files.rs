//! Where the files of the audit log are, and the rule that keeps repositories away from them.

use braid_audit::{Segment, SegmentStore};
use braid_boxed::boxed;
use braid_catalog::{Folder, Storage};
use braid_objects::StorageUri;
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::storage::namespaces::{Namespaces, format_canonical};

/// The name is reserved everywhere, which covers replicas, earlier locations and other installations. It is not below
/// `_braid/`, which a repository in the default storage itself would delete as its own.
const FOLDER: &str = "_braid_audit";

/// Returns the location of new segments.
pub fn audit_location(default_prefix: &StorageUri) -> String {
    format!("{}/{FOLDER}", format_canonical(default_prefix))
}

/// Returns whether a URI or a key is in the folder of an audit log.
pub(crate) fn is_in_audit_log(address: &str) -> bool {
    address.split('/').any(|part| part == FOLDER)
}

/// Refuses a URI or a key in the folder of an audit log.
pub(crate) fn refuse_audit_log(address: &str) -> Result<()> {
    if !is_in_audit_log(address) {
        return Ok(());
    }
    let message = format!("'{address}' cannot be used: the folder '{FOLDER}' is reserved for the audit log");
    Err(Error::new(Code::InvalidArgument, address, message))
}

#[boxed]
impl SegmentStore for Namespaces {
    fn uri(&self, segment: &Segment) -> String {
        format!("{}/{}{}", segment.location, Folder::Audit.key(), segment.name)
    }

    async fn read(&self, segment: &Segment) -> Result<Bytes> {
        self.files(&segment.location, Folder::Audit)?.read(&segment.name, 0..segment.size).await
    }

    async fn list(&self, location: &str) -> Result<Vec<String>> {
        self.files(location, Folder::Audit)?.list().await
    }

    async fn write(&self, segment: &Segment, content: Bytes) -> Result<()> {
        self.files(&segment.location, Folder::Audit)?.write(&segment.name, content).await
    }
}
