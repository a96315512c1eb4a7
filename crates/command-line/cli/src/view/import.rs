//! Imports.

use std::fmt;

use braid_client::{Import, ImportStatus};
use serde::Serialize;

use crate::text::{Count, Plain, ShortId};

/// An import.
#[derive(Serialize)]
pub(crate) struct ImportView {
    id: String,
    branch: String,
    status: &'static str,
    objects: u64,
    started_by: String,
    started_at: String,
    updated_at: String,
    metarange_id: Option<String>,
    commit_id: Option<String>,
    replaced_objects: Option<u64>,
    kept_objects: Option<u64>,
    objects_losing_attributes: u64,
    skipped: bool,
}

impl From<Import> for ImportView {
    fn from(import: Import) -> Self {
        let status = match import.status {
            ImportStatus::Running => "running",
            ImportStatus::Finished => "finished",
            ImportStatus::Failed => "failed",
            ImportStatus::Cancelled => "cancelled",
        };
        Self {
            id: import.id.to_hex(),
            branch: import.branch.to_string(),
            status,
            objects: import.objects,
            started_by: import.started_by,
            started_at: import.started_at.to_string(),
            updated_at: import.updated_at.to_string(),
            metarange_id: import.metarange_id.map(|id| id.to_hex()),
            commit_id: import.commit_id.map(|id| id.to_hex()),
            replaced_objects: import.replaced_objects,
            kept_objects: import.kept_objects,
            objects_losing_attributes: import.objects_losing_attributes,
            skipped: import.is_skipped,
        }
    }
}

impl fmt::Display for ImportView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.status == "running" {
            return write!(f, "import {} is still running", Plain(&self.id));
        }
        if self.skipped {
            write!(
                f,
                "nothing has changed: {} already has the {}",
                Plain(&self.branch),
                Count(self.objects, "object")
            )?;
            return self.commit_id.iter().try_for_each(|_| write!(f, ", so no commit was made"));
        }
        write!(f, "imported {} to {}", Count(self.objects, "object"), Plain(&self.branch))?;
        match &self.commit_id {
            Some(id) => write!(f, " in commit {}", ShortId(id))?,
            None => write!(f, ", uncommitted")?,
        }
        if let Some(replaced @ 1..) = self.replaced_objects {
            write!(f, ", in place of {}", Count(replaced, "object"))?;
        }
        if let Some(kept @ 1..) = self.kept_objects {
            write!(f, " ({kept} unchanged)")?;
        }
        match self.objects_losing_attributes {
            0 => Ok(()),
            changed => {
                write!(f, "\nthe import removed the attributes of {}", Count(changed, "changed object"))
            }
        }
    }
}
