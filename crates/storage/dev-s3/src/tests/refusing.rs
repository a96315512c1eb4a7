//! Features that directory buckets lack.

use aws_sdk_s3::types::{ObjectCannedAcl, RequestPayer};

use super::*;

#[tokio::test]
async fn content_md5_is_refused() {
    let running = start(Settings::instant()).await;
    let put = |bucket| {
        let put = running.client.put_object().bucket(bucket).key("a").body(content("hello"));
        put.content_md5("XUFAKrxLKna5cZ2REBfFkg==").send()
    };
    assert_eq!(refusal(put(RANGES).await), said(400, "InvalidRequest"));
    put(LAKE).await.unwrap();
}

#[tokio::test]
async fn what_is_missing_is_not_implemented() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let (client, missing) = (&running.client, said(501, "NotImplemented"));
    let put = || client.put_object().bucket(RANGES).key("a").body(content("2"));
    assert_eq!(refusal(put().tagging("a=b").send().await), missing);
    assert_eq!(refusal(put().acl(ObjectCannedAcl::Private).send().await), missing);
    assert_eq!(refusal(put().request_payer(RequestPayer::Requester).send().await), missing);
    assert_eq!(refusal(client.get_object_tagging().bucket(RANGES).key("a").send().await), missing);
    assert_eq!(refusal(client.get_object_acl().bucket(RANGES).key("a").send().await), missing);
    assert_eq!(refusal(client.get_bucket_versioning().bucket(RANGES).send().await), missing);
    assert_eq!(refusal(client.get_bucket_location().bucket(RANGES).send().await), missing);
    assert_eq!(refusal(client.get_bucket_cors().bucket(RANGES).send().await), missing);
    assert_eq!(running.get(RANGES, "a").await, "1");
}

#[tokio::test]
async fn renames_and_appends_never_write_an_ordinary_object() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    running.put(RANGES, "b", "2").await;
    let missing = said(501, "NotImplemented");
    let rename = running.client.rename_object().bucket(RANGES).key("b").rename_source("/a");
    assert_eq!(refusal(rename.send().await), missing);
    let append = running.client.put_object().bucket(RANGES).key("b").write_offset_bytes(1);
    assert_eq!(refusal(append.body(content("3")).send().await), missing);
    assert_eq!([running.get(RANGES, "a").await, running.get(RANGES, "b").await], ["1", "2"]);
}
