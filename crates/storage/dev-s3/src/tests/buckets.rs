//! Buckets, and the data that outlives a server.

use super::*;

#[tokio::test]
async fn buckets_are_made_listed_and_removed() {
    let running = start(Settings::instant()).await;
    let client = &running.client;
    for bucket in ["new", "new--usw2-az1--x-s3"] {
        assert_eq!(refusal(client.list_objects_v2().bucket(bucket).send().await), said(404, "NoSuchBucket"));
        client.create_bucket().bucket(bucket).send().await.unwrap();
        assert_eq!(
            refusal(client.create_bucket().bucket(bucket).send().await),
            said(409, "BucketAlreadyOwnedByYou")
        );
        running.put(bucket, "a", "1").await;
        assert_eq!(refusal(client.delete_bucket().bucket(bucket).send().await), said(409, "BucketNotEmpty"));
        running.server.empty(&bucket.parse().unwrap()).await.unwrap();
        client.delete_bucket().bucket(bucket).send().await.unwrap();
        assert_eq!(refusal(client.list_objects_v2().bucket(bucket).send().await), said(404, "NoSuchBucket"));
    }
    let ordinary = client.list_buckets().send().await.unwrap();
    assert_eq!(ordinary.buckets()[0].name(), Some(LAKE));
    assert_eq!(ordinary.buckets().len(), 1, "directory buckets have a listing of their own");
}

#[tokio::test]
async fn a_directory_bucket_with_uploads_is_not_empty() {
    let running = start(Settings::instant()).await;
    running.client.create_multipart_upload().bucket(RANGES).key("a").send().await.unwrap();
    assert_eq!(
        refusal(running.client.delete_bucket().bucket(RANGES).send().await),
        said(409, "BucketNotEmpty")
    );
    running.server.empty(&RANGES.parse().unwrap()).await.unwrap();
    running.client.delete_bucket().bucket(RANGES).send().await.unwrap();
}

#[tokio::test]
async fn uploads_go_with_an_ordinary_bucket() {
    let running = start(Settings::instant()).await;
    running.client.create_multipart_upload().bucket(LAKE).key("a").send().await.unwrap();
    running.client.delete_bucket().bucket(LAKE).send().await.unwrap();
    running.client.create_bucket().bucket(LAKE).send().await.unwrap();
    let uploads = running.client.list_multipart_uploads().bucket(LAKE).send().await.unwrap();
    assert_eq!(uploads.uploads().len(), 0);
}

#[tokio::test]
async fn data_in_a_folder_outlives_the_server() {
    let folder = tempfile::tempdir().unwrap();
    let clock = Arc::new(ManualClock::at(SystemClock.now()));
    let start = async |buckets: &[&str]| {
        let buckets = buckets.iter().map(|name| name.parse().unwrap()).collect();
        let data = Some(folder.path().to_owned());
        let options = Options { data, buckets, settings: Settings::instant(), ..Options::default() };
        let server = DevS3::start(options, clock.clone(), Arc::new(SeededRandom::new(1))).await.unwrap();
        let client = Client::from_conf(config(&server.url(), &clock).build());
        Running { server, clock: clock.clone(), client }
    };
    let running = start(&[RANGES]).await;
    running.put(RANGES, "a", "1").await;
    running.server.stop().await;
    assert_eq!(start(&[]).await.get(RANGES, "a").await, "1");
}

#[tokio::test]
async fn others_than_this_machine_are_not_served() {
    let options = Options { listen: ([0, 0, 0, 0], 0).into(), ..Options::default() };
    let refused = DevS3::start(options, Arc::new(SystemClock), Arc::new(SeededRandom::new(1))).await;
    assert!(matches!(refused, Err(crate::StartError::NotLoopback(_))));
}
