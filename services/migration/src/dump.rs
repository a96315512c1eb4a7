//! Asking lakeFS for a dump of a repository's commits and refs, which it writes to its bucket.

use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::RefsManifest;
use braid_types::Result;
use serde::Deserialize;

use crate::lakefs::{Call, TIMEOUT};
use crate::{LakeFs, refusal};

/// The shortest and the longest pause between two looks at a task.
const PAUSES: (Duration, Duration) = (Duration::from_millis(5), Duration::from_secs(1));

#[derive(Deserialize)]
struct Task {
    id: String,
}

#[derive(Deserialize)]
struct Status {
    done: bool,
    error: Option<String>,
    refs: Option<Dump>,
}

#[derive(Deserialize)]
struct Dump {
    commits_meta_range_id: String,
    branches_meta_range_id: String,
    tags_meta_range_id: String,
}

/// A dump may take minutes, and a load balancer often ends a request after one. So it runs as a task wherever lakeFS can keep one.
#[boxed]
pub(crate) async fn write(lakefs: &LakeFs, repository: &str) -> Result<RefsManifest> {
    let dump: Dump = match submit(lakefs, repository).await? {
        Some(task) => await_task(lakefs, repository, &task).await?,
        None => lakefs.put(Call::to(&["repositories", repository, "refs", "dump"])).await?,
    };
    Ok(RefsManifest {
        commits: dump.commits_meta_range_id.parse()?,
        branches: dump.branches_meta_range_id.parse()?,
        tags: dump.tags_meta_range_id.parse()?,
    })
}

/// Returns the id of a new task. There is none before lakeFS 1.3, and none if its database refuses all writes.
#[boxed]
pub(crate) async fn submit(lakefs: &LakeFs, repository: &str) -> Result<Option<String>> {
    let task: Option<Task> = lakefs.try_post(Call::to(&["repositories", repository, "dump"])).await?;
    Ok(task.map(|task| task.id))
}

#[boxed]
async fn await_task(lakefs: &LakeFs, repository: &str, task: &str) -> Result<Dump> {
    let call = Call { path: &["repositories", repository, "dump"], query: &[("task_id", task)] };
    let mut waited = Duration::ZERO;
    while waited < TIMEOUT {
        let pause = (waited / 4).clamp(PAUSES.0, PAUSES.1);
        tokio::time::sleep(pause).await;
        waited += pause;
        match lakefs.get::<Status>(call).await? {
            Status { done: false, .. } => {}
            Status { error: None, refs: Some(dump), .. } if !dump.tags_meta_range_id.is_empty() => {
                return Ok(dump);
            }
            Status { error, .. } => {
                let cause = error.unwrap_or_else(|| "see its log".to_owned());
                return Err(refusal(format!("lakeFS has failed to dump it: {}", cause.escape_debug())));
            }
        }
    }
    Err(refusal(format!("lakeFS has not dumped it within {TIMEOUT:?}: look for the task {task} in its log")))
}
