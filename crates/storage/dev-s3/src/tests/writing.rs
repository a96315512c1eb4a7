//! Writes to a directory bucket: entity tags, checksums, conditions.

use aws_sdk_s3::types::{ChecksumAlgorithm, ChecksumMode, Delete, ObjectIdentifier, StorageClass};
use futures::StreamExt;

use super::*;

#[tokio::test]
async fn an_entity_tag_is_no_digest_and_changes_with_each_write() {
    let running = start(Settings::instant()).await;
    let mut tags = Vec::new();
    for _ in 0..20 {
        tags.push(running.put(RANGES, "a", "the same").await);
    }
    let lengths = |length| tags.iter().filter(|tag| tag.trim_matches('"').len() == length).count();
    assert!(lengths(32) > 0 && lengths(28) > 0, "{tags:?}");
    tags.sort_unstable();
    tags.dedup();
    assert_eq!(tags.len(), 20);
    let digest = "\"46f0f2a3f48f6e4b4ba9bd9e3a3e1a3f\"";
    assert!(!tags.iter().any(|tag| tag == digest));
    let same = [running.put(LAKE, "a", "1").await, running.put(LAKE, "b", "1").await];
    assert_eq!(same, ["\"c4ca4238a0b923820dcc509a6f75849b\""; 2], "an ordinary bucket has MD5s");
}

#[tokio::test]
async fn checksums_are_compared_kept_and_made_where_there_is_none() {
    let running = start(Settings::instant()).await;
    let put = || running.client.put_object().bucket(RANGES).key("a").body(content("123456789"));
    let sent = put().checksum_algorithm(ChecksumAlgorithm::Crc32C).send().await.unwrap();
    assert_eq!(sent.checksum_crc32_c.as_deref(), Some("4waSgw=="));
    assert_eq!(refusal(put().checksum_crc32_c("AAAAAA==").send().await), said(400, "BadDigest"));

    let head = || running.client.head_object().bucket(RANGES).key("a");
    let kept = head().checksum_mode(ChecksumMode::Enabled).send().await.unwrap();
    assert_eq!(kept.checksum_crc32_c.as_deref(), Some("4waSgw=="));
    assert_eq!(head().send().await.unwrap().checksum_crc32_c, None, "only who asks is told");

    let without = running
        .config()
        .request_checksum_calculation(aws_sdk_s3::config::RequestChecksumCalculation::WhenRequired);
    let without = Client::from_conf(without.build());
    let made = without.put_object().bucket(RANGES).key("a").body(content("123456789")).send().await.unwrap();
    assert_eq!(made.checksum_crc64_nvme.as_deref(), Some("rosUhgp5mIg="));
}

#[tokio::test]
async fn conditions_hold() {
    let running = start(Settings::instant()).await;
    let put = || running.client.put_object().bucket(RANGES).key("a").body(content("1"));
    let tag = put().if_none_match("*").send().await.unwrap().e_tag.unwrap();
    let failed = said(412, "PreconditionFailed");
    assert_eq!(refusal(put().if_none_match("*").send().await), failed);
    put().if_match(&tag).send().await.unwrap();
    assert_eq!(refusal(put().if_match(&tag).send().await), failed, "the same content has another tag now");
    let delete = running.client.delete_object().bucket(RANGES).key("a").if_match(&tag);
    assert_eq!(refusal(delete.send().await), failed);
}

#[tokio::test]
async fn one_of_two_writes_at_once_gets_a_conflict() {
    let running = start(Settings::instant()).await;
    let (sender, receiver) = futures::channel::mpsc::unbounded::<Result<bytes::Bytes, std::io::Error>>();
    let url = running.by_iam().put_object().bucket(RANGES).key("a");
    let config = aws_sdk_s3::presigning::PresigningConfig::expires_in(MINUTE).unwrap();
    let url = url.presigned(config).await.unwrap();
    let body = reqwest::Body::wrap_stream(receiver);
    let first =
        http(&running.server, "localhost").put(url.uri()).header("content-length", "2").body(body).send();
    let first = tokio::spawn(first);
    sender.unbounded_send(Ok("1".into())).unwrap();

    let second = || running.client.put_object().bucket(RANGES).key("a").if_none_match("*").send();
    let conflict = async {
        loop {
            match second().await {
                // The first one has not arrived yet.
                Ok(_) => drop(running.client.delete_object().bucket(RANGES).key("a").send().await.unwrap()),
                refused => return refusal(refused),
            }
        }
    };
    assert_eq!(conflict.await, said(409, "ConditionalRequestConflict"));
    sender.unbounded_send(Ok("2".into())).unwrap();
    drop(sender);
    assert!(first.await.unwrap().unwrap().status().is_success());
    assert_eq!(refusal(second().await), said(412, "PreconditionFailed"));
}

#[tokio::test]
async fn objects_are_of_the_class_of_their_bucket() {
    let running = start(Settings::instant()).await;
    let put = |class| running.client.put_object().bucket(RANGES).key("a").storage_class(class).send();
    put(StorageClass::ExpressOnezone).await.unwrap();
    assert_eq!(refusal(put(StorageClass::Standard).await), said(400, "InvalidStorageClass"));
    let head = running.client.head_object().bucket(RANGES).key("a").send().await.unwrap();
    assert_eq!(head.storage_class, Some(StorageClass::ExpressOnezone));
    running.server.set(Settings { short_pages: false, ..Settings::instant() }).unwrap();
    let list = running.client.list_objects_v2().bucket(RANGES).send().await.unwrap();
    assert_eq!(list.contents()[0].storage_class().unwrap().as_str(), "EXPRESS_ONEZONE");
}

#[tokio::test]
async fn many_are_deleted_with_a_checksum_or_not_at_all() {
    let running = start(Settings::instant()).await;
    let delete = |keys: &[&str]| {
        let objects = keys.iter().map(|key| ObjectIdentifier::builder().key(*key).build().unwrap());
        let delete = Delete::builder().set_objects(Some(objects.collect())).build().unwrap();
        running.client.delete_objects().bucket(RANGES).delete(delete)
    };
    for key in ["a", "b"] {
        running.put(RANGES, key, "1").await;
    }
    assert_eq!(refusal(delete(&["a", " "]).send().await), said(400, "InvalidRequest"));
    assert_eq!(running.get(RANGES, "a").await, "1", "one blank key spares all");
    let wrong = |request: &mut aws_sdk_s3::config::http::HttpRequest| {
        request.headers_mut().insert("x-amz-checksum-crc32", "AAAAAA==");
    };
    let wrong = delete(&["a"]).customize().mutate_request(wrong).send().await;
    assert_eq!(refusal(wrong), said(400, "BadDigest"));
    let without = |request: &mut aws_sdk_s3::config::http::HttpRequest| {
        request.headers_mut().remove("x-amz-checksum-crc32");
    };
    let without = delete(&["a"]).customize().mutate_request(without).send().await;
    assert_eq!(refusal(without), said(400, "InvalidRequest"));
    assert_eq!(refusal(delete(&["a"; 1001]).send().await), said(400, "MalformedXML"));
    assert_eq!(delete(&["a", "b"]).send().await.unwrap().deleted().len(), 2);
}

#[tokio::test]
async fn copies_go_between_both_kinds_of_buckets() {
    let running = start(Settings::instant()).await;
    running.put(LAKE, "a", "1").await;
    let copy = async |from: &str, to: &str| {
        let copy = running.client.copy_object().copy_source(format!("{from}/a")).bucket(to).key("a");
        copy.send().await.unwrap();
    };
    copy(LAKE, RANGES).await;
    running.client.delete_object().bucket(LAKE).key("a").send().await.unwrap();
    copy(RANGES, LAKE).await;
    assert_eq!(running.get(LAKE, "a").await, "1");
}

#[tokio::test]
async fn a_range_of_an_object_is_read() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "0123456789").await;
    let get = running.client.get_object().bucket(RANGES).key("a").range("bytes=2-4").send().await.unwrap();
    assert_eq!(get.body.collect().await.unwrap().to_vec(), b"234");
    let keys = futures::stream::iter(["a", "a"]).then(|key| running.get(RANGES, key));
    assert_eq!(keys.collect::<Vec<_>>().await, ["0123456789"; 2]);
}
