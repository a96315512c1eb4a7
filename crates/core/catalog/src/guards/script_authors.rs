//! Who has written the files of hooks. A hook gets no permission that their authors lack.
//!
//! A committer cannot stand for the author, because a commit takes what others have staged.

use braid_boxed::boxed;
use braid_kv::ScanOptions;
use braid_tree::Record;
use braid_types::{AddressType, Entry, IdentityHasher, RepositoryId, Result, Time};
use bytes::Bytes;
use futures::Stream;

use crate::context::Context;
use crate::guards::checks::store_check_rows;
use crate::guards::hook_files::is_hook_path;
use crate::model::request_context::RequestContext;
use crate::record::check::{CheckKey, ScriptAuthor};
use crate::record::path_change::PathState;
use crate::record::{RepositoryRecord, Row};

/// Number of imported scripts that are recorded in one transaction.
const BATCH: usize = 1000;

/// Returns whether the authors of a path's objects are recorded.
pub fn is_script_path(path: &str) -> bool {
    is_hook_path(path) || path.ends_with(".lua")
}

/// Returns what stands for one upload of a script, and stays with it through copies, moves and merges.
pub fn derive_script_data_id(entry: &Entry) -> String {
    match entry.address_type {
        // Data outside the storage namespace can be replaced, and then imported again.
        AddressType::Full => format!("{} {}", entry.address, entry.checksum),
        _ => entry.address.clone(),
    }
}

fn digest(data_id: &str) -> [u8; 32] {
    IdentityHasher::new().string(data_id).finish()
}

/// Returns the row that records who writes a script, if a staged change does. `is_upload` says whether the request brings the data
/// at an address itself.
pub(crate) fn author_row(
    repository: &RepositoryId,
    (path, new): (&[u8], &PathState),
    (by, is_upload): (&RequestContext, impl FnOnce(&str) -> bool),
    now: impl FnOnce() -> Time,
) -> Option<(Bytes, Bytes)> {
    let PathState::Put(value) = new else { return None };
    str::from_utf8(path).ok().filter(|path| is_script_path(path))?;
    let entry = value.entry().ok()?;
    Some(row(repository, &entry, by, !is_upload(&entry.address), now()))
}

fn row(
    repository: &RepositoryId,
    entry: &Entry,
    by: &RequestContext,
    has_copied: bool,
    now: Time,
) -> (Bytes, Bytes) {
    let millis = now.since(Time::default()).as_millis() as u64;
    // The time is in the key, so that no later write can replace the first row.
    let fields = [&digest(&derive_script_data_id(entry))[..], &millis.to_be_bytes(), by.principal.as_bytes()];
    let user_id = by.user_id.filter(|id| !id.is_scoped).map(|id| id.number);
    let author = ScriptAuthor { user: by.principal.clone(), user_id, has_copied };
    (CheckKey::ScriptAuthor.key(repository, &fields), author.to_row())
}

/// Passes on the records of an import. Before the stream ends, the importer is recorded for each script among them.
pub fn record_importer<'a>(
    context: &'a Context,
    repository: &'a RepositoryRecord,
    by: &'a RequestContext,
    records: impl Stream<Item = Result<Record>> + Send + 'a,
) -> impl Stream<Item = Result<Record>> + Send + 'a {
    async_stream::try_stream! {
        let mut rows = Vec::new();
        for await record in records {
            let record = record?;
            if str::from_utf8(&record.key).is_ok_and(is_script_path) {
                let (key, row) = row(&repository.id, &record.entry()?, by, true, context.now());
                rows.push((key, Some(row)));
            }
            if rows.len() == BATCH {
                store_check_rows(context, repository, &std::mem::take(&mut rows)).await?;
            }
            yield record;
        }
        if !rows.is_empty() {
            store_check_rows(context, repository, &rows).await?;
        }
    }
}

/// Returns the first user who has put the data with this [id](derive_script_data_id) under the path of a script.
#[boxed]
pub async fn find_script_author(
    context: &Context,
    repository: &RepositoryId,
    data_id: &str,
) -> Result<Option<ScriptAuthor>> {
    let range = CheckKey::ScriptAuthor.range(repository, &[&digest(data_id)]);
    let first = context.snapshot().await?.scan(&range, ScanOptions::first(1)).await?;
    first.first().map(|(_, row)| ScriptAuthor::from_row(row)).transpose()
}
