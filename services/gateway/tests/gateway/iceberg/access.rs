use std::time::Duration;

use aws_sdk_s3::Client;
use aws_sdk_s3::primitives::ByteStream;
use axum::Router;
use braid_auth::basic_credentials;
use braid_objects::S3Credentials;
use braid_objects::testing::{sdk_client, serve_router};
use braid_tables::testing::new_table;
use serde_json::Value::Null;
use serde_json::{Value, json};

use super::{Lake, key};
use crate::installation::{restrict, send};

/// Returns the status of a request that failed, and 200 otherwise.
macro_rules! status {
    ($request:expr, $key:expr) => {
        status!($request.key($key))
    };
    ($request:expr) => {
        Box::pin($request.bucket("braid.local").send())
            .await
            .err()
            .map_or(200, |error| error.raw_response().unwrap().status().as_u16())
    };
}
pub(super) use status;

impl Lake {
    /// Returns a client with the keys in an answer, the key of the table's folder, and the server.
    pub(super) async fn s3(&self, table: &Value) -> (Client, String, impl Sized + use<>) {
        let text = |key: &str| table["config"][key].as_str().unwrap().to_owned();
        let served = serve_router(Router::new().fallback_service(self.installed.gateway.s3())).await;
        let (access_key_id, secret_access_key) = (text("s3.access-key-id"), text("s3.secret-access-key"));
        let config = served.config_for(S3Credentials {
            access_key_id,
            secret_access_key,
            session_token: Some(text("s3.session-token")),
        });
        let folder = table["metadata"]["location"].as_str().unwrap().replace("s3://braid.local/", "");
        (sdk_client(&config, Some(&served.url)), folder, served)
    }
}

#[tokio::test]
async fn keys_read_and_add_files_in_the_folder_and_nothing_else() {
    let lake = Lake::new().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let (old, new, large) = (format!("{folder}/data/a"), format!("{folder}/data/p=1/b"), vec![1; 9 << 20]);
    let put = |content: &[u8]| s3.put_object().body(ByteStream::from(content.to_vec()));
    assert_eq!(
        [status!(s3.get_object(), &old), status!(put(b"1"), &new), status!(put(b"1"), &new)],
        [200; 3]
    );
    assert_eq!(
        [status!(put(b"2"), &new), status!(put(&large), &old), status!(s3.delete_object(), &old)],
        [403, 403, 200]
    );
    assert_eq!(status!(put(&large), format!("{folder}/data/p=1/c")), 200);
    let listed = Box::pin(
        s3.list_objects_v2().bucket("braid.local").prefix(format!("{folder}/data/")).delimiter("/").send(),
    )
    .await
    .unwrap();
    assert_eq!(
        (listed.contents()[0].key(), listed.contents().len(), listed.common_prefixes().len()),
        (Some(&*old), 1, 1)
    );
    for key in ["name/_lakefs/dummy".to_owned(), format!("{folder}0/a"), format!("{folder}/../garbage.json")]
    {
        assert_eq!(
            [
                status!(s3.get_object(), &key),
                status!(put(b"1"), &key),
                status!(s3.list_objects_v2().prefix(&key))
            ],
            [403; 3],
            "{key}"
        );
    }
    assert_eq!(lake.files("main").await, "a");
}

#[tokio::test]
async fn an_empty_file_of_a_table_has_a_tail_and_a_first_part() {
    let lake = Lake::new().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let empty = format!("{folder}/data/empty");
    assert_eq!(
        [
            status!(s3.put_object(), &empty),
            status!(s3.get_object().range("bytes=-8"), &empty),
            status!(s3.head_object().range("bytes=-8"), &empty),
            status!(s3.get_object().part_number(1), &empty)
        ],
        [200; 4]
    );
    let get = s3.get_object().bucket("braid.local").key(&empty).range("bytes=0-");
    let refusal = Box::pin(get.send()).await.unwrap_err();
    let response = refusal.raw_response().unwrap();
    assert_eq!(
        (response.status().as_u16(), response.headers().get("content-range")),
        (416, Some("bytes */0"))
    );
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn a_lost_file_of_a_table_is_not_a_missing_key() {
    let lake = Lake::new().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let (table, list) = lake.table("main").await;
    let manifest = braid_tables::iceberg::manifests(&list.unwrap()).unwrap().remove(0);
    let list = table.table().unwrap().current_manifest_list().unwrap().to_owned();
    let new = format!("{folder}/data/new");
    for uri in [format!("{}/data/a", table.location()), manifest, list] {
        lake.installed.objects.delete(key(&uri)).await.unwrap();
        let lost = uri.replace("s3://braid.local/", "");
        assert_eq!([status!(s3.get_object(), &lost), status!(s3.head_object(), &lost)], [410; 2], "{uri}");
        assert_eq!(status!(s3.put_object(), &lost), 410, "{uri}");
        assert_eq!([status!(s3.get_object(), &new), status!(s3.head_object(), &new)], [404; 2], "{uri}");
    }
}

#[tokio::test]
async fn a_healthy_file_takes_one_request_and_so_does_a_new_name_once_the_manifests_are_known() {
    let lake = Lake::new().await;
    let (s3, folder, _server) = lake.s3(&lake.load("main").await).await;
    let counters = &lake.installed.counters;
    let before = counters.counts();
    assert_eq!(status!(s3.head_object(), format!("{folder}/data/a")), 200);
    assert_eq!(counters.counts().since(&before).requests(), 1);
    assert_eq!(status!(s3.head_object(), format!("{folder}/data/b")), 404);
    let before = counters.counts();
    assert_eq!(status!(s3.head_object(), format!("{folder}/data/c")), 404);
    assert_eq!(counters.counts().since(&before).requests(), 1);
}

#[tokio::test]
async fn keys_follow_the_ref_the_rights_and_the_clock() {
    let lake = Lake::new().await;
    let (tagged, folder, _server) = lake.s3(&lake.load("main@").await).await;
    let (old, new) = (format!("{folder}/data/a"), format!("{folder}/data/b"));
    assert_eq!(
        [
            status!(tagged.get_object(), &old),
            status!(tagged.put_object(), &new),
            status!(tagged.delete_object(), &old)
        ],
        [200, 403, 403]
    );

    let (mut mixed, loaded) = (lake.load("main").await, lake.load("main").await);
    mixed["config"]["s3.session-token"] = loaded["config"]["s3.session-token"].clone();
    let ((mixed, _, _first), (s3, _, _second)) = (lake.s3(&mixed).await, lake.s3(&loaded).await);
    assert_eq!(status!(mixed.get_object(), &old), 403);
    restrict(&lake.installed.keys, &["*".to_owned()], &["fs:WriteObject"]).await;
    assert_eq!([status!(s3.get_object(), &old), status!(s3.put_object(), &new)], [200, 403]);
    lake.installed.clock.advance(Duration::from_secs(3600));
    assert_eq!(status!(s3.get_object(), &old), 400);
}

#[tokio::test]
async fn a_commit_can_claim_only_the_folder_that_was_prepared_for_its_table() {
    let lake = Lake::new().await;
    let mut request = new_table("u", 2);
    request["stage-create"] = json!(true);
    let prepared = lake.ok("POST main/namespaces/db/tables", request).await["metadata"].clone();
    let create = |location: &Value| {
        json!({"requirements": [{"type": "assert-create"}], "updates": [
            {"action": "add-schema", "schema": prepared["schemas"][0]},
            {"action": "add-spec", "spec": {"fields": []}},
            {"action": "add-sort-order", "sort-order": {"fields": []}},
            {"action": "set-location", "location": location},
        ]})
    };
    assert_eq!(lake.status("HEAD main/namespaces/db/tables/u", Null).await, 404);
    assert_eq!(
        lake.status(
            "POST main/namespaces/db/tables/u",
            create(&lake.load("main").await["metadata"]["location"])
        )
        .await,
        400
    );
    assert_eq!(lake.status("POST main/namespaces/db/tables/other", create(&prepared["location"])).await, 400);
    assert_eq!(lake.status("POST main/namespaces/db/tables/u", create(&prepared["location"])).await, 200);
}

#[tokio::test]
async fn a_registered_table_reaches_no_more_than_an_import_could() {
    let lake = Lake::new().await;
    let register = async |uri: &str, location: &str| {
        let mut metadata = lake
            .ok(
                "POST main/namespaces/db/tables",
                json!({"stage-create": true, "name": "new", "schema": {"fields": []}}),
            )
            .await["metadata"]
            .clone();
        metadata["location"] = json!(location);
        lake.put(uri, metadata.to_string().into()).await;
        lake.ask("POST main/namespaces/db/register", json!({"name": "new", "metadata-location": uri})).await
    };
    let own = lake.load("main").await["metadata"]["location"].as_str().unwrap().to_owned();
    for location in
        ["s3://braid.local", "s3://braid.local/name/data", "s3://braid.local/other/_braid/tables/ab"]
    {
        assert_eq!(register("s3://braid.local/old/m.json", location).await.0, 400, "{location}");
    }
    assert_eq!(register(&format!("{own}/m.json"), "s3://braid.local/old").await.0, 400);
    let (s3, _, _server) =
        lake.s3(&register("s3://braid.local/old/m.json", "s3://braid.local/old").await.1).await;
    assert_eq!([status!(s3.get_object(), "old/m.json"), status!(s3.put_object(), "old/new")], [200, 403]);
}

#[tokio::test]
async fn each_operation_needs_its_actions() {
    let lake = Lake::new().await;
    let name = |name| json!({"namespace": ["db"], "name": name});
    let register = json!({"name": "u", "metadata-location": lake.load("main").await["metadata-location"]});
    let changes = json!({"table-changes": [{"identifier": name("t"), "updates": []}]});
    for (line, body, actions) in [
        ("GET main/namespaces", Null, "ListObjects"),
        ("GET main/namespaces/db", Null, "ListObjects"),
        ("POST main/namespaces", json!({"namespace": ["new"]}), "WriteObject"),
        ("POST main/namespaces/db/properties", json!({}), "WriteObject"),
        ("DELETE main/namespaces/db", Null, "DeleteObject"),
        ("GET main/namespaces/db/tables", Null, "ListObjects"),
        ("POST main/namespaces/db/tables", new_table("u", 2), "ReadObject WriteObject"),
        ("POST main/namespaces/db/register", register, "ReadObject WriteObject ImportFromStorage"),
        ("GET main/namespaces/db/tables/t", Null, "ReadObject"),
        ("HEAD main/namespaces/db/tables/t", Null, "ReadObject"),
        ("GET main/namespaces/db/tables/t/credentials", Null, "ReadObject"),
        ("POST main/transactions/commit", changes, "ReadObject WriteObject"),
        ("DELETE main/namespaces/db/tables/t", Null, "DeleteObject"),
        (
            "POST main/tables/rename",
            json!({"source": name("t"), "destination": name("u")}),
            "ReadObject WriteObject DeleteObject",
        ),
    ] {
        for action in actions.split(' ') {
            restrict(&lake.installed.keys, &["*".to_owned()], &[&format!("fs:{action}")]).await;
            assert_eq!(lake.status(line, body.clone()).await, 403, "{line} without {action}");
        }
    }
}

#[tokio::test]
async fn a_key_is_traded_for_a_token_that_can_be_renewed() {
    let lake = Lake::new().await;
    let (id, secret) = basic_credentials(&lake.installed.authorization).unwrap();
    let token = async |fields: &[(&str, &str)]| {
        let form = form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish();
        let answer: Value =
            serde_json::from_str(&send(&lake.routes, "", "POST", "/iceberg/v1/oauth/tokens", &form).await.1)
                .unwrap();
        answer["access_token"].as_str().map(str::to_owned)
    };
    let config = async |authorization: &str| {
        send(&lake.routes, authorization, "GET", "/iceberg/v1/config?warehouse=name", "").await
    };
    let [grant, id] = [("grant_type", "client_credentials"), ("client_id", &id)];
    assert_eq!(token(&[grant, id, ("client_secret", "guess")]).await, None);
    let first = token(&[grant, id, ("client_secret", &secret)]).await.unwrap();
    let exchange = ("grant_type", "urn:ietf:params:oauth:grant-type:token-exchange");
    assert_eq!(token(&[exchange, ("subject_token", "guess")]).await, None);
    let second = token(&[exchange, ("subject_token", &first)]).await.unwrap();
    assert!(config(&format!("Bearer {second}")).await.1.contains(r#""prefix":"name/main""#));
    assert_eq!(config("").await.0, 401);
}
