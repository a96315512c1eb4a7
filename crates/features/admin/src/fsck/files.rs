//! Checks of the Parquet files that records name: packs, and segments of the change feed.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, FeedKey, Row, SegmentRecord, has_collected, load_packs, scan_all};
use braid_catalog::{Folder, RepositoryRecord};
use braid_files::{FileStore, Footer, Part, is_damage};
use braid_types::Result;
use futures::{StreamExt, TryStreamExt, stream};

use super::{FaultPlace, FsckFault};

/// Number of files that are checked concurrently.
const CHECKED_AT_ONCE: usize = 8;

/// Reads all packs of a repository, and returns a fault for each that is missing or damaged.
#[boxed]
pub(super) async fn check_packs(context: &Context, repository: &RepositoryRecord) -> Result<Vec<FsckFault>> {
    let footers = pack_footers(context, repository).await?;
    let mut faults = check_parquet_files(context, repository, Folder::Packs, &footers).await?;
    if !faults.is_empty() {
        // Packs may have been replaced and deleted meanwhile.
        let current = pack_footers(context, repository).await?;
        faults.retain(|fault| current.iter().any(|footer| fault.place == place_of(Folder::Packs, footer)));
    }
    Ok(faults)
}

/// Reads all files of a repository's change feed, and returns a fault for each that is missing or damaged.
#[boxed]
pub(crate) async fn check_feed_files(
    context: &Context,
    repository: &RepositoryRecord,
) -> Result<Vec<FsckFault>> {
    let (snapshot, segments) = (context.snapshot().await?, FeedKey::Segment.range(&repository.id));
    let footers = scan_all(&snapshot, segments, |_, row| Ok(SegmentRecord::from_row(row)?.footer)).await?;
    check_parquet_files(context, repository, Folder::Events, &footers).await
}

/// Returns whether lost packs of a repository can be rebuilt from its trees.
#[boxed]
pub(crate) async fn can_rebuild_packs(context: &Context, repository: &RepositoryRecord) -> Result<bool> {
    Ok(!has_collected(&context.snapshot().await?, repository).await?)
}

#[boxed]
async fn pack_footers(context: &Context, repository: &RepositoryRecord) -> Result<Vec<Part>> {
    Ok(load_packs(&context.snapshot().await?, repository).await?.manifest.footers())
}

#[boxed]
async fn check_parquet_files(
    context: &Context,
    repository: &RepositoryRecord,
    folder: Folder,
    footers: &[Part],
) -> Result<Vec<FsckFault>> {
    if footers.is_empty() {
        return Ok(Vec::new());
    }
    let store = context.files(repository, folder)?;
    let checks: Vec<_> = footers.iter().map(|footer| check_file(&*store, folder, footer)).collect();
    let faults: Vec<_> = stream::iter(checks).buffered(CHECKED_AT_ONCE).try_collect().await?;
    Ok(faults.into_iter().flatten().collect())
}

async fn check_file(store: &dyn FileStore, folder: Folder, footer: &Part) -> Result<Option<FsckFault>> {
    match read_file(store, footer).await {
        Err(error) if is_damage(&error) => {
            let what = "it is missing or damaged".to_owned();
            Ok(Some(FsckFault { place: place_of(folder, footer), offset: None, what }))
        }
        read => read.map(|()| None),
    }
}

/// Reads each column of a file, which verifies its checksum.
async fn read_file(store: &dyn FileStore, footer: &Part) -> Result<()> {
    let footer = Footer::read(store, footer).await?;
    for group in footer.groups() {
        Arc::clone(&footer).group(store, group, usize::MAX).await?;
    }
    Ok(())
}

fn place_of(folder: Folder, footer: &Part) -> FaultPlace {
    FaultPlace::FolderFile(folder, footer.name.clone())
}
