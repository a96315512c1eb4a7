//! A ref on the server, as the reader of Delta logs sees it.

use std::sync::LazyLock;
use std::sync::atomic::{AtomicU64, Ordering};

use braid_boxed::boxed;
use braid_client::{Client, ListItem, ListObjects, TransferError};
use braid_decoders::{CheckpointReader, DecoderPool};
use braid_tables::delta::{Checkpoints, Log, Tree};
use braid_tables::{FILE_BYTES, TableSummary};
use braid_types::{
    Code, Entry, Error, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result, limits,
};
use bytes::Bytes;

/// The memory for the actions of checkpoints that were read.
const KEPT_BYTES: u64 = 4 << 20;

/// All tables of a command share one decoder process.
static CHECKPOINTS: LazyLock<CheckpointReader> =
    LazyLock::new(|| CheckpointReader::new(DecoderPool::new(None), KEPT_BYTES));

pub(crate) struct RemoteTree<'a> {
    client: &'a Client,
    repository: &'a RepositoryName,
    reference: &'a RefExpression,
    downloaded: AtomicU64,
    limit: u64,
}

impl<'a> RemoteTree<'a> {
    pub(crate) fn new(
        client: &'a Client,
        repository: &'a RepositoryName,
        reference: &'a RefExpression,
    ) -> Self {
        Self { client, repository, reference, downloaded: AtomicU64::new(0), limit: u64::MAX }
    }

    /// Makes reads fail once they add up to more than `limit` bytes.
    pub(crate) fn downloading_at_most(self, limit: u64) -> Self {
        Self { limit, ..self }
    }

    /// Returns the summary of the Delta table in a directory, if there is one.
    pub(crate) async fn summary(&self, directory: &str) -> Result<Option<TableSummary>> {
        let Some(log) = Log::open(self, directory).await? else { return Ok(None) };
        Ok(Some(log.summary(&log.state().await?)))
    }
}

/// Returns a text that sorts just before `path`, since a listing begins after the path that it is given.
fn just_before(path: &str) -> String {
    let mut before = path.to_owned();
    if let Some(previous) = before.pop().and_then(|last| ('\0'..last).next_back()) {
        before.extend([previous, char::MAX]);
    }
    before
}

#[boxed]
impl Tree for RemoteTree<'_> {
    async fn entry(&self, path: &str) -> Result<Option<Entry>> {
        match self.client.stat_object(self.repository, self.reference, &ObjectPath::existing(path)?).await {
            Err(error) if error.code() == Code::ObjectNotFound => Ok(None),
            found => Ok(Some(found?.entry)),
        }
    }

    async fn list(&self, from: &str, until: &str, limit: usize) -> Result<Vec<(String, Entry)>> {
        let shared: String = from
            .chars()
            .zip(until.chars())
            .map_while(|(left, right)| (left == right).then_some(left))
            .collect();
        let (mut after, mut objects) = (just_before(from), Vec::new());
        while objects.len() < limit {
            let request = ListObjects {
                repository: self.repository.clone(),
                reference: self.reference.clone(),
                prefix: PathPrefix::new(&shared)?,
                delimiter: None,
                after: Some(PathPrefix::new(&after)?),
                page_size: Some((limit - objects.len()).min(limits::PAGE_ITEMS) as u32),
                page_token: None,
            };
            let page = self.client.list_objects(request).await?;
            let is_last = page.items.is_empty() || page.next_page_token.is_none();
            for item in page.items {
                let ListItem::Object(object) = item else { continue };
                after = object.path.into();
                objects
                    .extend((from..until).contains(&after.as_str()).then(|| (after.clone(), object.entry)));
            }
            if is_last || after.as_str() >= until {
                break;
            }
        }
        Ok(objects)
    }

    async fn read(&self, path: &str, entry: &Entry) -> Result<Bytes> {
        let too_large = |message: String| Err(Error::new(Code::LimitExceeded, path, message));
        if entry.size > FILE_BYTES {
            return too_large(format!("'{path}' has more than {FILE_BYTES} bytes"));
        }
        if self.downloaded.fetch_add(entry.size, Ordering::Relaxed) + entry.size > self.limit {
            return too_large(format!("more than {} bytes of its log would be downloaded", self.limit));
        }
        let (object, mut file) = (ObjectPath::existing(path)?, Vec::new());
        match self.client.download(self.repository, self.reference, &object, &mut file, None).await {
            Ok(_) => Ok(file.into()),
            Err(TransferError::Service(error)) => Err(error),
            Err(error) => Err(Error::new(Code::Internal, path, error.to_string())),
        }
    }

    fn checkpoints(&self) -> &dyn Checkpoints {
        &*CHECKPOINTS
    }
}
