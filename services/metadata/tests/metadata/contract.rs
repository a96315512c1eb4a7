//! Calls of any method, with requests that are made from the contract's descriptors.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::Arc;
use std::time::Duration;

use braid_auth::Principal;
use braid_policy::{Document, Rights};
use braid_types::Error;
use braid_wire::{Call, error_from_status, proto};
use http::{Request, Response};
use http_body_util::BodyExt;
use prost::Message;
use prost::encoding::bytes;
use prost_types::{DescriptorProto, FieldDescriptorProto, FileDescriptorSet};
use serde_json::{Value, json};
use tonic::body::Body;
use tower::{Service, ServiceExt};

pub(super) struct Method {
    pub(super) name: String,
    pub(super) service: String,
    pub(super) request: String,
}

pub(super) struct Contract {
    pub(super) methods: Vec<Method>,
    messages: BTreeMap<String, DescriptorProto>,
}

/// Encodes a field of a message, or leaves it out. Returns how often to include it if it is a message itself.
pub(super) type Fill<'a> = dyn FnMut(&str, &FieldDescriptorProto, &mut Vec<u8>) -> usize + 'a;

impl Contract {
    pub(super) fn new() -> Self {
        let (mut methods, mut messages) = (Vec::new(), BTreeMap::new());
        let files = FileDescriptorSet::decode(&proto::public_descriptors()[..]).unwrap().file;
        for file in files.into_iter().filter(|file| file.package() == "braid.v1") {
            messages.extend(
                file.message_type
                    .into_iter()
                    .map(|message| (format!(".braid.v1.{}", message.name()), message)),
            );
            for service in &file.service {
                methods.extend(service.method.iter().map(|method| Method {
                    name: method.name().to_owned(),
                    service: service.name().to_owned(),
                    request: method.input_type().to_owned(),
                }));
            }
        }
        Self { methods, messages }
    }

    pub(super) fn encode(&self, name: &str, fill: &mut Fill<'_>) -> Vec<u8> {
        let mut encoded = Vec::new();
        for field in self.messages.get(name).iter().flat_map(|message| &message.field) {
            // These exclude `side`, so a request with all three would be refused before anything is checked.
            if name == ".braid.v1.ConflictChoice" && ["row", "row_side"].contains(&field.name()) {
                continue;
            }
            for _ in 0..fill(name, field, &mut encoded) {
                bytes::encode(
                    field.number().unsigned_abs(),
                    &self.encode(field.type_name(), fill),
                    &mut encoded,
                );
            }
        }
        encoded
    }
}

/// Returns all that a method sends within a second, and its error.
pub(super) async fn send<S>(
    services: &S,
    method: &Method,
    caller: Option<Principal>,
    message: &[u8],
) -> (Vec<u8>, Option<Error>)
where
    S: Service<Request<Body>, Response = Response<Body>, Error: Debug> + Clone,
{
    let frame = [&[0][..], &u32::try_from(message.len()).unwrap().to_be_bytes(), message].concat();
    let request = Request::post(format!("/braid.v1.{}/{}", method.service, method.name))
        .header("content-type", "application/grpc");
    let mut request = request.body(Body::new(axum::body::Body::from(frame))).unwrap();
    caller.map(|caller| request.extensions_mut().insert(caller));
    let (head, mut body) = services.clone().oneshot(request).await.unwrap().into_parts();
    let (mut headers, mut data) = (head.headers, Vec::new());
    let read = async {
        while let Some(frame) = body.frame().await {
            match frame.unwrap().into_data() {
                Ok(more) => data.extend(more),
                Err(frame) => headers.extend(frame.into_trailers().unwrap()),
            }
        }
    };
    tokio::time::timeout(Duration::from_secs(1), read).await.ok();
    let status = tonic::Status::from_header_map(&headers).filter(|status| status.code() != tonic::Code::Ok);
    data.extend(format!("{headers:?} {status:?}").bytes());
    (data, status.map(|status| error_from_status(&status, Call::Read)))
}

pub(super) fn statement(effect: &str, actions: &[&str], resource: &str) -> Value {
    json!({"effect": effect, "action": actions, "resource": resource})
}

/// Returns a caller with one policy.
pub(super) fn with_policy(statements: &[Value]) -> Principal {
    let document = Document::parse(&json!({"statement": statements}).to_string()).unwrap();
    Principal::in_process("ada", Rights::new([Arc::new(document.rules("p", "ada"))]))
}
