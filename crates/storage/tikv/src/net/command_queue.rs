//! The calls of one `BatchCommands` stream: which are still to be sent, and who waits for a reply.

use std::collections::{BTreeMap, VecDeque};

use tokio::sync::oneshot;
use tonic::Status;

use crate::proto::tikvpb::batched_request::Command;
use crate::proto::tikvpb::{BatchCommandsRequest, BatchCommandsResponse, BatchedRequest, BatchedResponse};

/// A message takes no more commands once it has this many, or this many bytes.
const MESSAGE_COMMANDS: usize = 128;
const MESSAGE_BYTES: usize = 256 << 10;

#[derive(Debug, Default)]
pub(super) struct CommandQueue {
    last_id: u64,
    /// Ordered by id. A command stays here after the stream has ended, so that its caller learns that it was not sent.
    unsent: VecDeque<(u64, Command)>,
    callers: BTreeMap<u64, oneshot::Sender<BatchedResponse>>,
    end: Option<Status>,
}

impl CommandQueue {
    /// Adds a call, and returns its id and the receiver of its reply. That fails once the stream has ended.
    pub(super) fn push(&mut self, command: Command) -> (u64, oneshot::Receiver<BatchedResponse>) {
        let (caller, reply) = oneshot::channel();
        self.last_id += 1;
        self.unsent.push_back((self.last_id, command));
        if self.end.is_none() {
            self.callers.insert(self.last_id, caller);
        }
        (self.last_id, reply)
    }

    /// Removes a call, and returns whether it may have been sent. If not, it never will be.
    pub(super) fn withdraw(&mut self, id: u64) -> bool {
        self.callers.remove(&id);
        let position = self.unsent.binary_search_by_key(&id, |(id, _)| *id);
        position.ok().and_then(|position| self.unsent.remove(position)).is_none()
    }

    /// Takes the next message, if there is one. Its calls count as sent.
    pub(super) fn take_message(&mut self) -> Option<BatchCommandsRequest> {
        if self.end.is_some() || self.unsent.is_empty() {
            return None;
        }
        let count = self.unsent.len().min(MESSAGE_COMMANDS);
        let (mut requests, mut request_ids) = (Vec::with_capacity(count), Vec::with_capacity(count));
        let mut bytes = 0;
        while requests.len() < count
            && bytes < MESSAGE_BYTES
            && let Some((id, command)) = self.unsent.pop_front()
        {
            bytes += command.encoded_len();
            request_ids.push(id);
            requests.push(BatchedRequest { command: Some(command) });
        }
        Some(BatchCommandsRequest { requests, request_ids })
    }

    /// Passes replies to the callers that still wait.
    pub(super) fn deliver(&mut self, message: BatchCommandsResponse) -> Result<(), Status> {
        if message.request_ids.len() != message.responses.len() {
            return Err(Status::internal("the numbers of responses and request ids differ"));
        }
        for (id, response) in message.request_ids.into_iter().zip(message.responses) {
            if let Some(caller) = self.callers.remove(&id) {
                let _caller_left = caller.send(response);
            }
        }
        Ok(())
    }

    /// Fails all current and later calls.
    pub(super) fn close(&mut self, status: Status) {
        self.end.get_or_insert(status);
        self.callers.clear();
    }

    /// Returns why the stream has ended, if it has.
    pub(super) fn end(&self) -> Option<&Status> {
        self.end.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use tokio::sync::oneshot::error::TryRecvError;

    use super::*;
    use crate::proto::kvrpcpb::GetRequest;

    fn get(key_bytes: usize) -> Command {
        Command::Get(GetRequest { key: vec![0; key_bytes].into(), ..GetRequest::default() })
    }

    fn replies(ids: &[u64], count: usize) -> BatchCommandsResponse {
        BatchCommandsResponse {
            request_ids: ids.to_vec(),
            responses: vec![BatchedResponse::default(); count],
        }
    }

    #[test]
    fn messages_are_limited_by_count_and_size() {
        for (count, key_bytes, expected) in [(300, 1, [128, 128, 44]), (9, 64 << 10, [4, 4, 1])] {
            let mut queue = CommandQueue::default();
            (0..count).for_each(|_| drop(queue.push(get(key_bytes))));
            let messages = std::iter::from_fn(|| queue.take_message());
            assert_eq!(messages.map(|message| message.requests.len()).collect::<Vec<_>>(), expected);
        }
    }

    #[test]
    fn a_withdrawn_call_is_not_sent_and_a_late_reply_is_dropped() {
        let mut queue = CommandQueue::default();
        let [(early, _), (late, _), (kept, mut reply)] = [1; 3].map(|bytes| queue.push(get(bytes)));
        assert!(!queue.withdraw(early));
        assert_eq!(queue.take_message().unwrap().request_ids, [late, kept]);
        assert!(queue.withdraw(late));
        queue.deliver(replies(&[late], 1)).unwrap();
        assert!(queue.deliver(replies(&[kept], 2)).is_err());
        assert_eq!(reply.try_recv(), Err(TryRecvError::Empty));
        queue.deliver(replies(&[kept], 1)).unwrap();
        assert!(reply.try_recv().is_ok() && queue.callers.is_empty());
    }

    #[test]
    fn after_the_end_only_calls_that_were_taken_count_as_sent() {
        let mut queue = CommandQueue::default();
        let taken = queue.push(get(1));
        queue.take_message().unwrap();
        let queued = queue.push(get(1));
        queue.close(Status::unavailable("reset"));
        let later = queue.push(get(1));
        assert_eq!(queue.take_message(), None);
        for ((id, mut reply), was_sent) in [(taken, true), (queued, false), (later, false)] {
            assert_eq!((reply.try_recv(), queue.withdraw(id)), (Err(TryRecvError::Closed), was_sent));
        }
    }
}
