//! A user of `teams/ml/` gets past the directories on the way there, and learns nothing of other paths.

use axum::Router;
use braid_auth::basic_credentials;
use braid_metadata::ReviewRequests;
use braid_objects::S3Credentials;
use braid_objects::testing::{sdk_client, serve_router};
use serde_json::{Value, json};

use crate::installation::{Installation, create_repository, installation, restrict_to, send};

const OWN: &str = "arn:lakefs:fs:::repository/name/object/teams/ml/*";

fn allow(actions: &[&str], resource: &str) -> Value {
    json!({"effect": "allow", "action": actions, "resource": resource})
}

fn own_folder() -> Value {
    allow(&["fs:ListObjects", "fs:ReadObject", "fs:WriteObject"], OWN)
}

/// Stages `paths` on `main`, and then leaves `ada` only these statements.
async fn limited(paths: &[&str], statements: &[Value]) -> Installation {
    let installed = Box::pin(installation(braid_metadata::Settings::default())).await;
    let (routes, key) = (installed.gateway.routes(), &installed.authorization);
    create_repository(&routes, key).await;
    for path in paths {
        let uri = format!("/api/v1/repositories/name/branches/main/objects?path={path}");
        assert_eq!(send(&routes, key, "POST", &uri, "data").await.0, 201);
    }
    restrict_to(&installed.keys, statements).await;
    installed
}

/// Sends each `OPERATION KEY` by S3, and compares its status.
async fn assert_statuses(installed: &Installation, expected: &[(&str, u16)]) {
    let (access_key_id, secret_access_key) = basic_credentials(&installed.authorization).unwrap();
    let served = serve_router(Router::new().fallback_service(installed.gateway.s3())).await;
    let config = served.config_for(S3Credentials { access_key_id, secret_access_key, session_token: None });
    let s3 = sdk_client(&config, Some(&served.url));
    macro_rules! status {
        ($request:expr) => {
            match Box::pin($request.send()).await {
                Ok(_) => 200,
                Err(error) => error.raw_response().unwrap().status().as_u16(),
            }
        };
    }
    for &(line, expected) in expected {
        let (operation, key) = line.split_once(' ').unwrap();
        let put = s3.put_object().bucket("name").key(key);
        let status = match operation {
            "head" => status!(s3.head_object().bucket("name").key(key)),
            "get" => status!(s3.get_object().bucket("name").key(key)),
            "put-data" => status!(put.body(b"data".to_vec().into())),
            "put-metadata" => status!(put.metadata("a", "b")),
            "put-if-absent" => status!(put.if_none_match("*")),
            _ => status!(put),
        };
        assert_eq!(status, expected, "{line}");
    }
}

/// Returns the number of uncommitted changes of `main`.
async fn changes(installed: &Installation) -> u64 {
    let asked = braid_wire::GetChangesDigest::new("name".parse().unwrap(), "main".parse().unwrap());
    installed.service.get_changes_digest(&installed.caller(), asked).await.unwrap().count
}

#[tokio::test]
async fn the_name_of_a_directory_is_missing_whether_or_not_a_hidden_object_has_it() {
    for hidden in [&[][..], &["teams", "teams/", "teams/ml", "teams/hr", "teams/ml2"][..]] {
        let installed = Box::pin(limited(hidden, &[own_folder()])).await;
        let expected = [
            ("head main/teams", 404),
            ("head main/teams/", 404),
            ("head main/teams/ml", 404),
            ("head main/teams/m", 403),
            ("head main/teams/ml2", 403),
            ("head main/teams/hr", 403),
            ("get main/teams/ml", 403),
        ];
        Box::pin(assert_statuses(&installed, &expected)).await;
    }
}

#[tokio::test]
async fn an_object_that_is_listed_or_denied_is_not_called_missing() {
    let lists_all = [own_folder(), allow(&["fs:ListObjects"], "*")];
    let installed = Box::pin(limited(&["teams", "teams/ml/a"], &lists_all)).await;
    let expected = [("head main/teams", 403), ("head main/teams/ml", 404), ("head main/teams/hr", 403)];
    Box::pin(assert_statuses(&installed, &expected)).await;

    let resource = "arn:lakefs:fs:::repository/name/object/teams/ml/secret";
    let deny = json!({"effect": "deny", "action": ["fs:ListObjects", "fs:ReadObject"], "resource": resource});
    let installed = Box::pin(limited(&["teams/ml/secret"], &[own_folder(), deny])).await;
    Box::pin(assert_statuses(&installed, &[("head main/teams/ml/secret", 403)])).await;
}

#[tokio::test]
async fn only_empty_markers_on_the_way_are_acknowledged_and_none_is_stored() {
    let file = allow(&["fs:WriteObject"], "arn:lakefs:fs:::repository/name/object/status");
    let installed = Box::pin(limited(&[], &[own_folder(), file])).await;
    let expected = [
        ("put main/", 200),
        ("put main/teams/", 200),
        ("put main/teams", 403),
        ("put main/teams/hr/", 403),
        ("put main/status/", 403),
        ("put-data main/teams/", 403),
        ("put-metadata main/teams/", 403),
        ("put-if-absent main/teams/", 403),
        ("put absent/teams/", 404),
    ];
    Box::pin(assert_statuses(&installed, &expected)).await;
    assert_eq!(changes(&installed).await, 0);
    Box::pin(assert_statuses(&installed, &[("put main/teams/ml/", 200)])).await;
    assert_eq!(changes(&installed).await, 1);

    let reader = Box::pin(limited(&[], &[allow(&["fs:ListObjects", "fs:ReadObject"], OWN)])).await;
    Box::pin(assert_statuses(&reader, &[("put main/", 403), ("put main/teams/", 403)])).await;
}

#[tokio::test]
async fn webhdfs_makes_a_directory_on_the_way_whatever_is_hidden_in_it() {
    for hidden in [&[][..], &["teams/hr/a"][..], &["teams"][..]] {
        let installed = Box::pin(limited(hidden, &[own_folder()])).await;
        let routes = installed.gateway.routes();
        for (method, rest, expected) in [
            ("PUT", "teams?op=MKDIRS", 200),
            ("PUT", "teams/hr?op=MKDIRS", 403),
            ("GET", "teams?op=GETFILESTATUS", 404),
        ] {
            let uri = format!("/webhdfs/v1/name/main/{rest}");
            let (status, text) = send(&routes, &installed.authorization, method, &uri, "").await;
            assert_eq!(status.as_u16(), expected, "{hidden:?} {rest}: {text}");
        }
        assert_eq!(changes(&installed).await, hidden.len() as u64);
    }
}
