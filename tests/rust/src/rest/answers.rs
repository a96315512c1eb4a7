//! Responses that lakeFS's clients rely on.

use reqwest::{Method, StatusCode};

use super::{json, serve};

#[tokio::test]
async fn a_limited_history_has_no_second_page() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    for number in ["1", "2", "3"] {
        served.upload("main", "a", number).await;
        served.commit("main").await;
    }
    let log = async |query: &str| {
        let below = format!("/repositories/lake/refs/main/commits?amount=2{query}");
        let (status, page) = json(served.get(&below)).await;
        assert_eq!(status, StatusCode::OK, "{page}");
        (page["results"].as_array().unwrap().len(), page["pagination"]["has_more"].as_bool().unwrap())
    };
    assert_eq!(log("").await, (2, true));
    assert_eq!(log("&limit=true").await, (2, false));
    // The offset may be any ref.
    assert_eq!(log("&after=main~1").await, (2, false));
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn what_is_not_there_is_said_in_words_that_clients_look_for() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    for (below, words) in [
        ("/repositories/nope", "repository not found"),
        ("/repositories/lake/branches/nope", "branch not found"),
        ("/repositories/lake/tags/nope", "tag not found"),
        ("/repositories/lake/refs/nope/objects?path=a", "not found"),
        ("/repositories/lake/refs/main/objects/stat?path=a", "not found"),
        ("/repositories/lake/settings/gc_rules", "not found"),
        ("/auth/users/nobody", "user not found"),
    ] {
        let (status, body) = json(served.get(below)).await;
        assert_eq!(status, StatusCode::NOT_FOUND, "{below}");
        assert!(body["message"].as_str().unwrap().starts_with(words), "{below}: {body}");
    }
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn a_wrong_request_is_told_what_is_wrong() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let refs = "/repositories/lake/refs/main";
    let list = format!("{refs}/commits?amount=many");
    let diff = format!("{refs}/diff/main?type=dots");
    let branches = "/repositories/lake/branches";
    let upload = format!("{branches}/main/objects?path=a&storageClass=GLACIER");
    let no_storage = json!({ "name": "other", "storage_namespace": "local://other", "storage_id": "second" });
    for (request, status, words) in [
        (served.get(&list), 400, "query parameter 'amount' is 'many'; it must be a number from -1 to 1000"),
        (served.get(&diff), 400, "query parameter 'type' is 'dots'; it must be `two_dot` or `three_dot`"),
        (served.request(Method::POST, branches).body("{"), 400, "invalid JSON body: "),
        (served.send(Method::POST, "/repositories", &no_storage), 400, "unknown storage_id 'second'"),
        (served.request(Method::POST, &upload).body("x"), 501, "storage class 'GLACIER' cannot be chosen"),
    ] {
        let (found, body) = json(request).await;
        assert_eq!(found.as_u16(), status, "{body}");
        assert!(body["message"].as_str().unwrap().starts_with(words), "{body}");
    }
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn headers_say_how_an_object_is_to_be_taken() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let object = |path: &str| format!("/repositories/lake/refs/main/objects?path={path}");
    for (path, kind, way) in [
        ("a.png", "image/png", "inline"),
        ("a.txt", "text/plain; charset=utf-8", "inline"),
        ("a.html", "text/html", "attachment"),
        ("a.svg", "image/svg+xml", "attachment"),
    ] {
        let below = format!("/repositories/lake/branches/main/objects?path={path}");
        let upload = served.request(Method::POST, &below).header("content-type", kind).body("data");
        assert_eq!(upload.send().await.unwrap().status(), StatusCode::CREATED);
        let answer = served.get(&object(path)).send().await.unwrap();
        let disposition = answer.headers()["content-disposition"].to_str().unwrap();
        assert!(disposition.starts_with(&format!("{way}; filename")), "{path}: {disposition}");
        assert_eq!(answer.headers()["content-type"], kind);
    }
    // A caller that already has the object is not redirected.
    let etag = "\"8d777f385d3dfec8815d20f7496026dc\"";
    let known = served.get(&format!("{}&presign=true", object("a.png"))).header("if-none-match", etag);
    let answer = known.send().await.unwrap();
    assert_eq!(
        (answer.status(), &answer.headers()["etag"]),
        (StatusCode::NOT_MODIFIED, &etag.parse().unwrap())
    );
    served.server.stop().await.unwrap();
}

/// Hadoop's clients delete the root of a branch after each file, using an empty path.
#[tokio::test]
async fn nothing_is_at_the_empty_path_to_be_deleted() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    served.upload("main", "a", "1").await;
    let delete = served.send(
        Method::POST,
        "/repositories/lake/branches/main/objects/delete",
        &json!({ "paths": ["a", ""] }),
    );
    assert_eq!(json(delete).await, (StatusCode::OK, json!({ "errors": [] })));
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn the_first_commit_has_no_author_and_an_uncommitted_deletion_no_bytes() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    served.upload("main", "a", "abc").await;
    served.commit("main").await;
    let (_, log) = json(served.get("/repositories/lake/refs/main/commits")).await;
    assert_eq!([&log["results"][0]["committer"], &log["results"][1]["committer"]], ["admin", ""]);
    served.request(Method::DELETE, "/repositories/lake/branches/main/objects?path=a").send().await.unwrap();
    for (below, size) in [("branches/main/diff", 0), ("refs/main/diff/main~1?type=two_dot", 3)] {
        let (_, diff) = json(served.get(&format!("/repositories/lake/{below}"))).await;
        assert_eq!(
            (&diff["results"][0]["type"], &diff["results"][0]["size_bytes"]),
            (&"removed".into(), &size.into())
        );
    }
    served.server.stop().await.unwrap();
}

#[tokio::test]
async fn the_warnings_of_the_service_are_in_a_header() {
    let folder = tempfile::tempdir().unwrap();
    let served = serve(folder.path()).await;
    let resource = "arn:lakefs:fs:::repository/lake/object/hr/";
    let statement =
        serde_json::json!({ "effect": "deny", "action": ["fs:ReadObject"], "resource": resource });
    let policy = serde_json::json!({ "id": "narrow", "statement": [statement] });
    let answer = served.send(Method::POST, "/auth/policies", &policy).send().await.unwrap();
    assert_eq!(answer.status(), StatusCode::CREATED);
    assert!(answer.headers()["braid-warning"].to_str().unwrap().contains("hr/"));
    served.server.stop().await.unwrap();
}
