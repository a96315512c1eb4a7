//! Commits.

use std::collections::BTreeMap;

use braid_types::CommitId;
use braid_wire::CommitInfo;
use serde::Serialize;
use utoipa::ToSchema;

use super::Listed;

/// A commit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, ToSchema)]
#[schema(as = Commit)]
pub(crate) struct CommitView {
    pub(crate) id: String,
    parents: Vec<String>,
    committer: String,
    message: String,
    creation_date: i64,
    meta_range_id: String,
    metadata: BTreeMap<String, String>,
    generation: u32,
    version: i32,
}

/// A page of commits.
pub(crate) type CommitList = Listed<CommitView>;

impl From<CommitInfo> for CommitView {
    fn from(info: CommitInfo) -> Self {
        let commit = info.commit;
        // In lakeFS, nobody is the author of the commit that a repository is created with.
        let is_first = commit.parents.is_empty() && commit.message == "Repository created";
        Self {
            id: info.id.to_hex(),
            parents: commit.parents.iter().map(CommitId::to_hex).collect(),
            committer: if is_first { String::new() } else { commit.committer },
            message: commit.message,
            creation_date: commit.time.seconds,
            meta_range_id: commit.metarange.map(|id| id.to_hex()).unwrap_or_default(),
            metadata: commit.metadata,
            generation: commit.generation,
            version: commit.version,
        }
    }
}
