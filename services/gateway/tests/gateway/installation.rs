//! The gateway over a service in memory.

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_auth::{AccessChange, Keys, MasterKey, Principal, Subject};
use braid_cache::{CacheOptions, RangeMemory};
use braid_kv::{Kv, Memory, MemorySettings};
use braid_metadata::{Caller, Metadata, Service};
use braid_objects::{Counted, Counters, MemoryStore, ObjectStore, SingleStore};
use braid_policy::{Document, Grant, Rights};
use braid_types::{Clock, ManualClock, Random, SeededRandom, Time};
use http::{Request, StatusCode};
use serde_json::{Value, json};
use tower::ServiceExt;

use crate::{Gateway, Parts, Settings};

/// A gateway, and what is behind it.
pub(crate) struct Installation {
    pub(crate) gateway: Gateway,
    pub(crate) service: Arc<Service>,
    pub(crate) keys: Arc<Keys>,
    pub(crate) objects: Arc<dyn ObjectStore>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) clock: Arc<ManualClock>,
    /// The `Authorization` header of the user `ada`, who has full access.
    pub(crate) authorization: String,
}

impl Installation {
    pub(crate) fn caller(&self) -> Caller {
        Caller::new(Principal::in_process("ada", Rights::full()))
    }
}

/// Returns a gateway, its keys, and the `Authorization` header of the user `ada`, who has full access.
pub(crate) async fn gateway() -> (Gateway, Arc<Keys>, String) {
    let Installation { gateway, keys, authorization, .. } =
        installation(braid_metadata::Settings::default()).await;
    (gateway, keys, authorization)
}

pub(crate) async fn installation(settings: braid_metadata::Settings) -> Installation {
    Box::pin(install_with_kv(settings, |kv| kv)).await
}

/// Returns an installation whose key-value store is behind a wrapper.
pub(crate) async fn install_with_kv(
    settings: braid_metadata::Settings,
    wrap: impl FnOnce(Arc<dyn Kv>) -> Arc<dyn Kv>,
) -> Installation {
    let manual = Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)));
    let clock: Arc<dyn Clock> = manual.clone();
    let objects = Arc::new(Counted::new(Arc::new(MemoryStore::new(clock.clone()))));
    let random: Arc<dyn Random> = Arc::new(SeededRandom::new(1));
    let kv = wrap(Arc::new(Memory::new(MemorySettings::default(), clock.clone())));
    let master = MasterKey::generate(&*random);
    let keys = Arc::new(Keys::open(kv.clone(), &master, random.clone()).await.unwrap());
    keys.create("root").await.unwrap();
    let key = keys.create("ada").await.unwrap();
    let parts = braid_metadata::Parts {
        kv,
        stores: Arc::new(SingleStore::new(objects.clone())),
        range_memory: Arc::new(RangeMemory::new(CacheOptions::default())),
        workers: None,
        cluster: None,
        keys: keys.clone(),
        intent_key: master.derive_all("upload intents"),
        random: random.clone(),
    };
    let service = Metadata::new(parts, settings).unwrap().service();
    let settings = Settings {
        version: "1".to_owned(),
        storage_kind: "memory".to_owned(),
        default_storage_prefix: "s3://braid.local/".to_owned(),
        s3_domain: None,
        encrypts: false,
        uploads_need_headers: false,
        zone: None,
    };
    let authorization = format!("Basic {}", STANDARD.encode(format!("{}:{}", key.id, key.secret.expose())));
    let gateway =
        Gateway::new(Parts { service: service.clone(), keys: keys.clone(), clock, random }, settings);
    Installation {
        gateway,
        service,
        keys,
        counters: objects.counters(),
        objects,
        clock: manual,
        authorization,
    }
}

/// Gives `ada` exactly these actions.
pub(crate) async fn restrict(keys: &Keys, allowed: &[String], denied: &[&str]) {
    let statement = |effect, actions: Value| json!({"effect": effect, "action": actions, "resource": "*"});
    let mut statements = vec![statement("allow", json!([allowed, &["fs:ReadConfig".to_owned()]].concat()))];
    statements.extend(denied.iter().map(|action| statement("deny", json!([action]))));
    restrict_to(keys, &statements).await;
}

/// Leaves `ada` only these statements.
pub(crate) async fn restrict_to(keys: &Keys, statements: &[Value]) {
    let document = Document::parse(&json!({"statement": statements}).to_string()).unwrap();
    let admin = Grant::new("admin", "", "", "").unwrap();
    keys.change_access(&AccessChange::Revoke(Subject::User("ada".into()), admin)).await.ok();
    keys.change_access(&AccessChange::DeletePolicy("own".into())).await.ok();
    keys.change_access(&AccessChange::CreatePolicy("own".into(), document)).await.unwrap();
    keys.change_access(&AccessChange::Attach(Subject::User("ada".into()), "own".into())).await.unwrap();
}

/// Creates the repository `name` with the branches `name`, `main` and `side`, which have the object `a`.
pub(crate) async fn create_repository(routes: &Router, key: &str) {
    for (path, body) in [
        ("", r#"{"name": "name", "storage_namespace": "s3://braid.local/name"}"#),
        ("/name/branches/main/objects?path=a", "data"),
        ("/name/branches/main/commits", r#"{"message": "m"}"#),
        ("/name/branches", r#"{"name": "name", "source": "main"}"#),
        ("/name/branches", r#"{"name": "side", "source": "main"}"#),
    ] {
        let (status, text) = send(routes, key, "POST", &format!("/api/v1/repositories{path}"), body).await;
        assert!(status.is_success(), "{text}");
    }
}

pub(crate) async fn send(
    routes: &Router,
    authorization: &str,
    method: &str,
    uri: &str,
    body: &str,
) -> (StatusCode, String) {
    let request = Request::builder().method(method).uri(uri).header("authorization", authorization);
    let response = routes.clone().oneshot(request.body(Body::from(body.to_owned())).unwrap()).await.unwrap();
    let status = response.status();
    let body = to_bytes(response.into_body(), usize::MAX).await.unwrap();
    (status, String::from_utf8(body.into()).unwrap())
}
