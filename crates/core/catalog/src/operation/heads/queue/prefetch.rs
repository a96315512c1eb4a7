//! Reading together what several requests would read one after the other.

use std::collections::BTreeSet;
use std::sync::Arc;

use braid_kv::{Prefetch, Snapshot};
use braid_stopwatch::Part;
use braid_types::{BranchName, Result};
use bytes::Bytes;
use futures::future::BoxFuture;
use futures::{FutureExt, StreamExt, stream};

use super::request::HeadRequest;
use crate::context::Context;
use crate::operation::heads::merge::warm_source;
use crate::record::setting::{self, Setting};
use crate::record::{self, staged};
use crate::view::FIRST_PAGE;

/// Number of merge sources prefetched concurrently.
const AHEAD: usize = 16;

/// Returns a snapshot, with the keys that the requests are expected to need prefetched, and one more.
pub(super) async fn read(
    context: &Context,
    requests: &[&HeadRequest],
    more: Option<Bytes>,
) -> Result<Arc<dyn Snapshot>> {
    let mut keys: BTreeSet<Bytes> = more.into_iter().collect();
    for request in requests {
        keys.insert(request.key());
        keys.extend(request.route.term().map(|term| term.key.clone()));
        for step in &request.steps {
            keys.insert(record::repository::key(&step.repository));
            if let Some(repository) = context.known_repository(&step.repository) {
                let source = step.update.source().and_then(|source| BranchName::new(source.base()).ok());
                let branches = step.update.branch().into_iter().chain(&source);
                keys.extend(branches.map(|name| record::branch::key(&repository.id, name)));
                // A merge reads the repository's options for tables.
                keys.extend(step.update.source().map(|_| setting::key(&repository.id, Setting::Metadata)));
                let committed = step.update.branch().filter(|_| step.update.commits_layers());
                keys.extend(committed.map(|name| record::commit_job::key(&repository.id, name)));
            }
        }
    }
    let mut reads = Prefetch::keys(keys);
    if let Some(step) = requests.first().and_then(|request| request.steps.first())
        && let Some(hint) = step.update.branch().and_then(|name| context.hints().of(&step.repository, name))
    {
        reads = match step.update.can_defer_seal() {
            true => reads.scans([staged::start(&hint.open, FIRST_PAGE)]).scans(hint.stager_scans()),
            false => reads.scans([staged::start(&hint.open, 1)]),
        };
    }
    context.snapshot_with(reads).await
}

/// Reads the trees of the requests' sources. Errors are ignored here and recur during planning.
pub(super) async fn warm(context: &Context, snapshot: &Arc<dyn Snapshot>, requests: &[&HeadRequest]) {
    let mut reads: Vec<BoxFuture<'_, Result<()>>> = Vec::new();
    for step in requests.iter().flat_map(|request| &request.steps) {
        reads.extend(
            step.update
                .source()
                .map(|source| warm_source(context, snapshot, &step.repository, source).boxed()),
        );
    }
    if reads.len() > 1 {
        let _activity = Part::Trees.begin();
        let mut reads = stream::iter(reads).buffer_unordered(AHEAD);
        while reads.next().await.is_some() {}
    }
}
