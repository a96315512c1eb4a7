//! No new object gets erased data.

use std::sync::Arc;

use aws_sdk_s3::error::ProvideErrorMetadata;
use aws_sdk_s3::types::{CompletedMultipartUpload, CompletedPart};
use braid_objects::{Buckets, PutOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{SystemClock, SystemRandom};
use serde_json::json;

use super::{BOTH, LARGE, Lake, SMALL, assert_erased, assert_names, body};
use crate::lake::{branch, lake as repository, listing, read, write};
use crate::process::ground::ClusterFixture;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_link_or_a_completion_cannot_be_repeated() {
    let lake = Lake::start().await;
    let link = lake.upload("linked", LARGE).await;
    lake.grpc.link_upload(&repository(), &branch("main"), link.clone()).await.unwrap();
    let s3 = lake.s3();
    let id = s3
        .create_multipart_upload()
        .bucket("lake")
        .key("main/parts")
        .send()
        .await
        .unwrap()
        .upload_id
        .unwrap();
    let part = s3.upload_part().bucket("lake").key("main/parts").upload_id(&id).part_number(1);
    let etag = part.body(LARGE.as_bytes().to_vec().into()).send().await.unwrap().e_tag;
    let parts = CompletedMultipartUpload::builder()
        .parts(CompletedPart::builder().part_number(1).set_e_tag(etag).build());
    let complete = s3
        .complete_multipart_upload()
        .bucket("lake")
        .key("main/parts")
        .upload_id(id)
        .multipart_upload(parts.build());
    complete.clone().send().await.unwrap();

    let receipt = lake.erase(&["linked", "parts"]).await;
    assert_erased(&lake.grpc.link_upload(&repository(), &branch("main"), link).await.unwrap_err(), &receipt);
    assert_names(complete.send().await.unwrap_err().message().unwrap(), &receipt);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn erased_inline_bytes_can_be_stored_again_only_in_the_bucket() {
    let lake = Lake::start().await;
    let receipt = lake.erase(&BOTH).await;
    let refusal = body(lake.request("PUT HDFS/new?op=CREATE&data=true").body(SMALL), 410).await;
    assert_names(&refusal, &receipt);
    assert!(!listing(&lake.grpc, "main").await.contains_key("new"));
    lake.run(refusal.split('`').nth(1).unwrap().strip_prefix("braid ").unwrap()).ok();
    write(&lake.grpc, "main", "new", SMALL).await;
    assert_eq!(read(&lake.grpc, "main", "new").await, SMALL);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn an_original_is_not_linked_by_any_spelling_or_checksum_until_it_is_replaced() {
    let ground = ClusterFixture::new().await;
    let endpoint = format!("http://{}", ground.store.address());
    let lake = Lake::start_with(
        &["--storage", "s3://braid.local/lake", "--s3-endpoint", &endpoint],
        &ground.environment(),
    )
    .await;
    let key = ground.store.key();
    let credentials = S3Credentials {
        access_key_id: key.access_key_id.clone(),
        secret_access_key: key.secret.clone(),
        session_token: None,
    };
    let config = S3Config { endpoint_url: Some(endpoint), ..S3Config::aws("us-east-1", credentials) };
    let source =
        S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SystemRandom)).bucket("source.local");
    let etag = source.put("a", "one".into(), PutOptions::default()).await.unwrap().etag;
    let link = |address: &str, checksum: &str| {
        let object = json!({"physical_address": address, "checksum": checksum, "size_bytes": 3});
        lake.request("PUT REST/branches/main/objects?path=linked").body(object.to_string())
    };
    body(link("s3://source.local/a", &etag), 201).await;
    let upload = listing(&lake.grpc, "main").await["large.csv"].address.clone();

    let receipt = lake.erase(&["linked", "large.csv"]).await;
    let shown = listing(&lake.grpc, "main").await["linked"].address.clone();
    for request in [
        link("s3://source.local/a", &etag),
        link("s3://source.local/a", "claimed"),
        link("s3://source.local/x/..//./a", &etag),
        link(&upload, "claimed"),
        link(&shown, &etag),
    ] {
        assert_names(&body(request, 410).await, &receipt);
    }
    let etag = source.put("a", "two".into(), PutOptions::default()).await.unwrap().etag;
    body(link("s3://source.local/a", &etag), 201).await;
    assert_eq!(read(&lake.grpc, "main", "linked").await, "two");
}
