//! Responses with one result for each item of the request. They cannot be paged, and may be too large for a
//! stock client.

use braid_service::Caller;
use braid_service::extend::{MessageSize, STOCK_MESSAGE_BYTES};
use braid_types::{Code, Error};
use braid_wire::proto::{self, apply_result, link_answer};
use braid_wire::status_from_error;
use prost::Message;
use tonic::Response;
use tonic::metadata::MetadataValue;

use super::render::Answer;

/// The header of a response that was abridged.
const ABRIDGED: &str = "braid-abridged";

/// The response to a batch of writes.
pub(super) trait Abridge: Message {
    /// Drops the fields of unbounded size. What is left of the largest batch fits any client.
    fn abridge(&mut self);
}

/// Abridges a response that the caller would refuse. The writes have happened, so it must not fail.
pub(super) fn abridge_to_fit<B: Abridge>(caller: &Caller, mut response: Response<B>) -> Response<B> {
    if is_too_large(caller, response.get_ref()) {
        response.get_mut().abridge();
        response.metadata_mut().insert(ABRIDGED, MetadataValue::from_static("1"));
    }
    response
}

/// Replaces a response to a read that the caller would refuse by an error that names the way out.
pub(super) fn check_size<B: Message>(caller: &Caller, items: &str, response: Response<B>) -> Answer<B> {
    if !is_too_large(caller, response.get_ref()) {
        return Ok(response);
    }
    let bytes = response.get_ref().encoded_len();
    let message =
        format!("the answer has {bytes} bytes; the limit is {STOCK_MESSAGE_BYTES}: ask for fewer {items}");
    Err(status_from_error(&Error::new(Code::LimitExceeded, items, message)))
}

fn is_too_large(caller: &Caller, message: &impl Message) -> bool {
    caller.message_size() == MessageSize::Stock && message.encoded_len() > STOCK_MESSAGE_BYTES
}

impl Abridge for proto::Object {
    fn abridge(&mut self) {
        for text in [&mut self.path, &mut self.physical_address, &mut self.content_type] {
            text.clear();
        }
        self.metadata.clear();
    }
}

impl Abridge for proto::LinkUploadsResponse {
    fn abridge(&mut self) {
        self.objects.iter_mut().for_each(Abridge::abridge);
    }
}

impl Abridge for proto::LinkEachResponse {
    fn abridge(&mut self) {
        for each in &mut self.answers {
            if let Some(link_answer::Answer::Object(object)) = &mut each.answer {
                object.abridge();
            }
        }
    }
}

impl Abridge for proto::ApplyResponse {
    fn abridge(&mut self) {
        for each in &mut self.results {
            if let Some(apply_result::Result::Object(object)) = &mut each.result {
                object.abridge();
            }
        }
    }
}

impl Abridge for proto::CommitSetResponse {
    fn abridge(&mut self) {
        for commit in &mut self.commits {
            commit.message.clear();
            commit.metadata.clear();
        }
    }
}
