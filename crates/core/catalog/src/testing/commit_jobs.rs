//! Commits whose fold outlives its request or its node.

use std::time::Duration;

use braid_types::Reason;
use tokio::sync::watch;

use super::backend::Backend;
use super::world::World;
use crate::catalog::Catalog;
use crate::context::Settings;
use crate::model::request_context::RequestContext;
use crate::operation::heads::commit_job::{CommitJob, get_commit_job};
use crate::record::commit_job;
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::view::scan_all;

impl Lake {
    /// Another process, which makes a job of a fold that is held up, and waits for it at most this many seconds.
    pub fn with_jobs(&self, wait: u64) -> Self {
        let settings = Settings {
            commit_job_after: Duration::from_millis(200),
            commit_job_wait: Duration::from_secs(wait),
            ..(*self.catalog.settings).clone()
        };
        Self { catalog: Catalog::new(self.catalog.parts.clone(), settings), world: self.world.clone() }
    }

    /// Makes reads and writes of ranges wait until the result is dropped.
    pub fn hold_ranges(&self) -> watch::Sender<()> {
        let (held, gate) = watch::channel(());
        *self.world.ranges.gate.lock() = Some(gate);
        held
    }

    pub async fn until_job(&self, is_running: bool) {
        while self.job().await.is_some() != is_running {
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }

    pub async fn job(&self) -> Option<CommitJob> {
        get_commit_job(&self.catalog, &repo(), &branch("main")).await.unwrap()
    }

    /// Starts a job whose request gives up at once. It waits until the result is dropped; later reads do not.
    pub async fn leave_job(&self, by: &RequestContext) -> watch::Sender<()> {
        let held = self.hold_ranges();
        let left = self
            .with_jobs(0)
            .catalog
            .commit(&SystemScope, &repo(), &self.commit_request("main", "m"), by)
            .await;
        assert_eq!(left.unwrap_err().reason(), Some(Reason::CommitRunning));
        *self.world.ranges.gate.lock() = None;
        held
    }

    pub async fn job_rows(&self) -> usize {
        let snapshot = self.catalog.snapshot().await.unwrap();
        scan_all(&snapshot, commit_job::range(None), |_, _| Ok(())).await.unwrap().len()
    }
}

/// A branch with the committed `a` and `c`, and the uncommitted `b`.
pub async fn changed() -> Lake {
    changed_on(Backend::chosen()).await
}

pub async fn changed_on(backend: Backend) -> Lake {
    let lake = Lake::over(World::on(backend).await).await;
    lake.stage("main", &[put("a", "1"), put("c", "1")]).await.unwrap();
    lake.commit("main").await;
    assert_eq!(lake.job_rows().await, 0);
    lake.put("main", "b", "1").await;
    lake.with_jobs(600)
}
