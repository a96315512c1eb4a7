//! Records of multipart uploads, and notes on uploads. The parts are in the object store, which this module does not access.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, Mode, Prefetch, ScanOptions};
use braid_policy::PathFilter;
use braid_types::{BranchName, Code, Error, ObjectPath, RepositoryId, RepositoryName, Result, Time};
use bytes::Bytes;

use crate::context::Context;
use crate::model::protection::DirectChange;
use crate::operation::refs::repositories::check_upload;
use crate::record::upload::{self, UploadPlace, UploadRecord, note};
use crate::record::{self, RepositoryRecord};
use crate::transaction::attempt::{finish, repeat_if_unknown, retry};
use crate::transaction::load::{check_active, load_repository};
use crate::view::Reads;

/// Number of rows read at once.
const BATCH: usize = 1000;

/// A request to list uploads.
#[derive(Debug, Clone)]
pub struct ListUploads {
    /// The repository.
    pub repository: RepositoryId,
    /// The destination branch.
    pub branch: BranchName,
    /// Only uploads to paths that begin with it.
    pub prefix: String,
    /// Only after this path, or after this upload to it. The path need not have an upload.
    pub after: Option<(String, Option<String>)>,
    /// Maximum number of uploads to return.
    pub limit: usize,
}

impl ListUploads {
    fn range(&self) -> Result<KeyRange> {
        let range = upload::range_of(&self.repository, &self.branch, &self.prefix);
        let Some((path, id)) = &self.after else { return Ok(range) };
        let Some(id) = id else {
            return Ok(range.after(&upload::end_of(&self.repository, &self.branch, path)));
        };
        let place = UploadPlace {
            repository: self.repository,
            branch: self.branch.clone(),
            path: ObjectPath::existing(path.as_str())?,
            upload: id.clone(),
        };
        Ok(range.after(&place.key()))
    }
}

/// What a client knows of a multipart upload.
#[derive(Debug, Clone, Copy)]
pub struct UploadName<'a> {
    /// The repository.
    pub repository: &'a RepositoryName,
    /// The destination branch.
    pub branch: &'a BranchName,
    /// The destination path.
    pub path: &'a ObjectPath,
    /// The object store's id of the upload.
    pub id: &'a str,
}

impl UploadName<'_> {
    fn place_in(self, repository: &RepositoryRecord) -> UploadPlace {
        let (branch, path) = (self.branch.clone(), self.path.clone());
        UploadPlace { repository: repository.id, branch, path, upload: self.id.to_owned() }
    }

    /// Returns the keys of the upload and of its branch.
    fn keys_in(self, repository: &RepositoryRecord) -> [Bytes; 2] {
        [self.place_in(repository).key(), record::branch::key(&repository.id, self.branch)]
    }
}

/// A multipart upload, in progress or completed.
#[derive(Debug)]
pub struct FoundUpload {
    /// Its repository.
    pub repository: RepositoryRecord,
    /// Its destination and its id.
    pub place: UploadPlace,
    /// Its record.
    pub record: UploadRecord,
    /// Whether its branch still exists.
    pub has_branch: bool,
}

/// Creates or updates the record of an upload.
#[boxed]
pub async fn put_upload(context: &Context, place: &UploadPlace, record: &UploadRecord) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        txn.put(place.key(), record.encode());
        txn.finish(place.path.as_str()).await
    })
    .await
}

/// Returns an upload, in progress or completed.
///
/// # Errors
/// [`Code::UploadNotFound`].
#[boxed]
pub async fn get_upload(context: &Context, place: &UploadPlace) -> Result<UploadRecord> {
    let row = context.snapshot().await?.get(&place.key()).await?;
    UploadRecord::decode(&row.ok_or_else(|| no_upload(place))?)
}

/// Returns an upload with its repository, from one read.
///
/// # Errors
/// [`Code::UploadNotFound`].
#[boxed]
pub async fn find_upload(context: &Context, name: UploadName<'_>) -> Result<FoundUpload> {
    let predict = |known: &RepositoryRecord| Prefetch::keys(name.keys_in(known));
    read_upload(context, &context.repository_snapshot(name.repository, predict).await?, name).await
}

/// Like [`find_upload`], with what [`note_parts`] has kept of each of these parts; empty if nothing. That takes no further read
/// if this process has found the upload before.
#[boxed]
pub async fn find_upload_with_notes(
    context: &Context,
    name: UploadName<'_>,
    lifetime: Duration,
    parts: &[(u32, &str)],
) -> Result<(FoundUpload, Vec<Bytes>)> {
    let predict = |known: &RepositoryRecord| {
        let hint = context.hints().recall_upload(name.id);
        let notes = hint
            .map(|(address, started)| build_note_keys(&known.id, &address, started.plus(lifetime), parts));
        Prefetch::keys(name.keys_in(known)).and_keys(notes.unwrap_or_default())
    };
    let snapshot = context.repository_snapshot(name.repository, predict).await?;
    let found = read_upload(context, &snapshot, name).await?;
    let expires = found.record.started.plus(lifetime);
    let keys = build_note_keys(&found.repository.id, &found.record.address, expires, parts);
    let notes = read_notes(&snapshot, &keys).await?;
    Ok((found, notes))
}

async fn read_upload(context: &Context, reads: &dyn Reads, name: UploadName<'_>) -> Result<FoundUpload> {
    let repository = load_repository(reads, name.repository).await?;
    context.hints().note_repository(&repository);
    let (place, rows) = (name.place_in(&repository), reads.get_many(&name.keys_in(&repository)).await?);
    let record = UploadRecord::decode(rows[0].as_ref().ok_or_else(|| no_upload(&place))?)?;
    context.hints().note_upload(name.id, &record);
    Ok(FoundUpload { repository, place, record, has_branch: rows[1].is_some() })
}

/// Refuses what [`check_upload`] would have when the upload was found. It reads only to word a refusal.
#[boxed]
pub async fn check_destination(
    context: &Context,
    repository: &RepositoryRecord,
    branch: &BranchName,
    exists: bool,
) -> Result<()> {
    if exists
        && repository.protection.check(&repository.name, branch, DirectChange::Write).is_ok()
        && check_active(context, repository).await.is_ok()
    {
        return context.role_lease.check().await;
    }
    check_upload(context, &repository.name, branch).await.map(drop)
}

/// Keeps notes on the parts of an upload in progress, each given by the part's number and entity tag, until `lifetime` after its start.
///
/// # Errors
/// [`Code::UploadNotFound`].
#[boxed]
pub async fn note_parts(
    context: &Context,
    name: UploadName<'_>,
    lifetime: Duration,
    notes: &[((u32, &str), &[u8])],
) -> Result<()> {
    retry(context, || async {
        let predicted =
            context.known_repository(name.repository).into_iter().flat_map(|known| name.keys_in(&known));
        let rows = Prefetch::keys(predicted.chain([record::repository::key(name.repository)]));
        let mut txn = context.begin_write_with(Mode::Optimistic, rows).await?;
        let FoundUpload { place, record, .. } = read_upload(context, &txn, name).await?;
        if record.completed.is_some() {
            let message = format!("the upload '{}' to '{}' was completed", place.upload, place.path);
            return Err(Error::new(Code::UploadNotFound, place.upload, message));
        }
        for (part, content) in notes {
            let key =
                note::part_key(record.started.plus(lifetime), &place.repository, &record.address, *part);
            txn.put(key, note::encode(content));
        }
        repeat_if_unknown(txn.finish(&record.address).await)
    })
    .await
}

/// Lists the in-progress uploads to a branch, ordered by path and then by id.
#[boxed]
pub async fn list_uploads(
    context: &Context,
    visible: &PathFilter,
    list: &ListUploads,
) -> Result<Vec<(UploadPlace, UploadRecord)>> {
    let mut found = Vec::new();
    let mut range = list.range()?;
    let snapshot = context.snapshot().await?;
    while found.len() < list.limit {
        let rows = snapshot.scan(&range, ScanOptions::first(BATCH)).await?;
        let Some((last, _)) = rows.last() else { break };
        range = range.after(last);
        for (key, value) in &rows {
            let (place, record) = (UploadPlace::parse_key(key)?, UploadRecord::decode(value)?);
            if record.completed.is_none() && visible.contains(place.path.as_str()) {
                found.push((place, record));
            }
        }
    }
    found.truncate(list.limit);
    Ok(found)
}

/// Returns a batch of uploads, completed or not, of all repositories that began before `started`; empty
/// if there are no more.
#[boxed]
pub async fn list_uploads_before(
    context: &Context,
    started: Time,
) -> Result<Vec<(UploadPlace, UploadRecord)>> {
    let mut found = Vec::new();
    let mut range = upload::range();
    let snapshot = context.snapshot().await?;
    while found.len() < BATCH {
        let rows = snapshot.scan(&range, ScanOptions::first(BATCH)).await?;
        let Some((last, _)) = rows.last() else { break };
        range = range.after(last);
        for (key, value) in &rows {
            let record = UploadRecord::decode(value)?;
            if record.started < started {
                found.push((UploadPlace::parse_key(key)?, record));
            }
        }
    }
    Ok(found)
}

/// Keeps the checksums of a part, given by number and entity tag, until its upload to `address` expires.
#[boxed]
pub async fn note_part(
    context: &Context,
    repository: &RepositoryId,
    address: &str,
    expires: Time,
    part: (u32, &str),
    checksums: &[u8],
) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        txn.put(note::part_key(expires, repository, address, part), note::encode(checksums));
        repeat_if_unknown(txn.finish(address).await)
    })
    .await
}

/// Returns what [`note_part`] has kept of each of these parts; empty if nothing.
#[boxed]
pub async fn load_noted_parts(
    context: &Context,
    repository: &RepositoryId,
    address: &str,
    expires: Time,
    parts: &[(u32, &str)],
) -> Result<Vec<Bytes>> {
    let keys = build_note_keys(repository, address, expires, parts);
    let snapshot = context.snapshot_with(Prefetch::keys(keys.clone())).await?;
    read_notes(&snapshot, &keys).await
}

fn build_note_keys(
    repository: &RepositoryId,
    address: &str,
    expires: Time,
    parts: &[(u32, &str)],
) -> Vec<Bytes> {
    parts.iter().map(|part| note::part_key(expires, repository, address, *part)).collect()
}

async fn read_notes(reads: &dyn Reads, keys: &[Bytes]) -> Result<Vec<Bytes>> {
    let rows = reads.get_many(keys).await?;
    rows.into_iter().map(|row| row.map_or(Ok(Bytes::new()), |row| note::decode(&row))).collect()
}

/// Removes the notes on uploads that have expired, and returns their number. Stops if another node is doing the same.
#[boxed]
pub async fn remove_expired_upload_notes(context: &Context) -> Result<usize> {
    let now = context.now();
    let (mut range, mut removed) = (note::expired_range(now), 0);
    loop {
        let rows = context.snapshot().await?.scan(&range, ScanOptions::first(BATCH)).await?;
        let Some((last, _)) = rows.last() else { return Ok(removed) };
        context.check_time(now).await?;
        range = range.after(last);
        let mut txn = context.begin().await?;
        rows.iter().for_each(|(key, _)| txn.delete(key.clone()));
        if !finish(txn, "notes on uploads").await?.is_done() {
            return Ok(removed);
        }
        removed += rows.len();
        // Reads of the embedded store never wait, so calls on this thread would.
        tokio::task::yield_now().await;
    }
}

/// Removes the record of an upload.
#[boxed]
pub async fn remove_upload(context: &Context, place: &UploadPlace) -> Result<()> {
    retry(context, || async {
        let mut txn = context.begin_write(Mode::Optimistic).await?;
        txn.delete(place.key());
        txn.finish(place.path.as_str()).await
    })
    .await
}

fn no_upload(place: &UploadPlace) -> Error {
    let message = format!("there is no upload '{}' to '{}'", place.upload, place.path);
    Error::new(Code::UploadNotFound, place.upload.as_str(), message)
}
