//! Opening the packs of one manifest, and caching their parts.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_files::{FileStore, Footer};
use braid_resources::memory_budget::{CacheKind, budget};
use braid_resources::memory_cache::{AsyncCache, CacheBuilder};
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use futures::future::{join, join_all, try_join};
use futures::{StreamExt, TryStreamExt, stream};

use crate::commit_row::{GRAPH_COLUMNS, LINK_COLUMN};
use crate::graph::GraphPart;
use crate::manifest::{PackFile, Run, files};
use crate::path_row::TOUCH_COLUMNS;
use crate::run::Row;
use crate::{Graph, Manifest, PrefixRow, Touch};

/// Maximum number of requests in flight for one query.
pub(crate) const READS: usize = 16;

/// A row group of a file.
pub(crate) type GroupRef = (Arc<Footer>, usize);

/// A cache of decoded parts of packs of all repositories, keyed by file name, which is unique. Cheap to
/// clone.
#[derive(Clone)]
pub struct PackCache {
    /// Keyed by the name of the newest file.
    graphs: AsyncCache<String, Arc<Graph>, Error>,
    /// Keyed by the name of the newest file.
    prefixes: AsyncCache<String, Arc<[PrefixRow]>, Error>,
    footers: AsyncCache<String, Arc<Footer>, Error>,
    touches: AsyncCache<(Arc<str>, usize), Arc<[Touch]>, Error>,
}

impl Default for PackCache {
    fn default() -> Self {
        let of_graph = |_: &_, graph: &Arc<Graph>| graph.weight();
        let of_footer = |_: &_, footer: &Arc<Footer>| footer.metadata.memory_size();
        let of_touches = |_: &_, touches: &Arc<[Touch]>| {
            touches.iter().map(|touch| size_of::<Touch>() + touch.path().len()).sum::<usize>()
        };
        let of_prefixes = |_: &_, rows: &Arc<[PrefixRow]>| rows.iter().map(Row::weight).sum::<usize>();
        let change_bytes = budget().cache_bytes(CacheKind::PackPaths);
        Self {
            prefixes: CacheBuilder::new(change_bytes / 4).lru().weigher(of_prefixes).build_async(),
            // A new graph must be admitted, however often the one that it replaces was used.
            graphs: CacheBuilder::new(budget().cache_bytes(CacheKind::PackGraphs))
                .lru()
                .weigher(of_graph)
                .build_async(),
            footers: CacheBuilder::new(budget().cache_bytes(CacheKind::PackFooters))
                .weigher(of_footer)
                .build_async(),
            touches: CacheBuilder::new(change_bytes / 4 * 3).weigher(of_touches).build_async(),
        }
    }
}

/// The paths from `start` (inclusive) to `end` (exclusive). The default covers all paths.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct PathSpan {
    /// The first path.
    pub start: Bytes,
    /// `None` for no end.
    pub end: Option<Bytes>,
}

impl PathSpan {
    /// Returns whether it has a path.
    pub fn contains(&self, path: &[u8]) -> bool {
        self.overlaps(path, path)
    }

    /// Returns whether `path` comes before the end.
    pub(crate) fn reaches(&self, path: &[u8]) -> bool {
        self.end.as_ref().is_none_or(|end| *path < **end)
    }

    pub(crate) fn intersection(&self, other: &Self) -> Self {
        let end = self.end.iter().chain(&other.end).min().cloned();
        Self { start: self.start.clone().max(other.start.clone()), end }
    }

    fn overlaps(&self, first: &[u8], last: &[u8]) -> bool {
        *self.start <= *last && self.reaches(first)
    }
}

/// The packs of a repository. Every method fails with [`Code::Corrupt`] if a file is missing or damaged.
pub struct Packs {
    pub(crate) store: Arc<dyn FileStore>,
    pub(crate) manifest: Manifest,
    pub(crate) cache: PackCache,
    prefixes: Arc<[PrefixRow]>,
    graph: Arc<Graph>,
}

impl PackCache {
    /// Opens the packs of a manifest, and reads their graph.
    #[boxed]
    pub async fn open(&self, store: Arc<dyn FileStore>, manifest: Manifest) -> Result<Packs> {
        self.open_for(store, manifest, &[]).await
    }

    /// The same for a caller that will ask for the [changes](Packs::touches) of `spans`. If the graph must be read, the first of
    /// them are read meanwhile.
    #[boxed]
    pub async fn open_for(
        &self,
        store: Arc<dyn FileStore>,
        manifest: Manifest,
        spans: &[PathSpan],
    ) -> Result<Packs> {
        let newest = files(&manifest.graph).last().map(|file| file.name.clone()).unwrap_or_default();
        let read = async {
            let prefetches = spans.iter().take(READS).map(|span| self.prefetch(&*store, &manifest, span));
            join(join_all(prefetches), self.read_graph(&store, &manifest)).await.1
        };
        let graph = self.graphs.try_get_with(&newest, Box::pin(read));
        let (graph, prefixes) = try_join(graph, self.read_prefixes(&*store, &manifest)).await?;
        Ok(Packs { graph, prefixes, store, manifest, cache: self.clone() })
    }

    async fn read_prefixes(&self, store: &dyn FileStore, manifest: &Manifest) -> Result<Arc<[PrefixRow]>> {
        let Some(newest) = files(&manifest.prefixes).last() else { return Ok(Arc::default()) };
        let read = async {
            let mut rows = Vec::new();
            for (footer, number) in self.groups(store, files(&manifest.prefixes).collect()).await? {
                rows.extend(PrefixRow::read(footer.group(store, number, usize::MAX).await?)?);
            }
            Ok::<_, Error>(rows.into())
        };
        self.prefixes.try_get_with(&newest.name, Box::pin(read)).await
    }

    /// Reads and decodes each row group in a task of its own.
    async fn read_graph(&self, store: &Arc<dyn FileStore>, manifest: &Manifest) -> Result<Arc<Graph>> {
        let groups = self.groups(&**store, files(&manifest.graph).collect()).await?;
        let read = |(footer, number): GroupRef| {
            let store = Arc::clone(store);
            let columns = if footer.has_values(number, LINK_COLUMN) { usize::MAX } else { GRAPH_COLUMNS };
            let part = async move { GraphPart::read(footer.group(&*store, number, columns).await?) };
            let stopped =
                |error| Error::new(Code::Internal, "packs", format!("cannot read the graph packs: {error}"));
            async move { tokio::spawn(part).await.map_err(stopped)? }
        };
        let reads: Vec<_> = groups.into_iter().map(read).collect();
        Ok(Arc::new(Graph::of(stream::iter(reads).buffered(READS).try_collect().await?)))
    }

    /// Caches the first changes of a span. A failure is met again by the read that needs them.
    async fn prefetch(&self, store: &dyn FileStore, manifest: &Manifest, span: &PathSpan) {
        let groups = self.path_groups(store, &manifest.paths, span).await.unwrap_or_default();
        join_all(groups.into_iter().take(READS).map(|group| self.touches_in(store, group))).await;
    }

    /// Returns the row groups that may have changes in `span`.
    pub(crate) async fn path_groups(
        &self,
        store: &dyn FileStore,
        runs: &[Run],
        span: &PathSpan,
    ) -> Result<Vec<GroupRef>> {
        let files = files(runs).filter(|file| span.overlaps(&file.first_path, &file.last_path)).collect();
        let mut groups = self.groups(store, files).await?;
        groups.retain(|(footer, number)| {
            footer.bounds(*number).is_none_or(|(first, last)| span.overlaps(first, last))
        });
        Ok(groups)
    }

    pub(crate) async fn touches_in(
        &self,
        store: &dyn FileStore,
        (footer, number): GroupRef,
    ) -> Result<Arc<[Touch]>> {
        let key = (Arc::clone(&footer.name), number);
        let read = async {
            let mut group = footer.group(store, number, TOUCH_COLUMNS).await?;
            Ok::<_, Error>(Touch::read(&mut group)?.into())
        };
        self.touches.try_get_with(&key, read).await
    }

    /// Returns the row groups of these files, in order.
    pub(crate) async fn groups(&self, store: &dyn FileStore, files: Vec<&PackFile>) -> Result<Vec<GroupRef>> {
        let reads: Vec<_> =
            files.into_iter().map(|file| self.footers.try_get_with(&file.name, file.footer(store))).collect();
        let footers: Vec<_> = stream::iter(reads).buffered(READS).try_collect().await?;
        Ok(footers
            .iter()
            .flat_map(|footer| footer.groups().map(|number| (Arc::clone(footer), number)))
            .collect())
    }
}

impl Packs {
    /// Returns the manifest.
    pub fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Returns the packed commits.
    pub fn graph(&self) -> &Arc<Graph> {
        &self.graph
    }

    /// Returns the prefix rows, sorted by prefix and position.
    pub fn prefixes(&self) -> &[PrefixRow] {
        &self.prefixes
    }

    /// Checks that the store has every file by reading its footer.
    #[boxed]
    pub async fn check(&self) -> Result<()> {
        let reads: Vec<_> = self.manifest.files().map(|file| file.footer(&*self.store)).collect();
        stream::iter(reads).buffered(READS).map_ok(drop).try_collect().await
    }

    /// Returns the number of changes in the files that lie entirely in `span`. This lower bound needs no
    /// request.
    pub fn least_changes(&self, span: &PathSpan) -> u64 {
        let inside = files(&self.manifest.paths)
            .filter(|file| span.start <= file.first_path && span.reaches(&file.last_path));
        inside.map(|file| file.rows).sum()
    }
}
