//! How a restored or copied installation replaces its original, and how the original undoes that.
//!
//! A take-over first stops the writes of the previous primary, then writes the owner file of each storage namespace and
//! backup, and leaves standby once no deletion of the previous primary can arrive. It can be repeated after a failure at any step.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use braid_boxed::boxed;
use braid_catalog::extend::{
    Context, NamespaceOwner, OwnerFile, Ownership, Row, SharedRepository, check_owner, describe_owner,
    edit_ownership, forget_birthmarks, load_ownership, load_repositories, outlast_leases, ownership,
    part_from_copies, refuse_announced_deletions,
};
use braid_catalog::{
    InstallationRole, OwnerStore, RepositoryRecord, list_backups, load_backup_records, read_role,
    watch_copies,
};
use braid_feature_feed::{adopt_feed, begin_feed_epoch, queue_restore_event, retire_foreign_segments};
use braid_types::{Code, Error, Result};
use futures::{StreamExt, TryStreamExt, stream};

use crate::backups::records::stop_backup;
use crate::backups::{forget_collections, list_lease_deletions};

const SUBJECT: &str = "backup";
/// Number of locations that are handled concurrently.
const LOCATIONS_AT_ONCE: usize = 32;
/// Time after which a location counts as unreachable.
const LOCATION_TIMEOUT: Duration = Duration::from_secs(10);

/// Stores where this server looks for a take-over, so that an installation restored from the next backup can tell it.
pub(super) async fn record_storage(context: &Context) -> Result<()> {
    let Some(location) = &context.settings.owner_location else { return Ok(()) };
    edit_ownership(context, &|own| own.add_storage(location)).await
}

/// Puts an installation on standby whose rows were just restored. Writes nothing to the object store.
pub(crate) async fn enter_standby(context: &Context) -> Result<()> {
    for repository in load_repositories(&context.snapshot().await?).await? {
        begin_feed_epoch(context, &repository).await?;
    }
    let id = u64::from_be_bytes(context.random().bytes()).max(1);
    edit_ownership(context, &|own| {
        *own = Ownership {
            id,
            token_salt: id,
            is_standby: true,
            is_replaced: false,
            copied: None,
            ..own.clone()
        }
    })
    .await
}

/// Prepares rows that were just moved here from another key-value store. Page tokens and unfinished backups name states of
/// that store, which would read as a part of the rows here. Its `lineage` and `birthmarks` may show that it has gone back.
#[boxed]
pub async fn adopt_move(context: &Context, lineage: u32, birthmarks: &[String]) -> Result<()> {
    for backup in load_backup_records(context).await? {
        stop_backup(context, &backup.name, "the installation has moved to another key-value store").await?;
    }
    let token_salt = u64::from_be_bytes(context.random().bytes()).max(1);
    edit_ownership(context, &|own| own.token_salt = token_salt).await?;
    let is_copy = forget_birthmarks(context, birthmarks).await?;
    for repository in load_repositories(&context.snapshot().await?).await? {
        adopt_feed(context, &repository, lineage).await?;
        if is_copy {
            queue_restore_event(context, &repository).await?;
        }
    }
    context.write_rows(list_lease_deletions(context).await?).await
}

/// Makes this installation the primary. Returns a warning for each location that could not be taken over.
///
/// # Errors
/// [`Code::PreconditionFailed`] if it was not restored, copied or replaced, and no owner file needs repair.
#[boxed]
pub async fn take_over_as_primary(context: &Context) -> Result<Vec<String>> {
    part_from_copies(context).await?;
    let is_primary = read_role(context).await == Ok(InstallationRole::Primary);
    let own = load_ownership(&context.snapshot().await?).await?;
    let repositories = load_repositories(&context.snapshot().await?).await?;
    let mut locations: Vec<_> =
        repositories.iter().map(|found| found.storage_namespace.to_string()).collect();
    locations.extend(list_backups(context).await?.into_iter().map(|backup| backup.location));
    if is_primary && own.id == 0 && own.since == 0 && owns_all(context, &locations).await {
        let message = "this installation was not restored from a backup and has no known copy, so it takes nothing over";
        return Err(Error::new(Code::PreconditionFailed, SUBJECT, message));
    }
    let mut warnings = Vec::new();
    if let Some(store) = context.parts.storage.owners() {
        warnings = stop_previous_primary(context, store, &own).await?;
        let unclaimed = claim_all(store, &locations, &describe_owner(context, &own)).await;
        warnings.extend(
            unclaimed.iter().map(|(location, error)| format!("'{location}' was not taken over: {error}")),
        );
        if !is_primary {
            refuse_late_deletions(context, &repositories, &unclaimed).await?;
        }
    }
    become_primary(context, &own, &repositories).await?;
    if read_role(context).await? != InstallationRole::Primary {
        return Err(overtaken());
    }
    // If this fails, the next look of any server publishes the first token.
    _ = watch_copies(context).await;
    warnings.extend(retire_all_foreign_segments(context, &repositories).await);
    Ok(warnings)
}

/// A deletion by the previous primary could take a file that this one writes again.
async fn refuse_late_deletions(
    context: &Context,
    repositories: &[RepositoryRecord],
    unclaimed: &Unclaimed<'_>,
) -> Result<()> {
    let claimed = repositories.iter().filter(|found| !unclaimed.contains_key(&*found.storage_namespace));
    let each: Vec<_> = claimed.map(|found| in_time(refuse_announced_deletions(context, found))).collect();
    let checked: Result<()> = stream::iter(each).buffered(LOCATIONS_AT_ONCE).try_collect().await;
    checked.map_err(|error| {
        Error::new(error.code(), SUBJECT, format!("the previous primary is read-only now, but {error}"))
    })
}

/// Returns a warning for each repository that fails.
async fn retire_all_foreign_segments(context: &Context, repositories: &[RepositoryRecord]) -> Vec<String> {
    let each: Vec<_> =
        repositories.iter().map(|repository| in_time(retire_foreign_segments(context, repository))).collect();
    let results: Vec<_> = stream::iter(each).buffered(LOCATIONS_AT_ONCE).collect().await;
    let failed = repositories
        .iter()
        .zip(results)
        .filter_map(|(repository, result)| Some((&repository.name, result.err()?)));
    failed
        .map(|(name, error)| format!("unused change feed files of repository '{name}' may remain: {error}"))
        .collect()
}

async fn owns_all(context: &Context, locations: &[String]) -> bool {
    for location in locations {
        if check_owner(context, location).await.is_err() {
            return false;
        }
    }
    true
}

/// Writes the installation's owner file wherever a previous primary may look for it, and waits until its leases have
/// expired. Only this server's own location must be reachable.
async fn stop_previous_primary(
    context: &Context,
    store: &dyn OwnerStore,
    own: &Ownership,
) -> Result<Vec<String>> {
    let Some(own_location) = &context.settings.owner_location else { return Ok(Vec::new()) };
    let (owner, mut seen, mut warnings) = (describe_owner(context, own), BTreeSet::new(), Vec::new());
    let mut pending = own.storages.clone();
    pending.push(own_location.clone());
    while let Some(location) = pending.pop() {
        if !seen.insert(location.clone()) {
            continue;
        }
        match in_time(replace_primary(context, &OwnerFile::of_installation(store, &location), &owner)).await {
            Ok(previous) => pending.extend(previous),
            Err(error) if location == *own_location => return Err(error),
            Err(error) => warnings.push(format!(
                "servers with the storage '{location}' may still accept writes, so make sure that they are stopped: {error}"
            )),
        }
    }
    outlast_leases(context).await;
    let found = OwnerFile::of_installation(store, own_location).read().await?;
    if found.is_some_and(|found| found.id == owner.id) { Ok(warnings) } else { Err(overtaken()) }
}

/// Overwrites an installation's owner file, and returns the storage location of the primary that it named. That
/// location is stored first, because a repeated take-over would no longer find it in the file.
async fn replace_primary(
    context: &Context,
    file: &OwnerFile<'_>,
    owner: &NamespaceOwner,
) -> Result<Option<String>> {
    let previous = match file.read().await {
        Err(damaged) if damaged.code() == Code::PreconditionFailed => None,
        read => read?.map(|previous| previous.storage).filter(|storage| !storage.is_empty()),
    };
    if let Some(location) = &previous {
        edit_ownership(context, &|own| own.add_storage(location)).await?;
    }
    file.write(owner).await?;
    Ok(previous)
}

async fn become_primary(
    context: &Context,
    before: &Ownership,
    repositories: &[RepositoryRecord],
) -> Result<()> {
    let mut shared = Vec::with_capacity(repositories.len());
    let is_behind = before.copied.as_ref().is_some_and(|copied| copied.is_behind);
    for repository in repositories {
        if is_behind {
            // The other side may have given the same positions and file names to other events.
            begin_feed_epoch(context, repository).await?;
        }
        if before.is_replaced || is_behind {
            // The other installation may have run GC, and sent its own events to the same readers.
            forget_collections(context, repository).await?;
            queue_restore_event(context, repository).await?;
        }
        let record =
            SharedRepository { name: repository.name.to_string(), id: repository.id.as_bytes().to_vec() };
        shared.push((ownership::shared_key(&repository.storage_namespace), Some(record.to_row())));
    }
    context.write_rows(shared).await?;
    let since =
        if before.is_standby || before.copied.is_some() { context.now().seconds } else { before.since };
    edit_ownership(context, &|own| {
        *own = Ownership { is_standby: false, is_replaced: false, copied: None, since, ..own.clone() }
    })
    .await
}

/// The locations whose owner files could not be written.
type Unclaimed<'a> = BTreeMap<&'a str, Error>;

/// Writes the owner file of each location.
async fn claim_all<'a>(
    store: &dyn OwnerStore,
    locations: &'a [String],
    owner: &NamespaceOwner,
) -> Unclaimed<'a> {
    let claims: Vec<_> = locations.iter().map(|location| in_time(claim(store, location, owner))).collect();
    let results: Vec<_> = stream::iter(claims).buffered(LOCATIONS_AT_ONCE).collect().await;
    locations
        .iter()
        .zip(results)
        .filter_map(|(location, result)| Some((location.as_str(), result.err()?)))
        .collect()
}

async fn claim(store: &dyn OwnerStore, location: &str, owner: &NamespaceOwner) -> Result<()> {
    match store.foreign_holder(location).await? {
        Some(held) => Err(held),
        None => OwnerFile::of_namespace(store, location).write(owner).await,
    }
}

async fn in_time<T>(work: impl Future<Output = Result<T>>) -> Result<T> {
    let result = tokio::time::timeout(LOCATION_TIMEOUT, work).await;
    result.map_err(|_| Error::new(Code::Unavailable, SUBJECT, "the object store did not answer in time"))?
}

fn overtaken() -> Error {
    let message = "another installation took over at the same time: run the command again on the one that should be the primary";
    Error::new(Code::PreconditionFailed, SUBJECT, message)
}
