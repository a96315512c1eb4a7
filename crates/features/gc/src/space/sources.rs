//! What a census is told: the roots of a mark, the garbage that it has found, and the listing of the bucket.

use std::sync::Arc;
use std::sync::atomic::Ordering;

use braid_catalog::extend::{record, scan_all};
use braid_catalog::{Folder, RetentionRules, StoredObject};
use braid_gc::{Address, Attribution, Census, DuePosition, SpaceCounts, SpacePart, TreeState};
use braid_types::{CommitId, Result};

use super::SpaceProgress;
use crate::borrowers::tree_reader;
use crate::dry_run::DryRun;
use crate::mark::Marker;
use crate::memory::wait_for_gc_memory;
use crate::roots::Roots;
use crate::staged::StagedScan;
use crate::sweep::keys_of;
use crate::table_files::{attribute_table_files, list_table_garbage, table_key};

/// Marks the repository, and counts its parts.
pub(super) async fn take_census(
    run: &mut DryRun<'_>,
    retention: Option<RetentionRules>,
    progress: &SpaceProgress,
) -> Result<SpaceCounts> {
    let mut roots = run.mark(retention, false).await?;
    let (run, read) = (&*run, &progress.read);
    let _memory = wait_for_gc_memory(run.context, read).await?;
    let reader = tree_reader(run.context, run.repository).await?;
    let mut census = Census::new(&run.ledger, &reader, read, Arc::clone(&run.marker.places), table_key);
    add_condemned(&mut census, run).await?;
    add_staged(&mut census, StagedScan::new(run.context, run.repository, read, &mut roots)).await?;
    add_trees(&mut census, run, &roots).await?;
    attribute_table_files(run.context, run.repository, &mut census, read).await?;
    add_listing(&mut census, run, progress).await?;
    for file in
        Box::pin(list_table_garbage(run.context, run.repository, (&run.marker, &mut roots), read)).await?
    {
        census.attribute(&file.key, Attribution::for_garbage(file.grace_end, run.marker.now)).await?;
    }
    census.finish().await
}

async fn add_condemned(census: &mut Census<'_>, run: &DryRun<'_>) -> Result<()> {
    let mut files = run.ledger.due_files(i64::MAX).await?;
    files.retain(|file| !run.marker.dump.files.contains(&file.id));
    for file in files {
        for key in keys_of(file.id) {
            census.attribute(&key, SpacePart::Garbage.into()).await?;
        }
    }
    let mut position = Some(DuePosition::default());
    while let Some(from) = position {
        let (objects, next) = run.ledger.due_objects(&from, i64::MAX, &run.marker.places).await?;
        for object in objects {
            let Some((_, upload)) = Address::parse(&object.id) else { continue };
            census.attribute(&object.id, attribute_unused(&run.marker, upload)).await?;
        }
        position = next;
    }
    Ok(())
}

async fn add_staged(census: &mut Census<'_>, mut scan: StagedScan<'_>) -> Result<()> {
    loop {
        let mut entries = Vec::new();
        let mut collect = |address: &str, bytes: u64| entries.push((address.to_owned(), bytes));
        if !scan.visit_page_with_sizes(&mut collect).await? {
            return Ok(());
        }
        census.add_staged(entries).await?;
    }
}

async fn add_trees(census: &mut Census<'_>, run: &DryRun<'_>, roots: &Roots) -> Result<()> {
    // The snapshot of the roots may have expired.
    let snapshot = run.context.snapshot().await?;
    let tags =
        scan_all(&snapshot, record::tag::range(&run.repository.id, ""), |_, row| record::tag::decode(row))
            .await?;
    drop(snapshot);
    let find_tree = |commit: &CommitId| roots.graph.get(commit)?.tree;
    let mut heads = Vec::new();
    let mut layers = Vec::new();
    for (_, branch) in &roots.branches {
        heads.extend(find_tree(&branch.head).into_iter().chain(branch.base));
        layers.extend(branch.layer_trees());
    }
    let tagged = tags.iter().filter_map(find_tree).collect();
    let live = roots
        .trees()
        .into_iter()
        .filter_map(|(tree, state)| (state == TreeState::Live).then_some(tree))
        .collect();
    census.add_trees(heads, SpacePart::Current).await?;
    census.add_trees(tagged, SpacePart::Tagged).await?;
    census.add_trees(layers, SpacePart::Uncommitted).await?;
    census.add_trees(live, SpacePart::History).await
}

async fn add_listing(census: &mut Census<'_>, run: &DryRun<'_>, progress: &SpaceProgress) -> Result<()> {
    let scratch = [Folder::Gc.key(), run.ledger.stem()].concat();
    let mut after: Option<String> = None;
    progress.listed.store(0, Ordering::Relaxed);
    loop {
        let page = run.marker.store.own_objects(&run.repository.storage_namespace, after.as_deref()).await?;
        let Some(last) = page.last() else { return Ok(()) };
        after = Some(last.key.clone());
        for object in page {
            if !object.key.starts_with(&scratch) {
                census.add_listed(&object.key, object.size, attribute_listed(&run.marker, &object)).await?;
                progress.listed.fetch_add(1, Ordering::Relaxed);
            }
        }
    }
}

/// Returns the part of an object that no root has, and that the mark has not condemned.
fn attribute_listed(marker: &Marker<'_>, object: &StoredObject) -> Attribution {
    match Address::parse(&object.key) {
        Some((_, upload)) if marker.borrowed.pins.has_in_memory(upload) => SpacePart::Lent.into(),
        Some(_) if object.written < marker.own_since => SpacePart::Other.into(),
        // A mark lists a partition only once it receives no more uploads.
        Some((_, upload)) => attribute_unused(marker, upload),
        None if object.key.starts_with(Folder::Tables.key()) => SpacePart::Other.into(),
        None => SpacePart::OwnFiles.into(),
    }
}

fn attribute_unused(marker: &Marker<'_>, upload: Address) -> Attribution {
    Attribution::for_garbage(upload.time().min(marker.now) + marker.grace(), marker.now)
}
