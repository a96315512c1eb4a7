//! Imports, which give existing objects in a bucket paths on a branch. No data is copied.
//!
//! | word | meaning |
//! |---|---|
//! | source | a prefix of addresses and the directory that it becomes, or one address and its path |
//! | run | one process' work on an import, under a lease that is part of the import's record |
//! | interval | the destination paths between two bounds |
//! | fragment | a tree with some of the objects: those of an interval, or of a file of an inventory |
//! | gathered | what the sources hold, as one tree of its own by the new paths |
//!
//! An import is requested ([`insert_import`]) and then run
//! ([`run_import`]). The sources are listed in parallel into a tree,
//! which is published in the transaction that ends the import, so it takes effect atomically and once. A
//! prefix replaces its destination directory; a single object is put at its path. If two sources yield the
//! same path, the later one wins. An empty prefix fails the import unless the caller allows it: it is usually
//! a typo, and would empty its directory.
//!
//! An object that the branch has with the same address, size and checksum keeps its entry. If that holds for all, and none is
//! removed, the branch stays as it is.
//!
//! The tree is built in intervals, by workers if there are any, and the next run goes on from those that were stored. Trees are
//! canonical, so the result does not depend on the cuts. An inventory can take the place of the listing.

mod builder;
mod compare;
mod coverage;
mod cuts;
mod fragment;
mod gather;
mod gathered;
pub(crate) mod handlers;
mod intervals;
mod inventory;
mod listing;
mod memory;
mod neighbours;
mod order;
mod pass;
mod path_interval;
mod prefixes;
pub mod progress;
mod publish;
pub mod record;
pub(crate) mod run;
pub(crate) mod runner;
pub(crate) mod task;
mod uploads;

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Attempt, Context, DirectChange, PageStart, Setting, StoredRequestResult, check_directory, load_branch,
    load_repository, note_use_of_branches, refuse_alias, repeat_if_unknown, retry, setting,
};
use braid_catalog::{
    Catalog, CommitText, ImportSource, ImportStore, Page, PageRequest, RequestContext, Scope,
};
use braid_kv::{Mode, ScanOptions};
use braid_types::{BranchName, Code, Error, IdentityHasher, ImportId, RepositoryName, Result, limits};

use self::gather::ImportDestinations;
use self::record::{ImportRecord, ImportState};

/// A request to import objects.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ImportRequest {
    /// The branch.
    pub branch: BranchName,
    /// Sources and their destinations; at most [`limits::IMPORT_SOURCES`]. Without any, it can only make an empty commit.
    pub sources: Vec<ImportSource>,
    /// Text of the commit to create, which requires a branch without uncommitted changes. With `None`, the
    /// import stays uncommitted, and must discard no uncommitted upload.
    pub commit: Option<CommitText>,
    /// Whether a prefix without objects may empty its destination, and whether a commit is made even if nothing changes.
    pub allow_empty: bool,
    /// The address of the manifest of an inventory, which is read instead of a listing. There must be one source, a prefix.
    pub inventory: Option<String>,
}

/// Records an import request. Nothing is imported until a node runs it.
///
/// # Errors
/// [`Code::InvalidArgument`] if a source cannot be imported, [`Code::LimitExceeded`] if there are too many.
#[boxed]
pub async fn insert_import(
    context: &Context,
    scope: &dyn Scope,
    repository: &RepositoryName,
    import: &ImportRequest,
    store: &dyn ImportStore,
    by: &RequestContext,
) -> Result<ImportId> {
    import.check()?;
    for ImportSource::Prefix { uri, .. } | ImportSource::Object { uri, .. } in &import.sources {
        refuse_alias(context, uri).await?;
    }
    if let Some(manifest) = &import.inventory {
        refuse_alias(context, manifest).await?;
    }
    let id = id_of(by);
    let request = by.with(import.identity(repository));
    context
        .write(&request, repository, import.branch.as_str(), &|txn, _, repository| {
            Box::pin(async move {
                load_branch(txn, &repository, &import.branch).await?;
                let touch = if import.commit.is_some() { DirectChange::Commit } else { DirectChange::Write };
                repository.protection.check(&repository.name, &import.branch, touch)?;
                for source in &import.sources {
                    store.check(&repository.storage_namespace, source)?;
                }
                if let Some(manifest) = &import.inventory {
                    let (inventories, _) = inventory::open(store, &import.sources)?;
                    inventories.check_manifest(&repository.storage_namespace, manifest)?;
                }
                // Without rules for idle branches, concurrent starts need not conflict.
                if txn.get(&setting::key(&repository.id, Setting::BranchExpiry)).await?.is_some() {
                    note_use_of_branches(&mut **txn, &repository);
                }
                txn.put(
                    record::key(&repository.id, &id),
                    build_import_record(context, scope, id, import, by).encode(),
                );
                Ok(StoredRequestResult::Done)
            })
        })
        .await?;
    Ok(id)
}

fn build_import_record(
    context: &Context,
    scope: &dyn Scope,
    id: ImportId,
    import: &ImportRequest,
    by: &RequestContext,
) -> ImportRecord {
    ImportRecord {
        id,
        branch: import.branch.clone(),
        sources: import.sources.clone(),
        commit: import.commit.clone(),
        allow_empty: import.allow_empty,
        inventory: import.inventory.clone(),
        by: by.clone(),
        started: context.now(),
        updated: context.now(),
        objects: 0,
        trouble: None,
        waits_for: None,
        runs_before_progress: 0,
        state: ImportState::Running,
        lease: None,
        credentials: scope.job_credentials(),
    }
}

/// Returns the current state of an import.
///
/// # Errors
/// [`Code::ImportNotFound`].
#[boxed]
pub async fn load_import(
    context: &Context,
    repository: &RepositoryName,
    id: ImportId,
) -> Result<ImportRecord> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, repository).await?;
    let row = snapshot.get(&record::key(&repository.id, &id)).await?;
    ImportRecord::decode(id, &row.ok_or_else(|| no_import(id))?)
}

/// Lists the imports of a repository, in unspecified order. Ended imports are removed after a few days.
#[boxed]
pub async fn scan_imports(
    context: &Context,
    repository: &RepositoryName,
    request: &PageRequest,
) -> Result<Page<ImportRecord>> {
    let start = PageStart::open(context, request, &["imports", repository.as_str()]).await?;
    let repository = load_repository(&start.snapshot, repository).await?;
    let range = start.range(record::range(Some(&repository.id)), "", |_| unreachable!("no name is given"));
    let rows = start.snapshot.scan(&range, ScanOptions::first(request.limit() + 1)).await?;
    let more = rows.len() > request.limit();
    let shown = &rows[..rows.len().min(request.limit())];
    let next_token = match shown.last() {
        Some((last, _)) if more => start.token_after(last),
        _ => String::new(),
    };
    let decode = |key: &[u8], row: &[u8]| ImportRecord::decode(record::parse_key(key)?.1, row);
    let items = shown.iter().map(|(key, row)| decode(key, row)).collect::<Result<_>>()?;
    Ok(Page { items, next_token })
}

/// Cancels an import before it changes anything. Cancelling it again does nothing.
///
/// # Errors
/// [`Code::ImportOver`] if it has finished or failed.
#[boxed]
pub async fn mark_import_cancelled(
    context: &Context,
    repository: &RepositoryName,
    id: ImportId,
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let repository = load_repository(&txn, repository).await?;
        let key = record::key(&repository.id, &id);
        let mut record = ImportRecord::decode(id, &txn.get(&key).await?.ok_or_else(|| no_import(id))?)?;
        match record.state {
            ImportState::Cancelled => return Ok(Attempt::Done(())),
            ImportState::Running => {}
            ImportState::Finished { .. } | ImportState::Failed(_) => return Err(over(id)),
        }
        (record.state, record.updated) = (ImportState::Cancelled, context.now());
        txn.put(key, record.encode());
        repeat_if_unknown(txn.finish(&id.to_hex()).await)
    })
    .await
}

impl ImportRequest {
    fn check(&self) -> Result<()> {
        let (count, most) = (self.sources.len(), limits::IMPORT_SOURCES);
        if count > most {
            return Err(too_many(format!("an import can have at most {most} sources, not {count}")));
        }
        // Without a commit, it would also need no permission.
        if count == 0 && !(self.allow_empty && self.commit.is_some()) {
            return Err(too_many(
                "an import needs a source, unless it commits and has 'allow_empty'".to_owned(),
            ));
        }
        for source in &self.sources {
            if let ImportSource::Prefix { destination, .. } = source
                && !destination.is_empty()
            {
                check_directory(destination)?;
            }
        }
        let (count, most) =
            (ImportDestinations::of(&self.sources).replaced.len(), limits::UNCOMMITTED_IMPORT_DIRECTORIES);
        if self.commit.is_none() && count > most {
            return Err(too_many(format!(
                "an import without a commit can replace at most {most} directories, not {count}: give it a commit message"
            )));
        }
        self.commit.as_ref().map_or(Ok(()), CommitText::check)
    }

    fn identity(&self, repository: &RepositoryName) -> IdentityHasher {
        let mut hasher =
            IdentityHasher::new().strings(&["import", repository.as_str(), self.branch.as_str()]);
        for source in &self.sources {
            hasher = match source {
                ImportSource::Prefix { uri, destination } => {
                    hasher.strings(&["prefix", uri, destination.as_str()])
                }
                ImportSource::Object { uri, destination } => {
                    hasher.strings(&["object", uri, destination.as_str()])
                }
            };
        }
        if let Some(commit) = &self.commit {
            hasher = hasher.strings(&[&commit.committer, &commit.message]).map(&commit.metadata);
            hasher = commit.identify_time(hasher);
        }
        if let Some(manifest) = &self.inventory {
            hasher = hasher.strings(&["inventory", manifest]);
        }
        // Requests that predate this option keep their identity.
        if self.allow_empty { hasher.string("allow empty") } else { hasher }
    }
}

/// Derives the import's id from the request, so that a retry gets the same one.
fn id_of(by: &RequestContext) -> ImportId {
    let hash = IdentityHasher::new().strings(&["import", &by.principal, by.request.as_str()]).finish();
    ImportId::from_slice(&hash[..16]).expect("sixteen bytes of a hash are sixteen bytes")
}

fn too_many(message: String) -> Error {
    Error::new(Code::LimitExceeded, "sources", message)
}

fn no_import(id: ImportId) -> Error {
    Error::new(Code::ImportNotFound, id.to_hex(), format!("there is no import '{id}'"))
}

fn over(id: ImportId) -> Error {
    Error::new(Code::ImportOver, id.to_hex(), format!("import '{id}' has ended and cannot be cancelled"))
}

/// Runs an import, unless it has ended or another node is running it. Returns whether it ran. The outcome
/// is stored in [the import](load_import).
///
/// # Errors
/// Store errors. After a transient failure the import is left to a later run.
#[boxed]
pub async fn run_import(
    catalog: &Catalog,
    scope: &dyn Scope,
    repository: &RepositoryName,
    id: ImportId,
    store: &Arc<dyn ImportStore>,
) -> Result<bool> {
    run::run_import(catalog, scope, repository, id, store).await
}
