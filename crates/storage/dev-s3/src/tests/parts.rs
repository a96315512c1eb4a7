//! Multipart uploads.

use aws_sdk_s3::types::{CompletedMultipartUpload, CompletedPart};

use super::*;

const PART: usize = 5 << 20;

/// Uploads parts with these numbers and sizes, and completes the upload.
async fn upload(running: &Running, bucket: &str, parts: &[(i32, usize)]) -> Result<String, (u16, String)> {
    let client = &running.client;
    let upload =
        client.create_multipart_upload().bucket(bucket).key("a").send().await.unwrap().upload_id.unwrap();
    let mut completed = CompletedMultipartUpload::builder();
    for (number, size) in parts {
        let part = client.upload_part().bucket(bucket).key("a").upload_id(&upload).part_number(*number);
        let part = part.body(ByteStream::from(vec![b'x'; *size])).send().await.unwrap();
        let part = CompletedPart::builder().part_number(*number).set_e_tag(part.e_tag);
        completed = completed.parts(part.build());
    }
    let complete = client.complete_multipart_upload().bucket(bucket).key("a").upload_id(&upload);
    match complete.multipart_upload(completed.build()).send().await {
        Ok(completed) => Ok(completed.e_tag.unwrap()),
        refused => Err(refusal(refused)),
    }
}

#[tokio::test]
async fn parts_make_an_object() {
    let running = start(Settings::instant()).await;
    let tag = upload(&running, RANGES, &[(1, PART), (2, 1)]).await.unwrap();
    assert!(!tag.contains('-'), "{tag}");
    let head = running.client.head_object().bucket(RANGES).key("a").send().await.unwrap();
    assert_eq!((head.content_length, head.e_tag), (Some(5 << 20 | 1), Some(tag)));
    assert_eq!(running.get(RANGES, "a").await.len(), PART + 1);
}

#[tokio::test]
async fn part_numbers_have_no_gaps_in_a_directory_bucket() {
    let running = start(Settings::instant()).await;
    for parts in [&[(1, PART), (3, 1)][..], &[(2, 1)]] {
        assert_eq!(upload(&running, RANGES, parts).await, Err(said(400, "InvalidPartOrder")));
        upload(&running, LAKE, parts).await.unwrap();
    }
}

#[tokio::test]
async fn only_the_last_part_is_small() {
    let running = start(Settings::instant()).await;
    for bucket in [LAKE, RANGES] {
        let refused = upload(&running, bucket, &[(1, PART - 1), (2, PART)]).await;
        assert_eq!(refused, Err(said(400, "EntityTooSmall")));
    }
}

#[tokio::test]
async fn a_part_is_copied() {
    let running = start(Settings::instant()).await;
    running.put(LAKE, "source", "0123456789").await;
    let client = &running.client;
    let upload =
        client.create_multipart_upload().bucket(RANGES).key("a").send().await.unwrap().upload_id.unwrap();
    let copy = client.upload_part_copy().bucket(RANGES).key("a").upload_id(&upload).part_number(1);
    let copied =
        copy.copy_source(format!("{LAKE}/source")).copy_source_range("bytes=1-3").send().await.unwrap();
    let part = CompletedPart::builder().part_number(1).set_e_tag(copied.copy_part_result.unwrap().e_tag);
    let parts = CompletedMultipartUpload::builder().parts(part.build()).build();
    let complete = client.complete_multipart_upload().bucket(RANGES).key("a").upload_id(upload);
    complete.multipart_upload(parts).send().await.unwrap();
    assert_eq!(running.get(RANGES, "a").await, "123");
}
