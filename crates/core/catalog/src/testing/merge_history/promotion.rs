//! Promoting one directory.

use braid_types::{CommitId, Result};

use crate::model::commit_text::CommitText;
use crate::operation::heads::promote::PromoteRequest;
use crate::scope::SystemScope;
use crate::testing::lake::*;

pub fn request(source: &str, at: &str) -> PromoteRequest {
    let text = CommitText::new("tester", "");
    PromoteRequest {
        source: expr(source),
        destination: branch("main"),
        path: path(at),
        text,
        allow_empty: false,
    }
}

impl Lake {
    /// Promotes a path to `main`.
    pub async fn promote(&self, source: &str, at: &str) -> Result<CommitId> {
        self.catalog.promote(&SystemScope, &repo(), &request(source, at), &self.by()).await
    }
}

/// Both branches have changed `t/` and something else.
pub async fn diverged() -> Lake {
    let lake = Lake::new().await;
    lake.edit("main", &["t/old=0", "t/both=0", "t2/a=0"]).await;
    lake.branch("job", "main").await;
    lake.edit("main", &["t/own=1", "t/both=1", "u=1"]).await;
    lake.edit("job", &["t/old", "t/both=2", "t/sub/new=2", "t2/a=2"]).await;
    lake
}
