//! The gateway over a service in memory.

mod new_protocol;
mod permissions;
mod s3_permissions;

use std::sync::Arc;

use axum::Router;
use axum::body::{Body, to_bytes};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_auth::{Keys, MasterKey, Principal, Sessions};
use braid_cache::{CacheOptions, RangeMemory};
use braid_kv::{Kv, Memory, MemorySettings};
use braid_metadata::{Metadata, Permission, Policy};
use braid_objects::{MemoryStore, SingleStore};
use braid_types::{Clock, ManualClock, Random, SeededRandom, Time};
use http::{Request, StatusCode};
use tower::ServiceExt;

use crate::{Gateway, Parts, Settings};

#[derive(Debug)]
struct DenyAll;

impl Policy for DenyAll {
    fn allows(&self, _: &Principal, _: &Permission<'_>) -> bool {
        false
    }
}

/// Returns a gateway, and the `Authorization` header of a user.
async fn gateway(policy: Arc<dyn Policy>) -> (Gateway, String) {
    let clock: Arc<dyn Clock> = Arc::new(ManualClock::at(Time::from_seconds(1_790_000_000)));
    let random: Arc<dyn Random> = Arc::new(SeededRandom::new(1));
    let kv: Arc<dyn Kv> = Arc::new(Memory::new(MemorySettings::default(), clock.clone()));
    let master = MasterKey::generate(&*random);
    let keys = Arc::new(Keys::open(kv.clone(), &master, clock.clone(), random.clone()).await.unwrap());
    let key = keys.create("ada").await.unwrap();
    let parts = braid_metadata::Parts {
        kv,
        stores: Arc::new(SingleStore::new(Arc::new(MemoryStore::new(clock.clone())))),
        range_memory: Arc::new(RangeMemory::new(CacheOptions::default())),
        workers: None,
        cluster: None,
        keys: keys.clone(),
        intent_key: master.derive_all("upload intents"),
        clock: clock.clone(),
        random: random.clone(),
    };
    let service =
        Metadata::new(parts, braid_metadata::Settings { policy, ..Default::default() }).unwrap().service();
    let sessions = Arc::new(Sessions::new(keys.clone(), &master.derive_all("sessions"), clock.clone()));
    let settings = Settings {
        version: "1".to_owned(),
        storage_kind: "memory".to_owned(),
        default_storage_prefix: "s3://braid.local/".to_owned(),
        s3_domain: None,
        encrypts: false,
        uploads_need_headers: false,
    };
    let authorization = format!("Basic {}", STANDARD.encode(format!("{}:{}", key.id, key.secret.expose())));
    (Gateway::new(Parts { service, keys, sessions, clock, random }, settings), authorization)
}

async fn send(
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
