//! Every method of the contract asks for a permission.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_auth::Principal;
use braid_types::Code;
use braid_wire::{Call, error_from_status, proto};
use prost::Message;
use prost::encoding::{bytes, string, uint64};
use prost_types::field_descriptor_proto::Type;
use prost_types::{DescriptorProto, FileDescriptorSet};
use tower::ServiceExt;

use super::support::*;
use crate::{Action, Permission, Policy, Resource, Settings};

/// Allows what `0` accepts.
#[derive(Debug)]
struct Only(fn(&Permission<'_>) -> bool);

impl Policy for Only {
    fn allows(&self, _: &Principal, permission: &Permission<'_>) -> bool {
        self.0(permission)
    }
}

/// Encodes a valid message in which all texts, enums and nested messages are set.
fn sample(messages: &BTreeMap<String, &DescriptorProto>, name: &str) -> Vec<u8> {
    let mut encoded = Vec::new();
    let Some(message) = messages.get(name) else { return encoded };
    for field in &message.field {
        let tag = field.number().unsigned_abs();
        match field.r#type() {
            Type::Message => bytes::encode(tag, &sample(messages, field.type_name()), &mut encoded),
            Type::Enum => uint64::encode(tag, &1, &mut encoded),
            Type::String => string::encode(tag, &text(name, field.name()), &mut encoded),
            _ => {}
        }
    }
    encoded
}

fn text(message: &str, field: &str) -> String {
    match field {
        "request_id" => String::new(),
        "id" if message.contains("Import") => "a".repeat(2 * size_of::<braid_types::ImportId>()),
        "id" => "9m4e2mr0ui3e8a215n4g".to_owned(),
        "from" => "earliest".to_owned(),
        "position" => "3ce9a815-1".to_owned(),
        _ if field == "after" || field.ends_with("range_id") => "a".repeat(64),
        _ => "name".to_owned(),
    }
}

#[tokio::test]
async fn every_method_is_refused_without_permissions() {
    let settings = Settings { policy: Arc::new(Only(|_| false)), ..Settings::default() };
    let services = metadata(&Installation::new(), settings).await.in_process();
    let contract = FileDescriptorSet::decode(&proto::public_descriptors()[..]).unwrap();
    let ours = || contract.file.iter().filter(|file| file.package() == "braid.v1");
    let messages = ours().flat_map(|file| &file.message_type);
    let messages = messages.map(|message| (format!(".braid.v1.{}", message.name()), message)).collect();
    let (mut refused, mut others) = (0, Vec::new());
    for service in ours().flat_map(|file| &file.service) {
        for method in &service.method {
            let message = sample(&messages, method.input_type());
            let frame = [&[0][..], &u32::try_from(message.len()).unwrap().to_be_bytes(), &message].concat();
            let request = http::Request::post(format!("/braid.v1.{}/{}", service.name(), method.name()))
                .extension(Principal { user: "ada".into(), key_id: "K".into() })
                .body(tonic::body::Body::new(axum::body::Body::from(frame)));
            let response = services.clone().oneshot(request.unwrap()).await.unwrap();
            match tonic::Status::from_header_map(response.headers())
                .map(|status| error_from_status(&status, Call::Read))
            {
                Some(error) if error.code() == Code::PermissionDenied => refused += 1,
                other => others.push(format!("{}: {other:?}", method.name())),
            }
        }
    }
    assert!(others.is_empty() && refused > 110, "{refused} were refused, but not {others:#?}");
}

#[tokio::test]
async fn a_refusal_names_the_missing_permission_and_changes_nothing() {
    let installation = Installation::new();
    let secret = |permission: &Permission<'_>| {
        *permission != Action::DeleteObject.on(Resource::Object("lake", "main", "b"))
    };
    let node = installation.start(Settings { policy: Arc::new(Only(secret)), ..Settings::default() }).await;
    let client = node.client();
    create_lake(&client).await;
    for name in ["a", "b"] {
        node.write(&client, &main_branch(), name, "data").await;
    }
    let error = client.delete_objects(&lake(), &main_branch(), vec![path("a"), path("b")]).await.unwrap_err();
    assert_eq!(error.message(), "user 'ada' lacks the permission fs:DeleteObject on 'lake/main/b'");
    assert_eq!(error.reason(), Some(braid_types::Reason::MissingPermission));
    assert!(client.delete_object(&lake(), &main_branch(), &path("a")).await.unwrap());
}
