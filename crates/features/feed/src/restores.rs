//! Telling the readers of a feed about a restore.
//!
//! A reader that keeps its own position is refused if that position was lost. The positions of consumers and webhooks
//! go back with the backup, so they learn of the restore from an event.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, FeedHead, FeedKey, Row, SegmentRecord, finish, is_standby, load_feed_head, load_ownership,
    repeat_if_unknown, retire_files, retry, scan_all,
};
use braid_catalog::{Folder, RepositoryRecord};
use braid_types::{Event, EventKind, RepositoryId, Result};

use crate::epochs::Epochs;

const MESSAGE: &str = "The repository was restored to an earlier state. Start again from a snapshot.";

pub(super) async fn load_feed_epochs(context: &Context, id: &RepositoryId) -> Result<Epochs> {
    // A later lineage than the state's would begin its epoch too early.
    let lineage = context.parts.kv.lineage();
    Ok(Epochs::new(id, &load_feed_head(&context.snapshot().await?, id).await?, lineage))
}

/// Begins a new epoch in a feed whose rows were just restored.
pub async fn begin_feed_epoch(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    edit_feed_head(context, repository, &|head| {
        let mut epochs = Epochs::new(&repository.id, head, head.lineage);
        epochs.begin(head.end, u32::from_be_bytes(context.random().bytes()));
        (head.epochs, head.lineage) = (epochs.later().to_vec(), context.parts.kv.lineage());
        head.owes_restore_event = true;
    })
    .await?;
    // The original may still need the file of a segment that it had begun.
    context.write_rows(vec![(FeedKey::Intent.key(&repository.id, "", 0), None)]).await
}

/// Stores the epochs of a feed whose rows were just moved here, from a store with this lineage.
pub async fn adopt_feed(context: &Context, repository: &RepositoryRecord, lineage: u32) -> Result<()> {
    let own = context.parts.kv.lineage();
    if (lineage, own) == (0, 0) {
        return Ok(());
    }
    edit_feed_head(context, repository, &|head| {
        (head.epochs, head.lineage) = (Epochs::new(&repository.id, head, lineage).later().to_vec(), own);
    })
    .await
}

/// Makes the next event of a feed tell readers that changes which they have seen may be gone.
pub async fn queue_restore_event(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    edit_feed_head(context, repository, &|head| head.owes_restore_event = true).await
}

/// Returns the event about a restore if it is due. A standby that is only read keeps the feed of its backup.
pub(super) async fn restore_event(
    context: &Context,
    head: &FeedHead,
    has_changes: bool,
) -> Result<Option<Event>> {
    let is_due = match head.owes_restore_event {
        true => has_changes || !is_standby(context).await?,
        false => has_changes && head.lineage != context.parts.kv.lineage() && is_behind(context).await?,
    };
    Ok(is_due.then(|| Event {
        message: MESSAGE.to_owned(),
        ..Event::new(EventKind::FeedIncomplete, context.now())
    }))
}

/// Returns whether the store is known to lack changes that readers may have seen.
async fn is_behind(context: &Context) -> Result<bool> {
    Ok(load_ownership(&context.snapshot().await?).await?.copied.is_some_and(|copied| copied.is_behind))
}

/// Retires the segments that the previous primary wrote after the backup. No row names them, so they would never expire.
#[boxed]
pub async fn retire_foreign_segments(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let (id, mut names) = (&repository.id, context.files(repository, Folder::Events)?.list().await?);
    let (snapshot, epochs, folder) =
        (context.snapshot().await?, load_feed_epochs(context, id).await?, format!("{id}/"));
    let used = scan_all(&snapshot, FeedKey::Segment.range(id), |_, row| {
        Ok(SegmentRecord::from_row(row)?.footer.name)
    });
    let used: HashSet<String> = used.await?.into_iter().collect();
    names.retain(|name| {
        !used.contains(name) && name.strip_prefix(&folder).is_some_and(|file| epochs.is_of_other_epoch(file))
    });
    retire_files(context, repository, Folder::Events, names).await
}

async fn edit_feed_head(
    context: &Context,
    repository: &RepositoryRecord,
    edit: &(dyn Fn(&mut FeedHead) + Sync),
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        let mut head = load_feed_head(&txn, &repository.id).await?;
        edit(&mut head);
        txn.put(FeedKey::Head.key(&repository.id, "", 0), head.to_row());
        repeat_if_unknown(finish(txn, repository.name.as_str()).await)
    })
    .await
}
