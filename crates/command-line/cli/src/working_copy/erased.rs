//! Erased objects. One that the folder lacks gets no row, so its absence is no change. A file that came before its erasure
//! keeps its row, so it is not uploaded again.

use braid_types::erasure::Tombstone;
use braid_types::{CommitId, ObjectPath, Reason};

use crate::failure::Failure;
use crate::working_copy::WorkingCopy;
use crate::working_copy::disk::Entry;
use crate::working_copy::names::leave_out;
use crate::working_copy::remote::{Files, named};

impl WorkingCopy {
    /// Removes from `files` those that the folder cannot hold or cannot get, and returns them with the reasons.
    pub(super) fn leave_out(&self, files: &mut Files) -> Vec<(String, String)> {
        let mut left_out = leave_out(files, &self.folder, self.ignores_case);
        let mut disk = self.disk();
        files.retain(|path, version| {
            let Some(tombstone) = version.erased.take() else { return true };
            let may_be_here = match self.index.rows.get(path) {
                Some(row) => row.version.is_same_data(version),
                None => matches!(disk.find(path), Ok(Entry::File(stamp)) if stamp.size == version.size),
            };
            if !may_be_here {
                left_out.push((path.clone(), tombstone.error(path).to_string()));
            }
            may_be_here
        });
        left_out
    }

    /// Fails if a commit has an erased object at a path of the folder.
    pub(super) async fn refuse_erased(&self, commit: &CommitId, path: &str) -> Result<(), Failure> {
        let source = &self.link.source;
        let Ok(path) = ObjectPath::existing(format!("{}{path}", source.prefix)) else { return Ok(()) };
        match self.client.get_download_url(&source.repository, &named(commit)?, &path).await {
            Err(error) if error.reason() == Some(Reason::Erased) => Err(error.into()),
            _ => Ok(()),
        }
    }
}

/// Refuses to commit a renamed or duplicated file whose original is erased. It cannot be copied, and an upload would bring its data back.
pub(super) fn refuse_renamed(origin: &str, entry: &braid_types::Entry, path: &str) -> Result<(), Failure> {
    let Some(tombstone) = Tombstone::of_address(&entry.address) else { return Ok(()) };
    let erased = tombstone.error(origin);
    Err(Failure::Unfit(format!(
        "nothing was committed: {erased}, and '{path}' would bring it back: delete that file"
    )))
}
