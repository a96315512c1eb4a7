//! Streams that go on at another node when theirs is lost, and still show one snapshot.
//!
//! The new node is asked for the same snapshot, after the last item. Where that is not possible, the stream is *replayed*: it is
//! read again from its start, and goes on only if it begins with exactly the bytes that were already received. A message of these
//! streams is one repeated field, so their bytes do not depend on how the items were batched.

use braid_types::{Code, Error, Reason};
use braid_wire::proto::{self, diff_item, list_item};
use braid_wire::rpc;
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
    length: u64,
    checksum: Digest,
    last_message: Bytes,
}

impl Continuation {
    /// Returns `None` for a call whose stream cannot go on.
    pub(crate) fn of(call: Encoded) -> Option<Self> {
        let (_, encode_after) = METHODS.into_iter().find(|(path, _)| *path == call.path)?;
        Some(Self { call, encode_after, length: 0, checksum: new_checksum(), last_message: Bytes::new() })
    }

    /// Returns the next message of `stream`, which is replaced if it breaks.
    pub(crate) async fn next(
        &mut self,
        client: &Client,
        stream: &mut OpenStream,
    ) -> Result<Option<Bytes>, Error> {
        let next = match stream.next(client).await {
            Err(error) if is_node_lost(&error) => Box::pin(self.recover(client, stream, error)).await?,
            next => next?,
        };
        if let Some(message) = &next {
            self.length += message.len() as u64;
            self.checksum.update(message);
            self.last_message = message.clone();
        }
        Ok(next)
    }

    async fn recover(
        &self,
        client: &Client,
        stream: &mut OpenStream,
        mut error: Error,
    ) -> Result<Option<Bytes>, Error> {
        let mut retries = client.retries();
        let cause = error.message().to_owned();
        loop {
            retries.after(error).await?;
            let next = match self.reopen(client, stream.snapshot).await {
                Ok(Some(reopened)) => {
                    *stream = reopened;
                    stream.next(client).await
                }
                Ok(None) => {
                    let message = format!(
                        "{cause}; no node can continue from the same snapshot, so repeat the request"
                    );
                    return Err(Error::new(Code::Unavailable, "server", message));
                }
                Err(error) => Err(error),
            };
            match next {
                Ok(next) => return Ok(next),
                Err(again) => error = again,
            }
        }
    }

    /// Returns a stream of what has not been received yet, or `None` if that is no longer available.
    async fn reopen(&self, client: &Client, snapshot: Option<u64>) -> Result<Option<OpenStream>, Error> {
        if snapshot.is_some() {
            let rest = self.call_for_rest();
            match client.attempt_stream(rest.as_ref().unwrap_or(&self.call), snapshot).await {
                Ok(stream) if rest.is_none() => return self.skip_received(client, stream).await,
                Ok(stream) if stream.snapshot == snapshot => return Ok(Some(stream)),
                Err(error) if error.code() != Code::SnapshotExpired => return Err(error),
                // The snapshot is gone.
                _ => {}
            }
        }
        // Presigned URLs differ each time.
        if self.call.path == rpc::STREAM_DOWNLOADS.path {
            return Ok(None);
        }
        let replayed = client.attempt_stream(&self.call, None).await?;
        self.skip_received(client, replayed).await
    }

    fn call_for_rest(&self) -> Option<Encoded> {
        let after = self.encode_after?(self.last_message.clone())?;
        // In protobuf, a later value of a field replaces an earlier one.
        let message = [&self.call.message[..], &after[..]].concat().into();
        Some(Encoded { message, ..self.call })
    }

    async fn skip_received(
        &self,
        client: &Client,
        mut stream: OpenStream,
    ) -> Result<Option<OpenStream>, Error> {
        let (mut left, mut checksum) = (self.length, new_checksum());
        while left > 0 {
            let Some(mut message) = stream.next(client).await? else { return Ok(None) };
            let skipped = left.min(message.len() as u64);
            checksum.update(&message.split_to(skipped as usize));
            left -= skipped;
            stream.unread = Some(message).filter(|rest| !rest.is_empty());
        }
        Ok((checksum.finalize() == self.checksum.finalize()).then_some(stream))
    }
}

fn new_checksum() -> Digest {
    Digest::new(CrcAlgorithm::Crc64Nvme)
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
