//! Every read fails, and names the receipt.

use aws_sdk_s3::error::ProvideErrorMetadata;
use braid_client::StreamDownloads;
use braid_types::{PathPrefix, Time};
use futures::TryStreamExt;

use super::{BOTH, LARGE, Lake, assert_erased, assert_names, body, json_body};
use crate::lake::{commit, lake as repository, path, read, reference, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_url_is_signed_and_listings_with_urls_go_on() {
    let lake = Lake::start().await;
    let receipt = lake.erase(&BOTH).await;
    for name in BOTH {
        let download = lake.grpc.get_download_url(&repository(), &reference("main"), &path(name)).await;
        assert_erased(&download.unwrap_err(), &receipt);
        lake.run(&format!("cat @main/{name}")).refused(1, &[&receipt]);
    }
    let all = StreamDownloads {
        repository: repository(),
        reference: reference("main"),
        prefix: PathPrefix::default(),
        after: None,
    };
    let listed: Vec<_> = lake.grpc.stream_downloads(all).try_collect().await.unwrap();
    // Clients ask again for a URL that has expired.
    let lacks_url = listed.iter().map(|item| item.url.is_empty() && item.expires_at == Time::default());
    assert_eq!(lacks_url.collect::<Vec<_>>(), [false, true, true]);
    for route in ["ls", "search"] {
        let page =
            json_body(lake.request(&format!("GET REST/refs/main/objects/{route}?presign=true")), 200).await;
        let schemes = [0, 1, 2]
            .map(|at| page["results"][at]["physical_address"].as_str().unwrap().split(':').next().unwrap());
        assert_eq!(schemes, ["http", "erased", "erased"]);
    }
    assert_eq!(read(&lake.grpc, "main", "kept.csv").await, "id\nkept\n");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn s3_and_rest_answer_a_head_and_refuse_any_get() {
    let lake = Lake::start().await;
    let receipt = lake.erase(&BOTH).await;
    let s3 = lake.s3();
    for name in BOTH {
        let key = format!("main/{name}");
        let etag = s3.head_object().bucket("lake").key(&key).send().await.unwrap().e_tag.unwrap();
        let get = || s3.get_object().bucket("lake").key(&key);
        for request in
            [get(), get().range("bytes=1-2"), get().range("bytes=999-"), get().if_none_match(&etag)]
        {
            let error = request.send().await.unwrap_err();
            assert_eq!(error.code(), Some("DataNotFound"));
            assert_names(error.message().unwrap(), &receipt);
        }
        body(lake.request(&format!("HEAD REST/refs/main/objects?path={name}")), 200).await;
        let get = |route: &str| lake.request(&format!("GET REST/refs/main/objects{route}path={name}"));
        for request in [
            get("?"),
            get("?").header("range", "bytes=999-"),
            get("?").header("if-none-match", &etag),
            get("?presign=true&"),
            get("/stat?presign=true&"),
        ] {
            assert_names(&body(request, 410).await, &receipt);
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn webhdfs_refuses_even_a_file_that_was_open() {
    let lake = Lake::start().await;
    let mut requests = Vec::new();
    for name in BOTH {
        let first_step = format!("GET HDFS/{name}?op=OPEN&noredirect=true");
        let opened = json_body(lake.request(&first_step), 200).await;
        let query = opened["Location"].as_str().unwrap().split_once('?').unwrap().1;
        requests.extend([
            lake.request(&first_step),
            lake.request(&format!("GET HDFS/{name}?{query}")),
            lake.request(&format!("GET HDFS/{name}?op=GETFILECHECKSUM")),
            lake.request(&format!("POST HDFS/{name}?op=APPEND&noredirect=true")),
            lake.request(&format!("POST HDFS/{name}?op=APPEND&data=true")).body("more"),
            lake.request(&format!("POST HDFS/{name}?op=TRUNCATE&newlength=2")),
            lake.request(&format!("POST HDFS/kept.csv?op=CONCAT&sources=/lake/main/{name}")),
        ]);
    }
    let receipt = lake.erase(&BOTH).await;
    for request in requests {
        let exception = json_body(request, 410).await["RemoteException"].take();
        assert_eq!(exception["exception"], "IOException");
        assert_names(&exception.to_string(), &receipt);
    }
    body(lake.request("GET HDFS/large.csv?op=GETFILESTATUS"), 200).await;
    body(lake.request("POST HDFS/large.csv?op=TRUNCATE&newlength=0"), 200).await;
    assert_eq!(read(&lake.grpc, "main", "large.csv").await, "");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn pages_and_diffs_of_rows_show_nothing_that_they_have_cached() {
    let lake = Lake::start().await;
    write(&lake.grpc, "main", "a.png", LARGE).await;
    commit(&lake.grpc, "main").await.unwrap();
    let previews = [
        "object?ref=main&path=small.csv",
        "object?ref=main&path=large.csv",
        "change?old=main~2&new=main&path=small.csv",
    ];
    let page = |name: &str| lake.request(&format!("GET PAGE/{name}"));
    for name in previews {
        assert!(body(page(name), 200).await.contains("hush"), "{name}");
    }
    let rows = || page("rows?ref=main&path=small.csv");
    assert!(body(rows(), 200).await.contains("hush"));
    let receipt = lake.erase(&["small.csv", "large.csv", "a.png"]).await;
    for name in
        previews.into_iter().chain(["object?ref=main&path=a.png", "change?old=main~2&new=main&path=a.png"])
    {
        assert_names(&body(page(name), 200).await, &receipt);
    }
    for request in [rows(), page("picture?ref=main&path=a.png")] {
        assert_names(&body(request, 410).await, &receipt);
    }
    assert!(body(page("archive?ref=main"), 200).await.contains("leaves out 3 erased objects"));
    assert_eq!(body(page("?ref=main"), 200).await.matches("erased · ").count(), 3);
    lake.run("diff --rows @main~2/small.csv main").refused(1, &[&receipt]);
}
