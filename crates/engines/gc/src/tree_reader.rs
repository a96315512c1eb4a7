//! A reader of tree files that bypasses the caches, which a collection would flood.

use std::collections::HashSet;
use std::pin::pin;
use std::sync::Arc;
use std::time::Duration;

use braid_boxed::boxed;
use braid_tree::{EntryView, FileId, Metarange, Pool, RangeStore, TreeError, open_range, visit_entries};
use braid_types::{MetarangeId, RangeId, Result};
use futures::{StreamExt, TryStreamExt, stream};

use crate::address::Address;

/// Number of files read concurrently.
pub(crate) const READ_AHEAD: usize = 8;

/// A receiver of progress reports from long-running work.
#[boxed]
pub trait Progress: Send + Sync {
    /// Called after each step, with the number of files that it read. An error stops the work.
    async fn step(&self, files_read: u64) -> Result<()>;
}

/// Waits for `work`, and reports a step each second, by which a job keeps its lease.
pub async fn with_steps<T>(progress: &dyn Progress, work: impl Future<Output = Result<T>>) -> Result<T> {
    let mut work = pin!(work);
    loop {
        match tokio::time::timeout(Duration::from_secs(1), &mut work).await {
            Ok(ended) => return ended,
            Err(_) => progress.step(0).await?,
        }
    }
}

/// A reader of one repository's trees.
#[derive(Clone)]
pub struct TreeReader {
    /// The store that holds the files.
    pub ranges: Arc<dyn RangeStore>,
    /// The thread pool that decodes them.
    pub pool: Pool,
}

/// Maps the error for a missing file to `None`.
pub(crate) fn if_present<T>(read: Result<T, TreeError>) -> Result<Option<T>> {
    match read {
        Err(TreeError::Missing { .. }) => Ok(None),
        read => Ok(Some(read?)),
    }
}

impl TreeReader {
    /// Returns a metarange and the size of its file; `None` if it is missing.
    pub(crate) async fn metarange(&self, id: MetarangeId) -> Result<Option<(Arc<Metarange>, u64)>> {
        let Some(file) = if_present(self.ranges.file(id.into()).await)? else {
            // It may not be durable yet.
            return Ok(if_present(self.ranges.metarange(&id).await)?.map(|metarange| (metarange, 0)));
        };
        let bytes = file.len() as u64;
        Ok(Some((Arc::new(self.pool.run(move || Metarange::decode(&id, file)).await?), bytes)))
    }

    /// Applies `pick` to the entries of a range, and returns the results and the size of its file; `None` if
    /// it is missing.
    pub(crate) async fn entries<T: Send + 'static>(
        &self,
        id: RangeId,
        mut pick: impl FnMut(&[u8], &EntryView<'_>) -> Option<T> + Send + 'static,
    ) -> Result<Option<(Vec<T>, u64)>> {
        let table = match if_present(self.ranges.file(id.into()).await)? {
            Some(file) => Some(open_range(&id, file)?),
            None => if_present(self.ranges.range(&id).await)?,
        };
        let Some(table) = table else { return Ok(None) };
        let read = move || {
            let mut picked = Vec::new();
            visit_entries(&id, &table, |path, entry| picked.extend(pick(path, entry)))?;
            Ok(Some((picked, table.file().len() as u64)))
        };
        self.pool.run(read).await
    }

    /// Adds the files of trees to `seen`, without reading the pages that are in it already. Returns the ranges that were added, and
    /// a metarange file that is missing, if any.
    pub(crate) async fn unseen_ranges(
        &self,
        mut trees: Vec<MetarangeId>,
        seen: &mut HashSet<FileId>,
        progress: &dyn Progress,
    ) -> Result<(Vec<RangeId>, Option<FileId>)> {
        trees.retain(|tree| seen.insert((*tree).into()));
        let (mut level, mut ranges, mut missing) = (trees, Vec::new(), None);
        let read = |id| async move { self.metarange(id).await.map(|read| (id, read)) };
        while !level.is_empty() {
            let mut reads = stream::iter(std::mem::take(&mut level)).map(read).buffered(READ_AHEAD);
            while let Some((id, read)) = reads.try_next().await? {
                let Some((metarange, _)) = read else {
                    missing = Some(id.into());
                    continue;
                };
                for (file, _) in metarange.files().filter(|(file, _)| seen.insert(*file)) {
                    match file {
                        FileId::Metarange(page) => level.push(page),
                        FileId::Range(range) => ranges.push(range),
                    }
                }
                progress.step(1).await?;
            }
        }
        Ok((ranges, missing))
    }

    /// Calls `visit` with each upload address in a tree. Skips the files in `seen`, and adds the others to
    /// it. Returns a file that is missing, if any.
    #[boxed]
    pub async fn visit_uploads(
        &self,
        tree: MetarangeId,
        seen: &mut HashSet<FileId>,
        progress: &dyn Progress,
        visit: &mut (dyn FnMut(&str) + Send),
    ) -> Result<Option<FileId>> {
        self.visit_addresses(tree, |address| Address::parse(address).is_some(), seen, progress, visit).await
    }

    /// Like [`visit_uploads`](Self::visit_uploads), for the addresses that are wanted.
    pub async fn visit_addresses(
        &self,
        tree: MetarangeId,
        is_wanted: fn(&str) -> bool,
        seen: &mut HashSet<FileId>,
        progress: &dyn Progress,
        visit: &mut (dyn FnMut(&str) + Send),
    ) -> Result<Option<FileId>> {
        let (new, mut missing) = self.unseen_ranges(vec![tree], seen, progress).await?;
        let read = |id| async move {
            let wanted = move |_: &[u8], entry: &EntryView<'_>| {
                is_wanted(entry.address).then(|| entry.address.to_owned())
            };
            self.entries(id, wanted).await.map(|read| (id, read))
        };
        let mut reads = stream::iter(new).map(read).buffered(READ_AHEAD);
        while let Some((id, read)) = reads.try_next().await? {
            match read {
                Some((addresses, _)) => addresses.iter().for_each(|address| visit(address)),
                None => missing = Some(id.into()),
            }
            progress.step(1).await?;
        }
        Ok(missing)
    }
}
