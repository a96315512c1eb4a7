//! Faults, counters and settings, as seen by clients.

use aws_sdk_s3::primitives::AggregatedBytes;
use aws_sdk_s3::types::{CompletedMultipartUpload, CompletedPart};

use super::*;
use crate::{Fault, Outage};

fn always(fault: Fault) -> Settings {
    Settings { faults: [(fault, 1.0)].into(), ..Settings::instant() }
}

#[tokio::test]
async fn too_many_requests_do_nothing() {
    let running = start(always(Fault::SlowDown)).await;
    let put = running.by_iam().put_object().bucket(RANGES).key("a").body(content("1")).send().await;
    assert_eq!(refusal(put), said(503, "SlowDown"));
    running.server.set(Settings::instant()).unwrap();
    let head = running.client.head_object().bucket(RANGES).key("a").send().await;
    assert_eq!(refusal(head).0, 404);
    assert_eq!(running.server.counts().faults, [(Fault::SlowDown, 1)].into());
}

#[tokio::test]
async fn a_lost_reply_hides_a_write_that_was_done() {
    let running = start(always(Fault::LostReply)).await;
    let put = running.client.put_object().bucket(RANGES).key("a").body(content("1")).send().await;
    assert_eq!(refusal(put).0, 0, "there is no answer");
    assert_eq!(running.get(RANGES, "a").await, "1");
}

#[tokio::test]
async fn bodies_are_cut_and_bits_are_flipped() {
    for bucket in [LAKE, RANGES] {
        let running = start(always(Fault::CutBody)).await;
        running.put(bucket, "a", "0123456789").await;
        let read = async || {
            let get =
                running.client.get_object().bucket(bucket).key("a").range("bytes=0-").send().await.unwrap();
            get.body.collect().await.map(AggregatedBytes::to_vec)
        };
        assert!(read().await.is_err());
        running.server.set(always(Fault::FlippedBit)).unwrap();
        assert_eq!(read().await.unwrap(), b"0123446789");
        let whole = running.client.get_object().bucket(bucket).key("a").send().await.unwrap();
        assert!(whole.body.collect().await.is_err(), "the SDK compares the checksum of a whole object");
    }
}

#[tokio::test]
async fn an_answer_of_200_may_hold_an_error() {
    let running = start(always(Fault::ErrorInAnswer)).await;
    running.put(RANGES, "a", "1").await;
    let client = &running.client;
    let copy = client.copy_object().copy_source(format!("{RANGES}/a")).bucket(RANGES).key("b").send().await;
    assert_eq!(refusal(copy), said(200, "InternalError"));
    let upload =
        client.create_multipart_upload().bucket(RANGES).key("c").send().await.unwrap().upload_id.unwrap();
    let part = client.upload_part().bucket(RANGES).key("c").upload_id(&upload).part_number(1);
    let part = part.body(content("1")).send().await.unwrap();
    let part = CompletedPart::builder().part_number(1).set_e_tag(part.e_tag).build();
    let parts = CompletedMultipartUpload::builder().parts(part).build();
    let complete = || {
        let complete = client.complete_multipart_upload().bucket(RANGES).key("c").upload_id(&upload);
        complete.multipart_upload(parts.clone()).send()
    };
    assert_eq!(refusal(complete().await), said(200, "InternalError"));
    running.server.set(Settings::instant()).unwrap();
    complete().await.unwrap();
}

#[tokio::test]
async fn conditions_meet_conflicts_and_sessions_end() {
    let running = start(always(Fault::Conflict)).await;
    let put = || running.client.put_object().bucket(RANGES).key("a").body(content("1"));
    assert_eq!(refusal(put().if_none_match("*").send().await), said(409, "ConditionalRequestConflict"));
    put().send().await.unwrap();
    running.server.set(always(Fault::EndedSession)).unwrap();
    assert_eq!(refusal(put().send().await), said(400, "ExpiredToken"));
    running.by_iam().get_object().bucket(RANGES).key("a").send().await.unwrap();
}

#[tokio::test]
async fn a_zone_may_be_out_of_order() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let outage = |outage| Settings { directory_outage: Some(outage), ..Settings::instant() };
    let get = || running.client.get_object().bucket(RANGES).key("a").send();
    running.server.set(outage(Outage::Unavailable)).unwrap();
    assert_eq!(refusal(get().await), said(503, "ServiceUnavailable"));
    running.server.set(outage(Outage::Silent)).unwrap();
    tokio::time::timeout(Duration::from_millis(100), get()).await.unwrap_err();
    running.put(LAKE, "a", "1").await;
    running.server.set(Settings::instant()).unwrap();
    assert_eq!(running.get(RANGES, "a").await, "1");
}

#[tokio::test]
async fn requests_bytes_and_prices_are_counted() {
    let running = start(Settings::instant()).await;
    running.put(LAKE, "a", "12345").await;
    running.get(LAKE, "a").await;
    running.get(LAKE, "a").await;
    let counts = running.server.counts();
    let [get, put] = &counts.operations[..] else { panic!("{counts}") };
    assert_eq!((get.operation, get.requests, get.bytes_in, get.bytes_out), (Operation::GetObject, 2, 0, 10));
    assert_eq!((put.operation, put.requests, put.bytes_out), (Operation::PutObject, 1, 0));
    assert!(put.bytes_in >= 5);
    assert!((counts.usd - 0.000_005_8).abs() < 1e-12, "{}", counts.usd);
    running.server.reset_counts();
    assert!(running.server.counts().operations.is_empty());
}

#[tokio::test]
async fn a_server_is_read_and_changed_over_http() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let (http, url) = (http(&running.server, "localhost"), running.server.url() + "/_dev/");
    let counters = http.get(format!("{url}counters")).send().await.unwrap().text().await.unwrap();
    let counters: serde_json::Value = serde_json::from_str(&counters).unwrap();
    assert_eq!(counters["operations"][1]["operation"], "PutObject");
    assert_eq!(counters["operations"][1]["bucket"], "directory");

    let change = |body: &'static str| http.put(format!("{url}settings")).body(body).send();
    assert!(change(r#"{"faults": {"slow-down": 1}}"#).await.unwrap().status().is_success());
    assert_eq!(running.server.settings(), always(Fault::SlowDown));
    assert_eq!(change(r#"{"unheard-of": 1}"#).await.unwrap().status(), 400);
    change(r#"{"faults": {}}"#).await.unwrap();

    http.delete(format!("{url}objects/{RANGES}")).send().await.unwrap();
    http.delete(format!("{url}counters")).send().await.unwrap();
    let list = running.client.list_objects_v2().bucket(RANGES).send().await.unwrap();
    assert_eq!(list.key_count, Some(0));
    assert_eq!(http.get(format!("{url}nothing")).send().await.unwrap().status(), 404);
}

#[tokio::test]
async fn requests_take_their_time() {
    let settings = Settings { latency_ms: 40.0, ..Settings::instant() };
    let running = start(settings).await;
    let started = tokio::time::Instant::now();
    running.put(LAKE, "a", "1").await;
    assert!(started.elapsed() >= Duration::from_millis(36), "{:?}", started.elapsed());
}
