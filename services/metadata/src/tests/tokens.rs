//! Revoked tokens are forgotten only by a clock that the object store confirms.

use std::sync::Arc;
use std::time::Duration;

use braid_feature_access::expire_tokens;
use braid_service::Settings;

use crate::installation::{Installation, metadata};

#[tokio::test]
async fn revoked_tokens_are_forgotten_only_by_a_clock_that_the_object_store_confirms() {
    let (stores, month) = (Installation::new(), Duration::from_secs(30 * 24 * 3600));
    let node = Installation { stores: Arc::clone(&stores.stores), ..Installation::new() };
    let service =
        metadata(&node, Settings { storage_kind: "s3".to_owned(), ..Settings::default() }).await.service;
    let key = service.keys.create("ada").await.unwrap();
    let ada = service.keys.authenticate(&key.id, key.secret.expose(), None).await.unwrap();
    service.keys.issue_session(&ada).await.unwrap();
    for (clock, is_kept) in [(&node.clock, true), (&stores.clock, false)] {
        clock.advance(month);
        assert_eq!(expire_tokens(&service,).await.is_err(), is_kept);
        assert_eq!(service.keys.has_expired_tokens().await, Ok(is_kept));
    }
}
