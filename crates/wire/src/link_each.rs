//! Individual results of several links requested in one call.

use braid_types::{Code, Error};
use prost::Message;

use crate::field::{Field, in_field};
use crate::status::{detail_of, error_from_detail};
use crate::{Object, proto};

/// The result of one link: the staged object, or an error.
#[derive(Debug, Clone, PartialEq)]
pub struct LinkAnswer(pub Result<Object, Error>);

impl Field for LinkAnswer {
    type Wire = proto::LinkAnswer;

    fn read(wire: proto::LinkAnswer) -> Result<Self, Error> {
        use proto::link_answer::Answer as Wire;
        match wire.answer {
            Some(Wire::Object(object)) => {
                in_field("object", Field::read(object)).map(|object| Self(Ok(object)))
            }
            Some(Wire::Failure(detail)) => Ok(Self(Err(error_from_detail(tonic::Code::Unknown, detail)))),
            None => {
                let message = "answer: one of 'object' and 'failure' must be given";
                Err(Error::new(Code::InvalidArgument, "answer", message))
            }
        }
    }

    fn write(self) -> proto::LinkAnswer {
        use proto::link_answer::Answer as Wire;
        let answer = match self.0 {
            Ok(object) => Wire::Object(object.write()),
            Err(error) => Wire::Failure(detail_of(&error)),
        };
        proto::LinkAnswer { answer: Some(answer) }
    }
}

/// Returns the encoded size of a link within a batch, in bytes.
pub fn encoded_link_bytes(call: &proto::LinkUploadRequest) -> usize {
    call.encoded_len()
}
