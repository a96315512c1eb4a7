//! Streams that go on when their node or their snapshot is lost, and still show one state.
//!
//! A stream goes on after its last item if that must give the same state: a node still has the snapshot, or the request names only
//! commits. Otherwise the stream is *replayed*: it is read again from its start, and goes on only if it begins with exactly what was
//! already received. All that the caller gets is then of the new state. A message of these streams is one repeated field, so their
//! bytes do not depend on how the items were batched.

use braid_types::{Code, CommitId, Error, Reason, RefKind};
use braid_wire::proto::{self, diff_item, list_item};
use braid_wire::{ResolvedRef, rpc};
use bytes::Bytes;
use crc_fast::{CrcAlgorithm, Digest};
use prost::Message;

use crate::client::Client;
use crate::encoded::{Encoded, OpenStream};

/// Encodes the field `after` of a request, for the last item of a response.
type EncodeAfter = fn(Bytes) -> Option<Vec<u8>>;

/// The methods whose streams can go on.
const METHODS: [(&str, Option<EncodeAfter>); 13] = [
    (rpc::STREAM_OBJECTS.path, Some(after_objects)),
    (rpc::STREAM_DOWNLOADS.path, Some(after_downloads)),
    (rpc::DIFF.path, Some(after_diff)),
    (rpc::DIFF_BRANCH.path, Some(after_branch_diff)),
    (rpc::STREAM_USAGE.path, None),
    (rpc::LIST_DIRECTORY.path, None),
    (rpc::LOG.path, None),
    (rpc::LIST_MERGE_CONFLICTS.path, None),
    (rpc::LIST_CONFLICTS.path, None),
    (rpc::BLAME.path, None),
    (rpc::LIST_COMMITS_CONTAINING.path, None),
    (rpc::READ_ERASURE.path, None),
    (rpc::GET_ERASURE_RECEIPT.path, None),
];

/// A call, and what has been received of its stream.
pub(crate) struct Continuation {
    call: Encoded,
    encode_after: Option<EncodeAfter>,
    received: Received,
    last_message: Bytes,
}

/// A summary of the start of a stream.
struct Received {
    /// Whether the items are downloads, whose URLs differ each time. They are summed up by their objects, and counted.
    has_urls: bool,
    /// The number of downloads, or else of bytes.
    length: u64,
    checksum: Digest,
}

impl Continuation {
    /// Returns `None` for a call whose stream cannot go on.
    pub(crate) fn of(call: Encoded) -> Option<Self> {
        let (_, encode_after) = METHODS.into_iter().find(|(path, _)| *path == call.path)?;
        let received = Received::new(call.path == rpc::STREAM_DOWNLOADS.path);
        Some(Self { call, encode_after, received, last_message: Bytes::new() })
    }

    /// Returns the next message of `stream`, which is replaced if it breaks.
    pub(crate) async fn next(
        &mut self,
        client: &Client,
        stream: &mut OpenStream,
    ) -> Result<Option<Bytes>, Error> {
        let next = match stream.next(client).await {
            Err(error) if error.is_retryable() || is_node_lost(&error) || is_expired(&error) => {
                Box::pin(self.recover(client, stream, error)).await?
            }
            next => next?,
        };
        if let Some(message) = next.as_ref().filter(|message| !message.is_empty()) {
            self.received.take(message.clone(), u64::MAX);
            self.last_message = message.clone();
        }
        Ok(next)
    }

    async fn recover(
        &self,
        client: &Client,
        stream: &mut OpenStream,
        cause: Error,
    ) -> Result<Option<Bytes>, Error> {
        let mut retries = client.retries();
        // Other rights may show other items of the same snapshot.
        let is_usable = !is_expired(&cause) && cause.reason() != Some(Reason::RightsChanged);
        let mut snapshot = stream.snapshot.filter(|_| is_usable);
        if !is_expired(&cause) {
            retries.after(cause.clone()).await?;
        }
        loop {
            let next = match self.reopen(client, snapshot).await {
                Ok(Some(reopened)) => {
                    snapshot = reopened.snapshot;
                    *stream = reopened;
                    stream.next(client).await
                }
                Ok(None) => return Err(changed_since(cause)),
                Err(error) => Err(error),
            };
            match next {
                Ok(next) => return Ok(next),
                Err(error) => retries.after(error).await?,
            }
        }
    }

    /// Returns a stream of what has not been received yet, or `None` if that is no longer available.
    async fn reopen(&self, client: &Client, snapshot: Option<u64>) -> Result<Option<OpenStream>, Error> {
        let rest = self.call_for_rest();
        if snapshot.is_some() {
            match client.attempt_stream(rest.as_ref().unwrap_or(&self.call), snapshot).await {
                Ok(stream) if rest.is_none() => return self.received.skip_in(stream, client).await,
                Ok(stream) if stream.snapshot == snapshot => return Ok(Some(stream)),
                Err(error) if !is_expired(&error) => return Err(error),
                // The snapshot is gone.
                _ => {}
            }
        }
        if let Some(rest) = &rest
            && self.reads_only_commits(client).await
        {
            return client.attempt_stream(rest, None).await.map(Some);
        }
        self.received.skip_in(client.attempt_stream(&self.call, None).await?, client).await
    }

    /// Returns whether the request certainly names its refs by the ids of commits. A branch can have such a name too.
    async fn reads_only_commits(&self, client: &Client) -> bool {
        let Some((repository, references)) = find_references(&self.call) else { return false };
        for reference in references {
            if reference.parse::<CommitId>().is_err() {
                return false;
            }
            let request =
                proto::ResolveRefRequest { repository: repository.clone(), reference, pin_prefix: None };
            let found = client.call(rpc::RESOLVE_REF, request).await;
            if !matches!(found, Ok(ResolvedRef { kind: RefKind::Commit, .. })) {
                return false;
            }
        }
        true
    }

    fn call_for_rest(&self) -> Option<Encoded> {
        let after = self.encode_after?(self.last_message.clone())?;
        // In protobuf, a later value of a field replaces an earlier one.
        let message = [&self.call.message[..], &after[..]].concat().into();
        Some(Encoded { message, branch: None, ..self.call })
    }
}

impl Received {
    fn new(has_urls: bool) -> Self {
        Self { has_urls, length: 0, checksum: Digest::new(CrcAlgorithm::Crc64Nvme) }
    }

    /// Adds the start of a message, up to a length of `most`, and returns the rest.
    fn take(&mut self, mut message: Bytes, most: u64) -> Bytes {
        let most = usize::try_from(most).unwrap_or(usize::MAX);
        if !self.has_urls {
            let taken = message.split_to(most.min(message.len()));
            self.length += taken.len() as u64;
            self.checksum.update(&taken);
            return message;
        }
        // The reader of the stream reports a message that is invalid.
        let mut response = proto::StreamDownloadsResponse::decode(message).unwrap_or_default();
        for download in response.downloads.drain(..most.min(response.downloads.len())) {
            let proto::Object { path, checksum, size, .. } = download.object.unwrap_or_default();
            // An object that was stored again with the same data gives the same file.
            let data = proto::Object { path, checksum, size, ..Default::default() };
            self.length += 1;
            self.checksum.update(&data.encode_length_delimited_to_vec());
        }
        response.encode_to_vec().into()
    }

    /// Reads a stream up to where the earlier one broke. Returns `None` if it begins otherwise.
    async fn skip_in(&self, mut stream: OpenStream, client: &Client) -> Result<Option<OpenStream>, Error> {
        let mut again = Self::new(self.has_urls);
        while again.length < self.length {
            let Some(message) = stream.next(client).await? else { return Ok(None) };
            stream.unread =
                Some(again.take(message, self.length - again.length)).filter(|rest| !rest.is_empty());
        }
        Ok((again.checksum.finalize() == self.checksum.finalize()).then_some(stream))
    }
}

/// Returns the repository and the refs of a request that can name commits and begin after an item.
fn find_references(call: &Encoded) -> Option<(String, Vec<String>)> {
    let message = call.message.clone();
    if call.path == rpc::STREAM_OBJECTS.path {
        let request = proto::StreamObjectsRequest::decode(message).ok()?;
        Some((request.repository, vec![request.reference]))
    } else if call.path == rpc::STREAM_DOWNLOADS.path {
        let request = proto::StreamDownloadsRequest::decode(message).ok()?;
        Some((request.repository, vec![request.reference]))
    } else if call.path == rpc::DIFF.path {
        let request = proto::DiffRequest::decode(message).ok()?;
        Some((request.repository, vec![request.left, request.right]))
    } else {
        None
    }
}

/// Returns the error of a replay that began otherwise.
pub(crate) fn changed_since(cause: Error) -> Error {
    if cause.reason() == Some(Reason::RightsChanged) {
        return cause;
    }
    let message = format!(
        "what was being read has changed, and its earlier state is lost ({}): repeat the request, or read a commit",
        cause.message()
    );
    Error::new(if is_expired(&cause) { Code::SnapshotExpired } else { Code::Unavailable }, "", message)
}

pub(crate) fn is_expired(error: &Error) -> bool {
    error.code() == Code::SnapshotExpired
}

pub(crate) fn is_node_lost(error: &Error) -> bool {
    matches!(error.code(), Code::Unavailable | Code::DeadlineExceeded)
        && error.reason() != Some(Reason::RightsChanged)
}

fn after_objects(response: Bytes) -> Option<Vec<u8>> {
    let after = match proto::StreamObjectsResponse::decode(response).ok()?.items.pop()?.item? {
        list_item::Item::Object(object) => proto::Object::decode(object).ok()?.path,
        list_item::Item::CommonPrefix(prefix) => prefix,
    };
    Some(proto::StreamObjectsRequest { after, ..Default::default() }.encode_to_vec())
}

fn after_downloads(response: Bytes) -> Option<Vec<u8>> {
    let after = proto::StreamDownloadsResponse::decode(response).ok()?.downloads.pop()?.object?.path;
    Some(proto::StreamDownloadsRequest { after, ..Default::default() }.encode_to_vec())
}

fn after_diff(response: Bytes) -> Option<Vec<u8>> {
    Some(proto::DiffRequest { after: last_change(response)?, ..Default::default() }.encode_to_vec())
}

fn after_branch_diff(response: Bytes) -> Option<Vec<u8>> {
    Some(proto::DiffBranchRequest { after: last_change(response)?, ..Default::default() }.encode_to_vec())
}

fn last_change(response: Bytes) -> Option<String> {
    Some(match proto::DiffResponse::decode(response).ok()?.items.pop()?.item? {
        diff_item::Item::Entry(entry) => entry.path,
        diff_item::Item::CommonPrefix(changes) => changes.prefix,
    })
}
