//! Searching other repositories for addresses of a repository's data.
//!
//! The search covers everything readable: every commit's tree, the trees below branches' layers, and staged
//! entries. Files are content-addressed, so each is searched once, however many trees and repositories share
//! it.

use std::collections::HashSet;
use std::sync::Arc;

use braid_catalog::extend::{
    BranchRecord, Context, GcDeadline, GcKey, Row, gc, is_gone, load_expiry, record, staged,
};
use braid_catalog::{ImportSource, RepositoryRecord};
use braid_feature_exchange::{ImportRecord, ImportState, import};
use braid_kv::{KeyRange, ScanOptions};
use braid_tree::{FileId, Metarange, RangeStore, TreeId, find_entry};
use braid_types::{Code, Error, MetarangeId, RepositoryId, Result, StagingToken, Time};
use bytes::Bytes;
use futures::{StreamExt, TryStreamExt, stream};

/// Number of rows read at once.
const ROWS: usize = 1000;

/// Number of files searched concurrently.
const FILES: usize = 8;

/// A search in progress. It holds the set of visited file names and a few files in memory.
pub(super) struct ReferenceSearch {
    context: Context,
    /// The repository that owns the data.
    owner: RepositoryRecord,
    /// The address prefixes of the data.
    places: Vec<String>,
    met: HashSet<[u8; 32]>,
    searched: u64,
    /// The key of the most recently started repository; `None` before the first one.
    after: Option<Bytes>,
    under_way: Option<Repository>,
    includes_links: bool,
}

/// A repository that is searched.
struct Repository {
    record: RepositoryRecord,
    ranges: Arc<dyn RangeStore>,
    rows: Vec<Rows>,
    files: Vec<FileId>,
}

/// Records that are still to be read.
struct Rows {
    kind: Kind,
    range: KeyRange,
}

#[derive(Clone, Copy)]
enum Kind {
    Commits,
    Branches,
    Imports,
    Links,
    Staged(StagingToken),
}

impl ReferenceSearch {
    pub(super) fn new(context: &Context, owner: &RepositoryRecord, places: Vec<String>) -> Self {
        Self {
            context: context.clone(),
            owner: owner.clone(),
            places,
            met: HashSet::new(),
            searched: 0,
            after: None,
            under_way: None,
            includes_links: false,
        }
    }

    /// From now on, also fails for links that were announced and may not be staged yet.
    pub(super) fn include_links(&mut self) {
        self.includes_links = true;
    }

    /// Advances the search and returns the number of files searched; `None` when it is complete. Later calls
    /// search what was written since.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] names what uses the data; store errors.
    pub(super) async fn next(&mut self) -> Result<Option<u64>> {
        if let Some(repository) = self.under_way.take() {
            self.search(repository).await?;
        } else if !self.begin_next().await? {
            return Ok(None);
        }
        Ok(Some(self.searched))
    }

    /// Takes the next repository; `false` after the last one.
    async fn begin_next(&mut self) -> Result<bool> {
        let all = record::repository::range("");
        let range = self.after.take().map_or_else(|| all.clone(), |after| all.after(&after));
        let snapshot = self.context.snapshot().await?;
        let rows = snapshot.scan(&range, ScanOptions::first(1)).await?;
        let Some((key, row)) = rows.into_iter().next() else { return Ok(false) };
        let found = RepositoryRecord::decode(record::repository::parse_key(&key)?, &row)?;
        self.after = Some(key);
        if found.id == self.owner.id || is_gone(&snapshot, &found).await? {
            return Ok(true);
        }
        if self.places.iter().any(|place| format!("{}/", found.storage_namespace).starts_with(place)) {
            return Err(self.used(&found, "its storage namespace is inside"));
        }
        let ranges = self.context.ranges(&found).await?;
        let mut rows = Rows::of(&found.id);
        if self.includes_links {
            rows.push(Rows { kind: Kind::Links, range: GcKey::Borrowed.range(&found.id) });
        }
        self.under_way = Some(Repository { record: found, ranges, rows, files: Vec::new() });
        Ok(true)
    }

    async fn search(&mut self, mut repository: Repository) -> Result<()> {
        if !repository.files.is_empty() {
            self.search_files(&mut repository).await?;
        } else if let Some(rows) = repository.rows.pop() {
            self.read_rows(&mut repository, rows).await?;
        } else {
            return Ok(());
        }
        self.under_way = Some(repository);
        Ok(())
    }

    async fn read_rows(&mut self, repository: &mut Repository, rows: Rows) -> Result<()> {
        let Rows { kind, range } = rows;
        let snapshot = self.context.snapshot().await?;
        let found = snapshot.scan(&range, ScanOptions::first(ROWS)).await?;
        if let Some((last, _)) = found.last().filter(|_| found.len() == ROWS) {
            repository.rows.push(Rows { kind, range: range.after(last) });
        }
        for (key, row) in &found {
            match kind {
                Kind::Commits => {
                    let id = record::commit::parse_key(&repository.record.id, key)?;
                    let tree = record::commit::decode(&id, row)?.metarange;
                    let is_kept = match (load_expiry(&snapshot, &repository.record, &id).await?, tree) {
                        (Some(expiry), Some(tree)) if expiry.is_presumed => {
                            self.context
                                .parts
                                .storage
                                .has_file(&repository.record.storage_namespace, tree.into())
                                .await?
                        }
                        (expiry, _) => expiry.is_none_or(|expiry| !expiry.is_final),
                    };
                    self.meet(repository, tree.filter(|_| is_kept));
                }
                Kind::Branches => {
                    let branch = BranchRecord::decode(row)?;
                    self.meet(repository, branch.base);
                    branch.layer_trees().for_each(|tree| self.meet(repository, Some(tree)));
                    repository.rows.extend(branch.tokens().into_iter().map(Rows::staged));
                }
                Kind::Imports => {
                    let (_, id) = import::record::parse_key(key)?;
                    self.check_import(repository, &ImportRecord::decode(id, row)?)?;
                }
                Kind::Links => {
                    let (address, end) =
                        (String::from_utf8_lossy(gc::parse_subject(key)?), GcDeadline::from_row(row)?.time);
                    if end > self.context.now().seconds && self.is_inside(&address) {
                        let how =
                            format!("until {}, it may be linking '{address}' in", Time::from_seconds(end));
                        return Err(self.used(&repository.record, &how));
                    }
                }
                Kind::Staged(token) => {
                    let Some(value) = staged::decode(row)? else { continue };
                    if value.entry_view().is_ok_and(|entry| self.is_inside(entry.address)) {
                        return Err(self.used_by(&repository.record, &staged::parse_key(&token, key)?));
                    }
                }
            }
        }
        Ok(())
    }

    fn meet(&mut self, repository: &mut Repository, tree: TreeId) {
        if let Some(tree) = tree.filter(|tree| self.met.insert(*tree.as_bytes())) {
            repository.files.push(tree.into());
        }
    }

    async fn search_files(&mut self, repository: &mut Repository) -> Result<()> {
        let first = repository.files.len().saturating_sub(FILES);
        let files = repository.files.split_off(first);
        let reads: Vec<_> = files.into_iter().map(|file| self.search_file(repository, file)).collect();
        let found: Vec<FileSearchResult> = stream::iter(reads).buffer_unordered(FILES).try_collect().await?;
        self.searched += found.len() as u64;
        for found in found {
            match found {
                FileSearchResult::Files(files) => repository
                    .files
                    .extend(files.into_iter().filter(|file| self.met.insert(*file.as_bytes()))),
                FileSearchResult::Use(path) => return Err(self.used_by(&repository.record, &path)),
                FileSearchResult::Nothing => {}
            }
        }
        Ok(())
    }

    fn search_file(
        &self,
        repository: &Repository,
        file: FileId,
    ) -> impl Future<Output = Result<FileSearchResult>> + Send + use<> {
        let (ranges, pool) = (Arc::clone(&repository.ranges), self.context.pool().clone());
        let places = self.places.clone();
        async move {
            let bytes = ranges.file(file).await?;
            Ok(match file {
                FileId::Metarange(id) => pool.run(move || files_of(&id, bytes)).await?,
                FileId::Range(id) => {
                    let search = move || find_entry(&id, bytes, |entry| is_inside(&places, entry.address));
                    pool.run(search).await?.map_or(FileSearchResult::Nothing, FileSearchResult::Use)
                }
            })
        }
    }

    fn is_inside(&self, address: &str) -> bool {
        is_inside(&self.places, address)
    }

    /// Fails if an import in progress may add addresses of the data.
    fn check_import(&self, repository: &Repository, import: &ImportRecord) -> Result<()> {
        let reaches = |source: &ImportSource| match source {
            ImportSource::Object { uri, .. } => self.is_inside(uri),
            ImportSource::Prefix { uri, .. } => {
                self.is_inside(uri) || self.places.iter().any(|place| place.starts_with(uri.as_str()))
            }
        };
        if import.state == ImportState::Running && import.sources.iter().any(reaches) {
            return Err(self.used(&repository.record, &format!("its import '{}' reads", import.id)));
        }
        Ok(())
    }

    fn used_by(&self, repository: &RepositoryRecord, path: &[u8]) -> Error {
        self.used(repository, &format!("its object '{}' uses data in", String::from_utf8_lossy(path)))
    }

    fn used(&self, by: &RepositoryRecord, how: &str) -> Error {
        let RepositoryRecord { name, storage_namespace, .. } = &self.owner;
        let message = format!(
            "the data of repository '{name}' is used by repository '{}': {how} '{storage_namespace}'",
            by.name
        );
        Error::new(Code::PreconditionFailed, by.name.as_str(), message)
    }
}

/// The result of searching a file.
enum FileSearchResult {
    /// The ranges or pages that a metarange lists.
    Files(Vec<FileId>),
    /// The path of an entry with a matching address.
    Use(Bytes),
    Nothing,
}

fn files_of(id: &MetarangeId, file: Bytes) -> Result<FileSearchResult> {
    let tree = Metarange::decode(id, file)?;
    Ok(FileSearchResult::Files(tree.files().map(|(file, _)| file).collect()))
}

fn is_inside(places: &[String], address: &str) -> bool {
    places.iter().any(|place| address.starts_with(place))
}

impl Rows {
    /// Returns the rows to read for a repository.
    fn of(id: &RepositoryId) -> Vec<Self> {
        vec![
            Self { kind: Kind::Commits, range: record::commit::range(id) },
            Self { kind: Kind::Branches, range: record::branch::range(id, "") },
            Self { kind: Kind::Imports, range: import::record::range(Some(id)) },
        ]
    }

    fn staged(token: StagingToken) -> Self {
        Self { kind: Kind::Staged(token), range: staged::range(&token) }
    }
}
