//! Erasing in versioned buckets, and in stores that refuse parts of it.

use aws_sdk_s3::types::{Destination, ReplicationConfiguration, ReplicationRule, ReplicationRuleStatus};
use braid_dev_s3::{BucketKind, Operation, Quirk, Settings};

use super::other_stores::with;
use super::*;
use crate::BucketRetention;
use crate::testing::Fixture;

const DENIED: (StatusCode, &str) = (StatusCode::FORBIDDEN, "<Error><Code>AccessDenied</Code></Error>");

async fn versioned() -> Fixture {
    let other = with(&[Quirk::KeepsVersions], &[]).await;
    Fixture { store: other.store, _keep: Box::new(other.server) }
}

crate::testing::conformance!(versioned;
    erasing_takes_all_of_its_keys_and_nothing_of_longer_ones, erasing_tells_odd_keys_apart,
);

#[tokio::test]
async fn versions_from_before_during_and_after_versioning_go_with_their_markers() {
    let other = with(&[], &["a", "b", "c"]).await;
    let store = &other.store;
    other.server.set(Settings { quirks: [Quirk::KeepsVersions].into(), ..Settings::instant() }).unwrap();
    store.delete("a").await.unwrap();
    store.put("b", "enabled".into(), PutOptions::default()).await.unwrap();
    other.server.set(Settings::instant()).unwrap();
    store.put("b", "suspended".into(), PutOptions::default()).await.unwrap();
    let list = other.sdk.list_object_versions().bucket("lake");
    let before = list.clone().send().await.unwrap();
    assert_eq!((before.versions().len(), before.delete_markers().len()), (4, 1));
    assert_eq!(store.erase(&["a", "b", "c"].map(str::to_owned)).await, Ok(vec![]));
    let after = list.send().await.unwrap();
    assert_eq!((after.versions().len(), after.delete_markers().len()), (0, 0));
}

#[tokio::test]
async fn neighbours_share_requests_and_scattered_keys_are_found_among_others() {
    let keys: Vec<String> = (0..60).map(|number| format!("data/{number:02}")).collect();
    let names: Vec<&str> = keys.iter().map(String::as_str).collect();
    let other = with(&[Quirk::KeepsVersions], &names).await;
    assert_eq!(other.store.erase(&[keys[0].clone(), keys[59].clone()]).await, Ok(vec![]));
    assert_eq!(other.store.keys_with_versions("data/").await.unwrap(), names[1..59]);
    other.server.reset_counts();
    assert_eq!(other.store.erase(&keys).await, Ok(vec![]));
    let counts = other.server.counts();
    let operations = [Operation::ListObjectVersions, Operation::DeleteObjects, Operation::DeleteObject];
    assert_eq!(operations.map(|operation| counts.requests(BucketKind::Ordinary, operation)), [2, 1, 0]);
}

#[tokio::test]
async fn the_destination_of_a_disabled_rule_is_a_replica_too() {
    let other = with(&[Quirk::KeepsVersions], &[]).await;
    let destination = Destination::builder().bucket("arn:aws:s3:::far").build().unwrap();
    let rule = ReplicationRule::builder().status(ReplicationRuleStatus::Disabled).destination(destination);
    let rules =
        ReplicationConfiguration::builder().role("role").rules(rule.build().unwrap()).build().unwrap();
    other.sdk.put_bucket_replication().bucket("lake").replication_configuration(rules).send().await.unwrap();
    assert_eq!(other.store.retention().await.unwrap().replicas.unwrap()[0].destination, "arn:aws:s3:::far");
}

#[tokio::test]
async fn without_permission_to_look_the_object_goes_and_the_doubt_is_named() {
    let refuse = async |request: Request, next: Next| {
        let query = request.uri().query().unwrap_or_default().to_owned();
        match ["version", "uploads", "replication"].iter().any(|word| query.contains(word)) {
            true => DENIED.into_response(),
            false => next.run(request).await,
        }
    };
    let served = serve_behind(clock(), |router| router.layer(from_fn(refuse))).await;
    let store = served.over_s3(clock());
    store.put("a", "content".into(), PutOptions::default()).await.unwrap();
    assert_eq!(store.retention().await, Ok(BucketRetention { keeps_versions: None, replicas: None }));
    let left = store.erase(&store.keys_with_versions("").await.unwrap()).await.unwrap();
    let [left] = &left[..] else { panic!("{left:?}") };
    assert!(!left.is_certain);
    for permission in ["s3:ListBucketVersions", "s3:ListBucketMultipartUploads"] {
        assert!(left.what.contains(permission), "{left:?}");
    }
    assert!(matches!(store.head("a").await, Err(ObjectError::NotFound { .. })));
}

/// Serves a bucket that never changes, and notes its single deletions. The key `a` has a current version, and on a second
/// page a delete marker and an older version.
async fn unchanging(deletion: (StatusCode, &'static str)) -> (Served, Arc<Mutex<Vec<String>>>) {
    const FIRST: &str = "<ListVersionsResult><IsTruncated>true</IsTruncated><NextKeyMarker>a</NextKeyMarker>\
        <NextVersionIdMarker>3</NextVersionIdMarker>\
        <Version><Key>a</Key><VersionId>3</VersionId><IsLatest>true</IsLatest></Version></ListVersionsResult>";
    const SECOND: &str = "<ListVersionsResult><DeleteMarker><Key>a</Key><VersionId>2</VersionId></DeleteMarker>\
        <Version><Key>a</Key><VersionId>1</VersionId></Version></ListVersionsResult>";
    let deletions = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&deletions);
    let respond = move |method: Method, uri: Uri, headers: http::HeaderMap, _: Bytes| {
        assert!(!headers.contains_key("x-amz-bypass-governance-retention"));
        std::future::ready(match uri.query().unwrap_or_default() {
            query if method == Method::DELETE => {
                let id = query.split('&').find_map(|parameter| parameter.strip_prefix("versionId="));
                let mut seen = seen.lock();
                seen.push(id.unwrap_or("current").to_owned());
                seen.sort();
                deletion
            }
            query if query.contains("uploads") => {
                (StatusCode::OK, "<ListMultipartUploadsResult></ListMultipartUploadsResult>")
            }
            query if query.contains("version-id-marker=3") => (StatusCode::OK, SECOND),
            query if query.contains("versions") => (StatusCode::OK, FIRST),
            _ => DENIED,
        })
    };
    (serve_router(Router::new().fallback_service(any(respond))).await, deletions)
}

#[tokio::test]
async fn a_locked_version_is_named_and_hidden_and_keeps_its_markers() {
    let (served, deletions) = unchanging(DENIED).await;
    let left = served.over_s3(clock()).erase(&["a".to_owned()]).await.unwrap();
    assert!(matches!(&left[..], [left] if left.is_certain && left.what.contains("Object Lock")), "{left:?}");
    assert_eq!(*deletions.lock(), ["1", "3", "current"]);
}

#[tokio::test]
async fn a_deletion_counts_only_if_the_second_look_confirms_it() {
    let (served, deletions) = unchanging((StatusCode::NO_CONTENT, "")).await;
    let store = served.over_s3(clock());
    let before = store.leftovers(&["a".to_owned()]).await.unwrap();
    assert_eq!((before.len(), deletions.lock().len()), (1, 0));
    assert_eq!(store.erase(&["a".to_owned()]).await, Ok(before));
    assert_eq!(*deletions.lock(), ["1", "2", "3"]);
}

#[tokio::test]
async fn overload_leaves_a_key_for_another_attempt() {
    let (served, _) = unchanging((StatusCode::SERVICE_UNAVAILABLE, "")).await;
    let left = served.over_s3(clock()).erase(&["a".to_owned()]).await.unwrap();
    assert!(matches!(&left[..], [crate::Leftover { is_certain: true, may_pass: true, .. }]), "{left:?}");
}
