//! Uploads that bypass the gateway.

use super::*;

/// Sends data for the path `a` in both ways, and returns the route and the body that finish each upload.
async fn begin_both(served: &Served) -> [(String, Value); 2] {
    let staging = "/repositories/lake/branches/main/staging";
    let put = async |url: &Value| {
        let answer = served.http.put(url.as_str().unwrap()).body("old").send().await.unwrap();
        answer.headers()["etag"].to_str().unwrap().to_owned()
    };
    let (_, place) = json(served.get(&format!("{staging}/backing?path=a&presign=true"))).await;
    let link = json!({ "staging": place, "checksum": put(&place["presigned_url"]).await, "size_bytes": 3 });
    let (_, begun) = json(served.request(Method::POST, &format!("{staging}/pmpu?path=a&parts=1"))).await;
    let parts = json!([{ "part_number": 1, "etag": put(&begun["presigned_urls"][0]).await }]);
    let completion = json!({ "physical_address": begun["physical_address"], "parts": parts });
    let upload = format!("pmpu/{}", begun["upload_id"].as_str().unwrap());
    [("backing", link), (&upload, completion)]
        .map(|(below, body)| (format!("{staging}/{below}?path=a"), body))
}

#[tokio::test]
async fn a_link_or_completion_that_must_not_replace_an_object_is_refused_in_the_words_of_lakefs() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    served.upload("main", "a", "first").await;
    for (below, body) in begin_both(&served).await {
        let (status, said) = json(served.send(Method::PUT, &below, &body).header("if-none-match", "*")).await;
        assert_eq!(status, StatusCode::PRECONDITION_FAILED, "{below}: {said}");
        assert!(said["message"].as_str().unwrap().starts_with("path already exists"), "{below}: {said}");
    }
    assert_eq!(crate::lake::read(&served.client, "main", "a").await, "first");
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn an_upload_replaces_only_the_object_that_it_names_and_can_be_repeated() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let upload = |replaces: &str, data: &'static str| {
        let request = served.request(Method::POST, "/repositories/lake/branches/main/objects?path=a");
        json(request.header("braid-replaces", replaces).body(data))
    };
    let (status, first) = upload("none", "first").await;
    assert_eq!(status, StatusCode::CREATED);
    let checksum = first["checksum"].as_str().unwrap();
    for (replaces, data, status) in [
        ("none", "first", StatusCode::CREATED),
        ("none", "other", StatusCode::PRECONDITION_FAILED),
        ("", "other", StatusCode::BAD_REQUEST),
        (checksum, "second", StatusCode::CREATED),
        (checksum, "second", StatusCode::CREATED),
        (checksum, "other", StatusCode::PRECONDITION_FAILED),
    ] {
        assert_eq!(upload(replaces, data).await.0, status, "{replaces} {data}");
    }
    assert_eq!(crate::lake::read(&served.client, "main", "a").await, "second");
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_repeated_link_or_completion_leaves_a_newer_object_alone() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    for (below, body) in begin_both(&served).await {
        let send = || json(served.send(Method::PUT, &below, &body));
        let first = send().await;
        assert_eq!((first.0, &send().await), (StatusCode::OK, &first));
        served.upload("main", "a", "newer").await;
        assert_eq!(send().await.0, StatusCode::NOT_FOUND, "{below}");
        assert_eq!(crate::lake::read(&served.client, "main", "a").await, "newer");
    }
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_request_with_the_address_of_another_upload_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let uploads = "/repositories/lake/branches/main/staging/pmpu";
    let (_, begun) = json(served.request(Method::POST, &format!("{uploads}?path=a"))).await;
    let upload = format!("{uploads}/{}", begun["upload_id"].as_str().unwrap());
    let source = json!({ "repository": "lake", "ref": "main", "path": "b" });
    let other = json!({ "physical_address": "s3://other/a", "parts": [], "copy_source": source });
    for (method, below) in
        [(Method::PUT, "/parts/1"), (Method::PUT, "/parts/1/copy"), (Method::PUT, ""), (Method::DELETE, "")]
    {
        let (status, said) = json(served.send(method, &format!("{upload}{below}?path=a"), &other)).await;
        assert!(
            status == StatusCode::BAD_REQUEST && said.to_string().contains("not 's3://other/a'"),
            "{below}: {said}"
        );
    }
    let abort = served.send(Method::DELETE, &format!("{upload}?path=a"), &begun);
    assert_eq!(abort.send().await.unwrap().status(), StatusCode::NO_CONTENT);
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_plain_upload_url_of_the_local_store_can_be_repeated_but_replaces_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let plain = json!({ "metadata": { ".braid.upload.urls": "plain" } });
    served
        .send(Method::POST, "/repositories/lake/metadata", &plain)
        .send()
        .await
        .unwrap()
        .error_for_status()
        .unwrap();
    let backing = "/repositories/lake/branches/main/staging/backing?path=a";
    let (_, place) = json(served.get(&format!("{backing}&presign=true"))).await;
    let put = |data: &'static str| served.http.put(place["presigned_url"].as_str().unwrap()).body(data);
    let first = put("101").send().await.unwrap();
    let repeated = put("101").send().await.unwrap();
    assert_eq!((repeated.status(), &repeated.headers()["etag"]), (StatusCode::OK, &first.headers()["etag"]));
    let link =
        json!({ "staging": place, "checksum": first.headers()["etag"].to_str().unwrap(), "size_bytes": 3 });
    assert_eq!(json(served.send(Method::PUT, backing, &link)).await.0, StatusCode::OK);
    for request in [put("999"), put("999").header("if-match", "*")] {
        assert_eq!(request.send().await.unwrap().status(), StatusCode::PRECONDITION_FAILED);
    }
    assert_eq!(crate::lake::read(&served.client, "main", "a").await, "101");
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_malformed_abort_or_completion_is_a_bad_request() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    for (repository, path, address, status) in [
        ("lake", "a", "", 400),
        ("lake", "a", "nowhere", 400),
        ("lake", "", "s3://bucket/a", 400),
        ("", "a", "s3://bucket/a", 400),
        ("lake", "a", "s3://bucket/a", 404),
        ("pond", "a", "nowhere", 404),
    ] {
        let upload = format!("/repositories/{repository}/branches/main/staging/pmpu/unknown?path={path}");
        let body = json!({ "physical_address": address, "parts": [{ "part_number": 1, "etag": "tag" }] });
        for method in [Method::DELETE, Method::PUT] {
            let (found, said) = json(served.send(method, &upload, &body)).await;
            assert_eq!(found.as_u16(), status, "{upload} '{address}': {said}");
        }
    }
    served.server.stop().await.unwrap();
}
