//! Lookups, and uploads through the server, as the protocols ask the service for them.

use braid_metadata::{BeginUpload, PendingUpload, Service, Settings, Staging};
use braid_types::{Code, Error, ObjectPath};
use braid_wire::{Object, StatObject, UploadTarget};
use bytes::Bytes;

use crate::installation::{Installation, create_repository, installation, send};

async fn lake() -> Installation {
    let lake = installation(Settings::default()).await;
    create_repository(&lake.gateway.routes(), &lake.authorization).await;
    lake
}

/// Returns an upload to `b` on the branch `side`, whose data is written.
async fn written(lake: &Installation) -> PendingUpload {
    let target =
        UploadTarget { path: ObjectPath::new("b").unwrap(), content_type: String::new(), size: None };
    let begin = BeginUpload { repository: "name".parse().unwrap(), branch: "side".parse().unwrap(), target };
    let mut upload = lake.service.begin_upload(&lake.caller(), begin).await.unwrap();
    upload.write(Bytes::from("data").into()).await.unwrap();
    upload
}

async fn finish(lake: &Installation, upload: PendingUpload) -> Result<Object, Error> {
    Service::finish_upload(&lake.service, &lake.caller(), upload, Staging::default()).await
}

async fn change(lake: &Installation, method: &str, path: &str, body: &str) {
    let uri = format!("/api/v1/repositories{path}");
    let (status, text) = send(&lake.gateway.routes(), &lake.authorization, method, &uri, body).await;
    assert!(status.is_success(), "{text}");
}

#[tokio::test]
async fn an_upload_that_outlasts_its_intent_is_not_staged() {
    let lake = lake().await;
    let upload = written(&lake).await;
    lake.clock.advance(Settings::default().intent_ttl);
    assert_eq!(finish(&lake, upload).await.unwrap_err().code(), Code::InvalidIntent);
}

#[tokio::test]
async fn an_upload_is_not_staged_on_a_branch_that_was_protected_meanwhile() {
    let lake = lake().await;
    let upload = written(&lake).await;
    change(&lake, "PUT", "/name/settings/branch_protection", r#"[{"pattern": "side"}]"#).await;
    assert_eq!(finish(&lake, upload).await.unwrap_err().code(), Code::ProtectedBranch);
}

#[tokio::test]
async fn an_upload_is_not_staged_in_a_later_repository_of_the_same_name() {
    let lake = lake().await;
    let upload = written(&lake).await;
    change(&lake, "DELETE", "/name", "").await;
    let again =
        r#"{"name": "name", "storage_namespace": "s3://braid.local/again", "default_branch": "side"}"#;
    change(&lake, "POST", "", again).await;
    change(&lake, "POST", "/name/branches/side/objects?path=a", "data").await;
    assert_eq!(finish(&lake, upload).await.unwrap_err().code(), Code::InvalidIntent);
}

#[tokio::test]
async fn only_a_caller_that_ignores_generations_gets_none() {
    let lake = lake().await;
    let path = ObjectPath::new("a").unwrap();
    let asked = StatObject { repository: "name".parse().unwrap(), reference: "main".parse().unwrap(), path };
    for ignores in [false, true] {
        let mut caller = lake.caller();
        caller.omits_generations = true;
        caller.ignores_generations = ignores;
        let found = lake.service.stat_object(&caller, asked.clone()).await.unwrap();
        let read = lake.service.read_object(&caller, asked.clone()).await.unwrap();
        assert_eq!([found.generation == 0, read.object.generation == 0], [ignores; 2]);
    }
}
