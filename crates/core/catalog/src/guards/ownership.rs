//! Which installation may write and delete: an original, a copy of it, or one that was restored from its backup.

use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{Code, Error, RepositoryId, RepositoryName, Result};

use crate::context::Context;
use crate::ports::owner_file::{NamespaceOwner, OwnerFile};
use crate::primary::own_tokens::Occasion;
use crate::primary::role_lease::InstallationRole;
use crate::record::ownership::{self, Ownership, SharedRepository};
use crate::record::setting::{self, Migration, Setting};
use crate::record::{self, RepositoryRecord, RepositoryState, Row};
use crate::transaction::attempt::{Attempt, finish, repeat_if_unknown, retry};
use crate::transaction::load::{load_any_repository, load_row, reload_repository};
use crate::view::Reads;

/// Loads what tells this installation from its copies. A store without the row has the default.
pub async fn load_ownership(reads: &dyn Reads) -> Result<Ownership> {
    Ok(load_row(reads, &ownership::key()).await?.unwrap_or_default())
}

/// Reads the role of this installation, which also renews this process's lease for writes.
#[boxed]
pub async fn read_role(context: &Context) -> Result<InstallationRole> {
    context.role_lease.renew().await
}

/// Returns the role that this process last read. Sends no request.
pub fn get_last_known_role(context: &Context) -> Option<InstallationRole> {
    context.role_lease.last_known()
}

/// Refuses if this installation accepts no writes.
///
/// # Errors
/// [`Code::ReadOnly`] if it is on standby or was replaced; [`Code::Unavailable`] if that cannot be ruled out.
#[boxed]
pub async fn check_writable(context: &Context) -> Result<()> {
    context.role_lease.check().await
}

/// Returns whether this installation was restored or replaced, and has not taken over since.
#[boxed]
pub async fn is_standby(context: &Context) -> Result<bool> {
    Ok(load_ownership(&context.snapshot().await?).await?.is_standby)
}

/// Returns whether this installation is known to delete nothing until a take-over.
#[boxed]
pub async fn awaits_take_over(context: &Context) -> Result<bool> {
    Ok(InstallationRole::stored_in(&load_ownership(&context.snapshot().await?).await?)
        != InstallationRole::Primary)
}

/// Returns why this installation may not delete or replace files in a storage namespace; `None` if it may.
///
/// # Errors
/// [`Code::PreconditionFailed`] if the owner file is damaged, or is missing after a take-over.
#[boxed]
pub async fn find_foreign_owner(context: &Context, namespace: &str) -> Result<Option<Error>> {
    find_objection(context, namespace, Occasion::Watch).await
}

/// Like [`find_foreign_owner`], for an occasion that may need a new token.
#[boxed]
pub(super) async fn find_objection(
    context: &Context,
    namespace: &str,
    occasion: Occasion,
) -> Result<Option<Error>> {
    let is_alone = crate::guards::copies::is_alone(context, occasion).await?;
    let snapshot = context.snapshot().await?;
    let own = load_ownership(&snapshot).await?;
    let role = match InstallationRole::stored_in(&own) {
        InstallationRole::Primary if !is_alone => InstallationRole::Copied,
        InstallationRole::Primary if context.role_lease.current().await? == InstallationRole::Replaced => {
            InstallationRole::Replaced
        }
        stored => stored,
    };
    if let Some(refusal) = role.refusal(Code::PreconditionFailed, namespace) {
        return Ok(Some(refusal));
    }
    let Some(store) = context.parts.storage.owners() else { return Ok(None) };
    // The marker does not tell this: lakeFS writes none for some repositories, and leaves ours if it has got one back.
    if has_unfinished_copy(&snapshot, namespace).await? {
        let message = format!(
            "storage namespace '{namespace}' is lakeFS's until `braid migrate --last-pass`, so Braid deletes and replaces nothing there"
        );
        return Ok(Some(Error::new(Code::PreconditionFailed, namespace, message)));
    }
    if let Some(held) = store.foreign_holder(namespace).await? {
        return Ok(Some(held));
    }
    let file = OwnerFile::of_namespace(store, namespace);
    match file.read().await? {
        Some(owner) if owner.id != own.id => {
            Ok(Some(file.unusable("says that another installation has taken over")))
        }
        None if needs_owner_file(&snapshot, namespace).await? => Err(file.unusable("is missing")),
        _ => Ok(None),
    }
}

/// Refuses if this installation may not delete files in a storage namespace.
#[boxed]
pub async fn check_owner(context: &Context, namespace: &str) -> Result<()> {
    find_foreign_owner(context, namespace).await?.map_or(Ok(()), Err)
}

/// Returns whether another installation can reach this one's storage.
pub fn shares_storage(context: &Context) -> bool {
    context.settings.owner_location.is_some()
}

/// Makes writes to a repository look for a take-over. Call it before a dump can be found.
#[boxed]
pub async fn record_dump(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    if repository.has_dump || !shares_storage(context) {
        return Ok(());
    }
    retry(context, || async {
        let mut txn = context.begin().await?;
        let current = reload_repository(&txn, repository).await?;
        txn.put(
            record::repository::key(&repository.name),
            RepositoryRecord { has_dump: true, ..current }.encode(),
        );
        repeat_if_unknown(finish(txn, repository.name.as_str()).await)
    })
    .await
}

/// Claims one storage namespace, even if another installation holds it, and waits until that one refuses writes.
#[boxed]
pub async fn take_over_namespace(context: &Context, namespace: &str) -> Result<()> {
    check_writable(context).await?;
    context.parts.storage.take_over(namespace).await?;
    if shares_storage(context) {
        outlast_leases(context).await;
    }
    let own = load_ownership(&context.snapshot().await?).await?;
    let Some(store) = context.parts.storage.owners().filter(|_| !own.is_standby) else { return Ok(()) };
    let file = OwnerFile::of_namespace(store, namespace);
    if file.read().await == Ok(None) { Ok(()) } else { file.write(&describe_owner(context, &own)).await }
}

/// Waits until all leases that began before this call have expired. The margin covers clocks that run at different rates.
pub async fn outlast_leases(context: &Context) {
    tokio::time::sleep(get_time_to_outlast_leases(context)).await;
}

pub(super) fn get_time_to_outlast_leases(context: &Context) -> Duration {
    context.settings.owner_lease * 6 / 5
}

/// Applies an idempotent change to the record of this installation's role.
pub async fn edit_ownership(context: &Context, edit: &(dyn Fn(&mut Ownership) + Sync)) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin().await?;
        let stored = load_ownership(&txn).await?;
        let mut edited = stored.clone();
        edit(&mut edited);
        if edited == stored {
            return Ok(Attempt::Done(()));
        }
        txn.put(ownership::key(), edited.to_row());
        repeat_if_unknown(finish(txn, "installation").await)
    })
    .await
}

/// Returns what this installation writes into owner files.
pub fn describe_owner(context: &Context, own: &Ownership) -> NamespaceOwner {
    NamespaceOwner { id: own.id, storage: context.settings.owner_location.clone().unwrap_or_default() }
}

/// Returns whether the repository in a namespace is a copy from a lakeFS that still serves it.
async fn has_unfinished_copy(reads: &dyn Reads, namespace: &str) -> Result<bool> {
    let holder = reads.get(&record::repository::namespace_key(namespace)).await?;
    let Some(id) = holder.and_then(|id| RepositoryId::from_slice(&id)) else { return Ok(false) };
    let migration = load_row::<Migration>(reads, &setting::key(&id, Setting::Migration)).await?;
    Ok(migration.is_some_and(|migration| !migration.is_finished))
}

/// Returns whether a take-over covered the repository in a namespace. Deleting a repository's data also removes the
/// owner file, and must be able to resume after that.
async fn needs_owner_file(reads: &dyn Reads, namespace: &str) -> Result<bool> {
    let Some(SharedRepository { name, id }) = load_row(reads, &ownership::shared_key(namespace)).await?
    else {
        return Ok(false);
    };
    match load_any_repository(reads, &RepositoryName::new(name)?).await {
        Ok(found) => Ok(id == found.id.as_bytes() && found.state != RepositoryState::Deleting),
        Err(error) if error.code() == Code::RepositoryNotFound => Ok(false),
        Err(error) => Err(error),
    }
}
