//! Object search. Ranges are searched through their indexes, also those of moved and imported directories. Staged entries are
//! tested one by one.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_kv::Snapshot;
use braid_policy::{PathFilter, PathScan};
use braid_search::{Hit, Index, IndexBuilder, Matches, Query, Results, SearchedRows};
use braid_tree::{Bounds, RangeDescriptor, Ranges, Record, visit_entries};
use braid_types::{ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, SearchOrder};
use bytes::Bytes;
use futures::TryStreamExt;
use futures::stream::FuturesUnordered;

use crate::context::Context;
use crate::operation::read::open::open_view;
use crate::operation::read::stat::objects_at;
use crate::ports::storage::Folder;
use crate::record::{RepositoryRecord, RepositoryState};
use crate::scope::Scope;
use crate::transaction::load::load_repository;
use crate::transaction::page::{Page, PageRequest, PageStart, invalid_token};
use crate::view::{LayerInterval, Layers, Object, Staged, View};

/// Number of ranges searched concurrently.
const AT_ONCE: usize = 64;

/// Stands for the total in the token of a page that did not count.
const UNCOUNTED: u64 = u64::MAX;

/// A search request.
#[derive(Debug, Clone)]
pub struct SearchRequest {
    /// Only paths that begin with it.
    pub prefix: PathPrefix,
    /// The query to match.
    pub query: Query,
    /// The order of the results.
    pub order: SearchOrder,
    /// Whether to count all matches. Otherwise a search in the order of paths stops at a full page.
    pub with_total: bool,
}

/// Returns one page of the matching objects, and their total number if it was counted. All pages read the same snapshot.
#[boxed]
pub async fn search_objects(
    context: &Context,
    scope: &dyn Scope,
    visible: &PathFilter,
    repository: &RepositoryName,
    reference: &RefExpression,
    request: &SearchRequest,
    page: &PageRequest,
) -> Result<(Page<Object>, Option<u64>)> {
    let SearchRequest { prefix, query, order, with_total } = request;
    let start = PageStart::open(
        context,
        page,
        &[
            "search",
            repository.as_str(),
            reference.text(),
            prefix.as_str(),
            query.text(),
            &format!("{order:?}"),
        ],
    )
    .await?;
    let (total, after) = start
        .after
        .as_deref()
        .map(|key| parse_cursor(key).ok_or_else(|| invalid_token(&page.token)))
        .transpose()?
        .unzip();
    let repository = load_repository(&start.snapshot, repository).await?;
    let (view, query) = (
        open_view(context, scope, &start.snapshot, &repository, reference).await?,
        query.under(prefix.as_str()),
    );
    // Tokens carry the total, so it is counted for one page at most.
    let total = total.flatten();
    let stops_early = *order == SearchOrder::Path && (total.is_some() || !with_total);
    let resumed = after.clone().filter(|_| stops_early).map(|after| after.path);
    let from = resumed.as_deref().unwrap_or(query.prefix().as_bytes());
    let mut search = Search {
        query: &query,
        view: &view,
        snapshot: &start.snapshot,
        results: Results::new(*order, after, page.limit() + 1),
        visible: visible.scan(),
        stops_early,
    };
    search.run(visible, context, &repository, from).await?;

    let (mut hits, counted) = search.results.finish();
    let (total, has_more) = (total.or((!stops_early).then_some(counted)), hits.len() > page.limit());
    hits.truncate(page.limit());
    let next_token = hits
        .last()
        .filter(|_| has_more)
        .map(|last| start.token_after(&cursor(total, last)))
        .unwrap_or_default();
    let shown = hits.iter().filter(|hit| ObjectPath::is_shown(&hit.path));
    let paths: Vec<_> = shown.map(|hit| ObjectPath::from_key(&hit.path)).collect();
    let items = objects_at(&view, start.snapshot, &repository, &paths).await?.into_iter().flatten().collect();
    Ok((Page { items, next_token }, total))
}

async fn search_range(
    context: &Context,
    visible: &PathFilter,
    repository: &RepositoryRecord,
    range: RangeDescriptor,
    query: Query,
    scope: SearchedRows,
) -> Result<Matches> {
    let index =
        context.indexes.try_get_with(&range.id, Box::pin(load_index(context, repository, &range))).await?;
    let visible = visible.clone();
    let search = move || {
        let (mut matches, mut scan) = (index.search(&query, scope)?, visible.scan());
        if !visible.is_all() {
            matches.retain(|path| scan.test(path).is_member)?;
        }
        Ok(matches)
    };
    context.pool().run(search).await
}

/// Reads the index of a range. One that is missing or damaged is built, and stored for all nodes.
async fn load_index(
    context: &Context,
    repository: &RepositoryRecord,
    range: &RangeDescriptor,
) -> Result<Arc<Index>> {
    let (id, store, name) =
        (range.id, context.files(repository, Folder::Search)?, Index::file_name(&range.id));
    if let Some(index) = Index::decode(range, &store.read(&name, 0..u32::MAX.into()).await?) {
        return Ok(Arc::new(index));
    }
    let (table, mut builder) = (context.ranges(repository).await?.range(&id).await?, IndexBuilder::default());
    let index = context
        .pool()
        .run(move || {
            visit_entries(&id, &table, |path, entry| builder.add(path, entry)).map(|()| builder.finish())
        })
        .await?;
    if repository.state == RepositoryState::Active
        && let Err(error) = store.write(&name, index.encode(&id)).await
    {
        tracing::warn!(repository = %repository.name, %error, "a search index was not stored");
    }
    Ok(Arc::new(index))
}

struct Search<'a> {
    query: &'a Query,
    view: &'a View,
    snapshot: &'a Arc<dyn Snapshot>,
    results: Results,
    visible: PathScan,
    /// Whether it can stop at a full page.
    stops_early: bool,
}

impl Search<'_> {
    async fn run(
        &mut self,
        visible: &PathFilter,
        context: &Context,
        repository: &RepositoryRecord,
        from: &[u8],
    ) -> Result<()> {
        let (mut running, mut started) = (FuturesUnordered::new(), 0);
        for piece in self.view.stack.pieces() {
            if piece.end().is_some_and(|end| end <= from) {
                continue;
            }
            if self.is_past(&piece.start()) {
                break;
            }
            let mut staged =
                StagedEntries::open(Layers::new(self.snapshot, &self.view.ranges, &piece), from).await?;
            if let Some((tree, interval)) = piece.tree() {
                let (store, start) = (&*self.view.ranges, interval.down(from));
                let mut ranges =
                    Ranges::open(store, tree, Bounds { from: Some(start.clone()), until: None }).await?;
                while let Some(range) = ranges.next(store).await? {
                    let first = range.min_key.clone().max(start.clone());
                    if !interval.has(&first) || self.is_past(&interval.up(first)) {
                        break;
                    }
                    let scope =
                        interval.scope(self.add_staged(&mut staged, Some((&range, &interval))).await?);
                    running.push(search_range(
                        context,
                        visible,
                        repository,
                        range,
                        self.query.clone(),
                        scope,
                    ));
                    let at_once = if self.stops_early { AT_ONCE.min(started / 2) } else { AT_ONCE };
                    started += 1;
                    if running.len() >= at_once
                        && let Some(matches) = running.try_next().await?
                    {
                        self.results.add_range(&matches)?;
                    }
                }
            }
            self.add_staged(&mut staged, None).await?;
        }
        while let Some(matches) = running.try_next().await? {
            self.results.add_range(&matches)?;
        }
        Ok(())
    }

    /// Searches the staged entries up to the end of a range, or all that are left. Returns their paths in the range.
    async fn add_staged(
        &mut self,
        staged: &mut StagedEntries,
        range: Option<(&RangeDescriptor, &LayerInterval)>,
    ) -> Result<Vec<Bytes>> {
        let mut paths = Vec::new();
        while let Some((key, value)) = staged
            .next
            .take_if(|(key, _)| range.is_none_or(|(range, interval)| interval.down(key) <= range.max_key))
            && !self.is_past(&key)
        {
            if range.is_some_and(|(range, interval)| interval.down(&key) >= range.min_key) {
                paths.push(key.clone());
            }
            if let Some(record) = value.map(|value| Record { key, value }) {
                let entry = record.entry_view()?;
                if self.query.matches(&record.key, &entry) && self.visible.test(&record.key).is_member {
                    self.results.add_entry(&record.key, &entry);
                }
            }
            staged.next = staged.rest.next().await?;
        }
        Ok(paths)
    }

    /// Returns whether this path and all later ones are irrelevant.
    fn is_past(&self, path: &[u8]) -> bool {
        let prefix = self.query.prefix().as_bytes();
        (path > prefix && !path.starts_with(prefix)) || (self.stops_early && !self.results.has_room(0, path))
    }
}

/// The staged entries of an interval that a search has not passed yet.
struct StagedEntries {
    next: Option<Staged>,
    rest: Layers,
}

impl StagedEntries {
    async fn open(mut rest: Layers, from: &[u8]) -> Result<Self> {
        rest.seek(from);
        Ok(Self { next: rest.next().await?, rest })
    }
}

fn cursor(total: Option<u64>, last: &Hit) -> Vec<u8> {
    [&total.unwrap_or(UNCOUNTED).to_be_bytes()[..], &last.rank.to_be_bytes(), &last.path].concat()
}

fn parse_cursor(cursor: &[u8]) -> Option<(Option<u64>, Hit)> {
    let (total, rest) = cursor.split_first_chunk()?;
    let (rank, path) = rest.split_first_chunk()?;
    let total = Some(u64::from_be_bytes(*total)).filter(|total| *total != UNCOUNTED);
    Some((total, Hit { rank: i64::from_be_bytes(*rank), path: path.to_vec() }))
}
