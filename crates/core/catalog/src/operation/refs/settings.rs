//! Repository settings.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_kv::{Mode, Prefetch};
use braid_types::{
    Code, Error, IdentityHasher, Reason, RepositoryName, RepositoryOptions, Result, RowKeys, limits,
};
use bytes::Bytes;

use crate::context::{Context, FORMAT_VERSION};
use crate::model::pack_rows::allows_prefix_rows;
use crate::model::protection::Protection;
use crate::model::request_context::RequestContext;
use crate::model::table::asks_to_combine;
use crate::model::unit::UnitPatterns;
use crate::record::ref_change::{RefEvent, RefMove};
use crate::record::request::StoredRequestResult;
use crate::record::setting::{self, Migration, RetentionRules, Setting};
use crate::record::{self, RepositoryRecord, RepositoryState};
use crate::transaction::attempt::{Attempt, retry};
use crate::transaction::load::{load_metadata, load_repository, load_row};
use crate::transaction::write::{AttemptStart, RequestTransaction, WriteRequest};

/// Sets whether a repository is read-only. An in-flight change may still commit.
#[boxed]
pub async fn set_read_only(
    context: &Context,
    name: &RepositoryName,
    read_only: bool,
    by: &RequestContext,
) -> Result<RepositoryRecord> {
    if !read_only && get_migration(context, name).await?.is_some_and(|migration| !migration.is_finished) {
        let message = format!(
            "repository '{name}' is a copy from lakeFS that the next pass replaces: try it with `braid migrate --rehearse`, or finish with --last-pass"
        );
        return Err(Error::new(Code::PreconditionFailed, name.as_str(), message));
    }
    let state = if read_only { RepositoryState::ReadOnly } else { RepositoryState::Active };
    let request = by.of("set read only", &[name.as_str(), if read_only { "on" } else { "off" }]);
    change_repository(context, name, &request, &|record| {
        record.state = state;
        Ok(())
    })
    .await
}

/// Returns what a repository has of its migration from lakeFS, if it had one.
#[boxed]
pub async fn get_migration(context: &Context, name: &RepositoryName) -> Result<Option<Migration>> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    load_row(&snapshot, &setting::key(&repository.id, Setting::Migration)).await
}

/// Gives a repository the latest format of trees. Each large tree is paged by the next commit that changes it.
#[boxed]
pub async fn upgrade_repository(
    context: &Context,
    name: &RepositoryName,
    by: &RequestContext,
) -> Result<RepositoryRecord> {
    change_repository(context, name, &by.of("upgrade repository", &[name.as_str()]), &|record| {
        record.format_version = record.format_version.max(FORMAT_VERSION);
        Ok(())
    })
    .await
}

/// Replaces the branch protection rules. If `expected` is given, the current rules must have that
/// revision.
///
/// # Errors
/// [`Code::PreconditionFailed`] if the revision differs.
#[boxed]
pub async fn set_branch_protection(
    context: &Context,
    name: &RepositoryName,
    protection: &Protection,
    expected: Option<&str>,
    by: &RequestContext,
) -> Result<()> {
    let revision = protection.revision();
    let arguments = [name.as_str(), &revision, expected.unwrap_or_default()];
    let request = by.of("set branch protection", &arguments);
    let change = |record: &mut RepositoryRecord| {
        refuse_other_revision(record, expected)?;
        record.protection = protection.clone();
        Ok(())
    };
    change_repository(context, name, &request, &change).await.map(drop)
}

/// Sets the given options, and returns all options.
#[boxed]
pub async fn update_options(
    context: &Context,
    name: &RepositoryName,
    given: RepositoryOptions,
    by: &RequestContext,
) -> Result<RepositoryOptions> {
    if given.inline_limit > Some(limits::INLINE_BYTES as u64) {
        return Err(Error::new(
            Code::LimitExceeded,
            "inline_limit",
            format!("the inline limit can be at most {} bytes", limits::INLINE_BYTES),
        ));
    }
    let request = by.of(
        "update options",
        &[name.as_str(), &format!("{:?}", [given.inline_limit, given.event_retention_days])],
    );
    let change = |RepositoryRecord { options, .. }: &mut RepositoryRecord| {
        options.inline_limit = given.inline_limit.or(options.inline_limit);
        options.event_retention_days = given.event_retention_days.or(options.event_retention_days);
        Ok(())
    };
    Ok(change_repository(context, name, &request, &change).await?.options)
}

async fn change_repository(
    context: &Context,
    name: &RepositoryName,
    request: &WriteRequest<'_>,
    change: &(dyn Fn(&mut RepositoryRecord) -> Result<()> + Sync),
) -> Result<RepositoryRecord> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let mut record = load_repository(&txn, name).await?;
        if request.replay(context, &txn).await?.is_some() {
            return Ok(Attempt::Done(record));
        }
        change(&mut record)?;
        if record.state == RepositoryState::Active {
            context.namespace_leases.check(&record).await?;
        }
        txn.put(record::repository::key(name), record.encode());
        log_change(context, &mut txn, &record, request);
        Ok(request.finish(context, txn, StoredRequestResult::Done, name.as_str()).await?.map(|()| record))
    })
    .await
    .inspect(|record| context.hints().note_repository(record))
}

/// Returns a repository's metadata.
#[boxed]
pub async fn get_repository_metadata(
    context: &Context,
    name: &RepositoryName,
) -> Result<BTreeMap<String, String>> {
    let row = |known: &RepositoryRecord| Prefetch::keys([setting::key(&known.id, Setting::Metadata)]);
    let snapshot = context.repository_snapshot(name, row).await?;
    let repository = load_repository(&snapshot, name).await?;
    load_metadata(&snapshot, &repository).await
}

/// Sets and removes keys of a repository's metadata, and returns the result.
///
/// # Errors
/// [`Code::LimitExceeded`] if the result would be too large.
#[boxed]
pub async fn update_repository_metadata(
    context: &Context,
    name: &RepositoryName,
    set: &BTreeMap<String, String>,
    remove: &[String],
    by: &RequestContext,
) -> Result<BTreeMap<String, String>> {
    swap_repository_metadata(context, name, &BTreeMap::new(), set, remove, by).await
}

/// Sets and removes keys of a repository's metadata if the keys of `expected` have those values now. A key that does not exist counts
/// as empty.
///
/// # Errors
/// [`Code::PreconditionFailed`] if a value differs.
#[boxed]
pub async fn swap_repository_metadata(
    context: &Context,
    name: &RepositoryName,
    expected: &BTreeMap<String, String>,
    set: &BTreeMap<String, String>,
    remove: &[String],
    by: &RequestContext,
) -> Result<BTreeMap<String, String>> {
    allows_prefix_rows(set)?;
    asks_to_combine(set)?;
    UnitPatterns::of(set)?;
    RowKeys::from_metadata(set)?;
    let removed: Vec<&str> = remove.iter().map(String::as_str).collect();
    let hasher = IdentityHasher::new().strings(&["update repository metadata", name.as_str()]);
    let hasher = hasher.map(set).strings(&removed);
    // Without a condition, the request has the identity that earlier releases give it.
    let request = by.with(if expected.is_empty() { hasher } else { hasher.map(expected) });
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        let AttemptStart::Writable(repository) = request.open(context, &txn, name).await? else {
            return get_repository_metadata(context, name).await.map(Attempt::Done);
        };
        let mut metadata = load_metadata(&txn, &repository).await?;
        if expected.iter().any(|(key, value)| metadata.get(key).map_or("", String::as_str) != value) {
            return Err(build_setting_changed_error(name, "metadata values"));
        }
        metadata.extend(set.clone());
        metadata.retain(|key, _| !removed.contains(&key.as_str()));
        check_metadata(name, &metadata)?;
        txn.put(setting::key(&repository.id, Setting::Metadata), setting::encode_metadata(&metadata));
        log_setting(context, &mut txn, &repository, &request);
        Ok(request.finish(context, txn, StoredRequestResult::Done, name.as_str()).await?.map(|()| metadata))
    })
    .await
}

/// Returns a repository's retention rules.
///
/// # Errors
/// [`Code::SettingNotFound`] if none are set.
#[boxed]
pub async fn get_retention(context: &Context, name: &RepositoryName) -> Result<RetentionRules> {
    let snapshot = context.snapshot().await?;
    let repository = load_repository(&snapshot, name).await?;
    let found = snapshot.get(&setting::key(&repository.id, Setting::Retention)).await?;
    found.map_or_else(|| Err(no_retention(name)), |bytes| RetentionRules::decode(&bytes))
}

/// Sets or removes a repository's retention rules.
///
/// # Errors
/// [`Code::LimitExceeded`] if there are too many rules.
#[boxed]
pub async fn set_retention(
    context: &Context,
    name: &RepositoryName,
    rules: Option<&RetentionRules>,
    by: &RequestContext,
) -> Result<()> {
    rules.map_or(Ok(()), check_retention)?;
    let value: &Option<Bytes> = &rules.map(RetentionRules::encode);
    let digest = hex::encode(value.as_deref().unwrap_or_default());
    let request = by.of("set retention", &[name.as_str(), &digest]);
    context
        .write(&request, name, name.as_str(), &|txn, request, repository| {
            Box::pin(async move {
                store_retention(context, txn, &repository, request, value.clone());
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

/// Replaces a repository's retention rules if the present ones are `expected`.
///
/// # Errors
/// [`Code::PreconditionFailed`] if they are not.
#[boxed]
pub async fn swap_retention(
    context: &Context,
    name: &RepositoryName,
    expected: Option<&RetentionRules>,
    rules: Option<&RetentionRules>,
    by: &RequestContext,
) -> Result<()> {
    rules.map_or(Ok(()), check_retention)?;
    let digest =
        |rules: Option<&RetentionRules>| hex::encode(rules.map(RetentionRules::encode).unwrap_or_default());
    let request = by.of("swap retention", &[name.as_str(), &digest(expected), &digest(rules)]);
    context
        .write(&request, name, name.as_str(), &|txn, request, repository| {
            Box::pin(async move {
                let row = txn.get(&setting::key(&repository.id, Setting::Retention)).await?;
                if row.map(|row| RetentionRules::decode(&row)).transpose()?.as_ref() != expected {
                    return Err(build_setting_changed_error(name, "retention rules"));
                }
                store_retention(context, txn, &repository, request, rules.map(RetentionRules::encode));
                Ok(StoredRequestResult::Done)
            })
        })
        .await
        .map(drop)
}

fn store_retention(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryRecord,
    request: &WriteRequest<'_>,
    row: Option<Bytes>,
) {
    let key = setting::key(&repository.id, Setting::Retention);
    match row {
        Some(row) => txn.put(key, row),
        None => txn.delete(key),
    }
    log_setting(context, txn, repository, request);
}

/// Logs the change of a setting. Locks the repository, so that the row cannot outlive it.
pub fn log_setting(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryRecord,
    request: &WriteRequest<'_>,
) {
    txn.lock(record::repository::key(&repository.name));
    log_change(context, txn, repository, request);
}

fn log_change(
    context: &Context,
    txn: &mut RequestTransaction,
    repository: &RepositoryRecord,
    request: &WriteRequest<'_>,
) {
    let what = RefMove::new(RefEvent::RepositoryChanged, repository.name.as_str(), None, None);
    request.log(context, txn, &repository.id, what);
}

fn check_metadata(name: &RepositoryName, metadata: &BTreeMap<String, String>) -> Result<()> {
    let bytes: usize = metadata.iter().map(|(key, value)| key.len() + value.len()).sum();
    if bytes <= limits::REPOSITORY_METADATA_BYTES {
        return Ok(());
    }
    let most = limits::REPOSITORY_METADATA_BYTES;
    let message = format!("metadata of repository '{name}' would have {bytes} bytes; the limit is {most}");
    Err(Error::new(Code::LimitExceeded, name.as_str(), message))
}

/// Refuses rules for too many branches.
pub fn check_retention(rules: &RetentionRules) -> Result<()> {
    let count = rules.branches.len();
    if count <= limits::RETENTION_BRANCHES {
        return Ok(());
    }
    let message = format!("too many branch rules ({count}): the limit is {}", limits::RETENTION_BRANCHES);
    Err(Error::new(Code::LimitExceeded, "branches", message))
}

fn refuse_other_revision(record: &RepositoryRecord, expected: Option<&str>) -> Result<()> {
    match expected {
        Some(expected) if expected != record.protection.revision() => {
            Err(build_setting_changed_error(&record.name, "protected branches"))
        }
        _ => Ok(()),
    }
}

/// Returns the error for a setting that is not what a request expects. `what` is a plural.
pub fn build_setting_changed_error(name: &RepositoryName, what: &str) -> Error {
    let message = format!("the {what} of repository '{name}' have changed since they were read");
    Error::new(Code::PreconditionFailed, name.as_str(), message).with_reason(Reason::RevisionChanged)
}

fn no_retention(name: &RepositoryName) -> Error {
    let message = format!("no retention was set for repository '{name}'");
    Error::new(Code::SettingNotFound, name.as_str(), message)
}
