//! `DeleteObjects` with the keys of a table.

use aws_sdk_s3::Client;
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use braid_metadata::AdminRequests;
use braid_wire::ReadAudit;
use futures::TryStreamExt;

use super::Lake;
use crate::counted_kv::install_counted;

/// Returns the keys that are reported as deleted, or the status of the refusal.
async fn delete_keys(s3: &Client, keys: &[String]) -> Result<Vec<String>, u16> {
    let objects = keys.iter().map(|key| ObjectIdentifier::builder().key(key).build().unwrap());
    let delete = Delete::builder().set_objects(Some(objects.collect())).build().unwrap();
    match Box::pin(s3.delete_objects().bucket("braid.local").delete(delete).send()).await {
        Ok(output) => Ok(output.deleted().iter().map(|object| object.key().unwrap().to_owned()).collect()),
        Err(error) => Err(error.raw_response().unwrap().status().as_u16()),
    }
}

#[tokio::test]
async fn a_thousand_files_take_the_reads_of_one() {
    let (installed, take_counts) = install_counted().await;
    let lake = Box::pin(Lake::create_in(installed)).await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let mut keys = vec![format!("{folder}/data/a")];
    keys.extend((1..1000).map(|number| format!("{folder}/data/{number}")));
    // The first request also loads the user's rights.
    delete_keys(&s3, &keys[..1]).await.unwrap();
    take_counts();
    delete_keys(&s3, &keys[..1]).await.unwrap();
    let of_one = take_counts();
    assert_eq!(delete_keys(&s3, &keys).await.unwrap(), keys);
    let of_all = take_counts();
    assert!((1..=of_one.snapshots).contains(&of_all.snapshots), "{of_one:?} {of_all:?}");
    assert_eq!(of_all.confirmations, 1);
    assert_eq!(lake.files("main").await, "a");
}

#[tokio::test]
async fn each_file_is_judged_and_recorded_up_to_the_first_refusal() {
    let lake = Lake::new().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let keys = ["data/a", "data/b", "../outside", "data/c"].map(|name| format!("{folder}/{name}"));
    assert_eq!(delete_keys(&s3, &keys).await, Err(403));
    let (service, caller) = (&lake.installed.service, lake.installed.caller());
    let batches = service.read_audit(&caller, ReadAudit::default()).await.unwrap();
    let records: Vec<_> = batches.try_concat().await.unwrap();
    let records = records.iter().filter(|record| record.operation == "table.open_table_file");
    let mut results = Vec::from_iter(records.map(|record| record.result.as_str()));
    results.sort_unstable();
    assert_eq!(results, ["ok", "ok", "permission_denied"]);
}

#[tokio::test]
async fn each_request_checks_the_branch_again() {
    let lake = Lake::new().await;
    lake.branch("work").await;
    let (s3, folder, _server) = lake.s3(&lake.load("work").await).await;
    let keys = ["a", "b"].map(|name| format!("{folder}/data/{name}"));
    assert_eq!(delete_keys(&s3, &keys).await.unwrap(), keys);
    lake.ok("DELETE /branches/work", serde_json::Value::Null).await;
    assert_eq!(delete_keys(&s3, &keys).await, Err(404));
}
