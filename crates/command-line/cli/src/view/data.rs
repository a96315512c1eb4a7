//! A repository's data in its storage namespace.

use std::fmt;

use braid_client::RepositoryDataProgress;
use serde::Serialize;

use crate::text::{Count, Plain, Size};

/// Progress of a count or a deletion.
pub(crate) struct DataView {
    verb: &'static str,
    progress: RepositoryDataProgress,
}

impl DataView {
    pub(crate) fn new(verb: &'static str, progress: RepositoryDataProgress) -> Self {
        Self { verb, progress }
    }
}

impl fmt::Display for DataView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let RepositoryDataProgress { searched_files, objects, bytes } = self.progress;
        if objects == 0 && searched_files > 0 {
            let files = Count(searched_files, "file");
            return write!(f, "searched {files} of other repositories for uses of the data");
        }
        if !self.verb.is_empty() {
            write!(f, "{} ", self.verb)?;
        }
        write!(f, "{} ({})", Count(objects, "stored object"), Size(bytes))
    }
}

/// A repository that was deleted with its data.
#[derive(Serialize)]
pub(crate) struct DeletedDataView {
    deleted: String,
    objects: u64,
    bytes: u64,
}

impl DeletedDataView {
    pub(crate) fn new(deleted: String, data: RepositoryDataProgress) -> Self {
        Self { deleted, objects: data.objects, bytes: data.bytes }
    }
}

impl fmt::Display for DeletedDataView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let objects = Count(self.objects, "stored object");
        write!(f, "deleted {} and {objects} ({})", Plain(&self.deleted), Size(self.bytes))
    }
}
