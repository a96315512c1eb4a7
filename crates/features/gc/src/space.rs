//! Measuring what takes the space of a repository. A dry run finds the garbage, and a census then sorts all that the bucket holds.

mod sources;

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};

use braid_catalog::extend::{Context, has_legal_hold, load_repository, run_with_ticks};
use braid_gc::{Holding, SpaceCounts, SpacePart};
use braid_resources::shares::{Capacity, Slots, Tenant};
use braid_types::{RecentGarbage, RepositoryName, Result, Time};
use braid_wire::{RepositorySpace, SpaceAmount};
use futures::Stream;

use self::sources::take_census;
use crate::GcStore;
use crate::dry_run::DryRun;
use crate::plan::FilesRead;
use crate::roots::load_retention;

/// The measurements of one process. It runs one at a time, because two would take the memory that a collection needs.
pub struct SpaceMeasurements {
    pub(crate) turns: Slots,
}

impl Default for SpaceMeasurements {
    fn default() -> Self {
        Self { turns: Slots::new(Capacity { limit: 1, reserve: 0, light: 0 }) }
    }
}

#[derive(Default)]
struct SpaceProgress {
    has_turn: AtomicBool,
    read: FilesRead,
    listed: AtomicU64,
}

impl SpaceMeasurements {
    /// Measures a repository once it is the tenant's turn. Reports progress; the last report is the result.
    pub(crate) fn measure(
        &self,
        context: &Context,
        tenant: Tenant,
        name: RepositoryName,
        store: Arc<dyn GcStore>,
    ) -> impl Stream<Item = Result<RepositorySpace>> + Send + use<> {
        let (context, turns) = (context.clone(), self.turns.clone());
        async_stream::try_stream! {
            let progress = SpaceProgress::default();
            let work = async {
                let _turn = turns.take(tenant, 1).await;
                progress.has_turn.store(true, Ordering::Relaxed);
                compute_space(&context, &name, &*store, &progress).await
            };
            for await report in run_with_ticks(work) {
                let mut space = report?.unwrap_or_default();
                space.is_waiting = !progress.has_turn.load(Ordering::Relaxed);
                space.files_read = progress.read.count();
                space.objects_listed = progress.listed.load(Ordering::Relaxed);
                yield space;
            }
        }
    }
}

async fn compute_space(
    context: &Context,
    name: &RepositoryName,
    store: &dyn GcStore,
    progress: &SpaceProgress,
) -> Result<RepositorySpace> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let is_held = has_legal_hold(&snapshot, &repository).await?;
    let retention = load_retention(&snapshot, &repository.id).await?;
    drop(snapshot);
    let mut run = DryRun::open(context, &repository, store, &progress.read).await?;
    let mut counts = Box::pin(take_census(&mut run, retention.clone(), progress)).await;
    if run.reset_if_damaged(&counts) {
        counts = Box::pin(take_census(&mut run, retention.clone(), progress)).await;
    }
    run.close().await?;
    Ok(RepositorySpace { keeps_all_commits: retention.is_none(), is_held, ..convert_counts(&counts?) })
}

fn convert_counts(counts: &SpaceCounts) -> RepositorySpace {
    let convert = |Holding { objects, bytes }| SpaceAmount { objects, bytes };
    let amount = |part| convert(counts.get(part));
    let Holding { objects, bytes } = counts.get(SpacePart::Recent);
    RepositorySpace {
        total: convert(counts.listed),
        current: amount(SpacePart::Current),
        tagged: amount(SpacePart::Tagged),
        uncommitted: amount(SpacePart::Uncommitted),
        history: amount(SpacePart::History),
        garbage: amount(SpacePart::Garbage),
        recent: counts.recent_until.map(|until| RecentGarbage {
            objects,
            bytes,
            until: Time::from_seconds(until),
        }),
        lent: amount(SpacePart::Lent),
        own_files: amount(SpacePart::OwnFiles),
        other: amount(SpacePart::Other),
        imported: amount(SpacePart::Imported),
        borrowed: amount(SpacePart::Borrowed),
        inlined: amount(SpacePart::Inline),
        ..RepositorySpace::default()
    }
}
