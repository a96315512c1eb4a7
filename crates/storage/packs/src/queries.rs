//! The changes of paths, from path rows and prefix rows together.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_types::{Error, Result};
use futures::stream::BoxStream;
use futures::{StreamExt, TryFutureExt, TryStreamExt, stream};

use crate::expansion::Expansion;
use crate::packs::{GroupRef, READS};
use crate::path_row::PathRow;
use crate::prefix_row::rows_in;
use crate::run::Row;
use crate::{Fingerprint, Packs, PathSpan, PrefixRow, Touch, Trees};

/// Number of a prefix row's changes that are returned together.
const GROUP_PATHS: usize = 4096;

type TouchGroups<'a> = BoxStream<'a, Result<Arc<[Touch]>>>;

/// How many of a prefix row's changes a query needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Extent {
    /// None.
    Nothing,
    /// The first in the span, which shows that there is one.
    First,
    /// All in the span.
    All,
}

impl Packs {
    /// Visits the changes of all packed commits to the paths of `span`, in no particular order. With [`Extent::All`] for
    /// each prefix row, these are all versions that the paths have ever had.
    pub async fn touches(
        &self,
        trees: &dyn Trees,
        span: &PathSpan,
        extent: &(dyn Fn(&PrefixRow) -> Extent + Sync),
        mut visit: impl FnMut(&Touch) + Send,
    ) -> Result<()> {
        let mut groups = self.touch_groups(trees, span, extent).await?;
        while let Some(touches) = groups.try_next().await? {
            let first = touches.partition_point(|touch| *touch.path() < *span.start);
            touches[first..].iter().take_while(|touch| span.reaches(touch.path())).for_each(&mut visit);
        }
        Ok(())
    }

    /// Returns the same changes in groups, which may also have other paths. Each group is sorted by path.
    pub async fn touch_groups<'a>(
        &'a self,
        trees: &'a dyn Trees,
        span: &'a PathSpan,
        extent: &(dyn Fn(&PrefixRow) -> Extent + Sync),
    ) -> Result<TouchGroups<'a>> {
        let groups = self.groups(span).await?.into_iter();
        let reads: Vec<_> = groups.map(|group| self.cache.touches_in(&*self.store, group)).collect();
        let rows = rows_in(self.prefixes(), span).into_iter().map(|row| (row, extent(row))).collect();
        Ok(stream::iter(reads).buffer_unordered(READS).chain(self.expand_all(trees, span, rows)).boxed())
    }

    /// Rows of which one path is needed are read concurrently. The others take turns, because each reads ahead.
    fn expand_all<'a>(
        &'a self,
        trees: &'a dyn Trees,
        span: &'a PathSpan,
        mut rows: Vec<(&'a PrefixRow, Extent)>,
    ) -> TouchGroups<'a> {
        rows.retain(|(_, extent)| *extent != Extent::Nothing);
        let (probed, whole): (Vec<_>, Vec<_>) =
            rows.into_iter().partition(|(_, extent)| *extent == Extent::First);
        let firsts = stream::iter(probed).map(move |(row, _)| self.expand(trees, span, row, 1).take(1));
        let others = stream::iter(whole).flat_map(move |(row, _)| self.expand(trees, span, row, GROUP_PATHS));
        firsts.flatten_unordered(READS).chain(others).boxed()
    }

    fn expand<'a>(
        &'a self,
        trees: &'a dyn Trees,
        span: &'a PathSpan,
        row: &'a PrefixRow,
        group_paths: usize,
    ) -> TouchGroups<'a> {
        let next_group = move |mut expansion: Expansion<'a>| async move {
            let mut group = Vec::new();
            while group.len() < group_paths
                && let Some(change) = expansion.next().await?
            {
                group.push(Touch::new(row.position, change.path, change.new.as_ref(), change.is_merged));
            }
            Ok::<_, Error>((!group.is_empty()).then(|| (Arc::<[Touch]>::from(group), expansion)))
        };
        let opened = Expansion::open(self, trees, row, span);
        opened.map_ok(move |expansion| stream::try_unfold(expansion, next_group)).try_flatten_stream().boxed()
    }

    /// Returns for each position the number of paths at which the commit has this content. Reads all path
    /// packs, and expands all prefix rows.
    #[boxed]
    pub async fn copies(&self, trees: &dyn Trees, content: &Fingerprint) -> Result<Vec<i64>> {
        let graph = self.graph();
        let read = |(footer, number): GroupRef| footer.group(&*self.store, number, usize::MAX);
        let reads: Vec<_> = self.groups(&PathSpan::default()).await?.into_iter().map(read).collect();
        let mut groups = stream::iter(reads).buffer_unordered(READS);
        let mut copies = vec![0; graph.positions().len()];
        while let Some(group) = groups.try_next().await? {
            for row in PathRow::read(group)? {
                copies[row.touch.position as usize] += row.copies_added(content);
            }
        }
        for row in self.prefixes() {
            let mut expansion = Expansion::open(self, trees, row, &PathSpan::default()).await?;
            while let Some(change) = expansion.next().await? {
                copies[row.position as usize] += change.copies_added(content);
            }
        }
        for position in graph.positions() {
            if let Some(parent) = graph.parents(position).first() {
                copies[position as usize] += copies[*parent as usize];
            }
        }
        Ok(copies)
    }

    async fn groups(&self, span: &PathSpan) -> Result<Vec<GroupRef>> {
        self.cache.path_groups(&*self.store, &self.manifest.paths, span).await
    }
}
