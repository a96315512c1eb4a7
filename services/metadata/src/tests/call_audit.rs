//! Audit records expire only by a clock that the object store confirms.

use std::sync::Arc;
use std::time::Duration;

use braid_audit::{Priority, Record};
use braid_objects::ObjectStore;
use braid_service::{AuditSettings, Settings};

use crate::installation::{Installation, START, metadata};

#[tokio::test]
async fn records_expire_only_by_a_clock_that_the_object_store_confirms() {
    let (stores, day) = (Installation::new(), Duration::from_secs(24 * 3600));
    let node = Installation { stores: Arc::clone(&stores.stores), ..Installation::new() };
    let audit = AuditSettings { retention: Some(day), ..AuditSettings::default() };
    let settings = Settings { audit, storage_kind: "s3".to_owned(), ..Settings::default() };
    let service = metadata(&node, settings).await.service;
    service.audit.add(Record::default(), Priority::High);
    service.audit.flush().await.unwrap();
    for (clock, is_kept) in [(&node.clock, true), (&stores.clock, false)] {
        clock.advance(2 * day);
        assert_eq!(service.expire_audit().await.is_err(), is_kept);
        assert_eq!(service.audit.has_records_before(START.plus(day)).await, Ok(is_kept));
    }
    assert!(stores.objects.list_all("").await.unwrap().is_empty(), "a check leaves no object");
}
