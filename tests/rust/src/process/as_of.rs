//! Reading a branch as of a time, on every protocol.

use braid_client::{CreateTag, CreateUserWithGrants, Grant};
use braid_types::{Clock, SystemClock, Time};
use reqwest::StatusCode;
use reqwest::header::CONTENT_TYPE;
use tempfile::TempDir;

use super::server::{Key, Server};
use crate::lake::{branch, commit, create_branch, create_lake, lake, read, write};

const OLD: &str = "the old content";

/// A server on which `dev` had the object `a` and the Iceberg namespace `sales` at the time `then`. The branch has since been
/// deleted, and created again with other content.
struct Past {
    server: Server,
    key: Key,
    then: Time,
    _data: TempDir,
}

impl Past {
    async fn new() -> Self {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        create_branch(&client, "dev", "main").await;
        write(&client, "dev", "a", OLD).await;
        let namespaces = format!("http://{}/iceberg/v1/lake/dev/namespaces", server.http);
        let create = crate::http::client().post(namespaces).basic_auth(&key.id, Some(&key.secret));
        let created =
            create.header(CONTENT_TYPE, "application/json").body(r#"{"namespace": ["sales"]}"#).send();
        created.await.unwrap().error_for_status().unwrap();
        commit(&client, "dev").await.unwrap();
        let then = SystemClock.now();
        client.delete_branch(&lake(), &branch("dev")).await.unwrap();
        create_branch(&client, "dev", "main").await;
        write(&client, "dev", "a", "new").await;
        commit(&client, "dev").await.unwrap();
        Self { server, key, then, _data: data }
    }

    fn spellings(&self) -> [String; 2] {
        let time = self.then.to_string();
        [format!("dev@{{{time}}}"), format!("dev@..{}", time.replace(['-', ':'], ""))]
    }

    /// Returns the status and the body of the answer to a GET.
    async fn get(&self, key: &Key, path: &str) -> (StatusCode, String) {
        let request = crate::http::client().get(format!("http://{}{path}", self.server.http));
        let response = request.basic_auth(&key.id, Some(&key.secret)).send().await.unwrap();
        (response.status(), response.text().await.unwrap())
    }

    async fn get_by_s3(&self, key: &Key, at: &str) -> Result<String, String> {
        let s3 = crate::s3_gateway::sdk(self.server.http, &key.id, &key.secret, None);
        let listed = s3.list_objects_v2().bucket("lake").prefix(format!("{at}/a")).send().await;
        let listed = listed.map_err(|error| format!("{:?}", error.into_service_error()))?;
        let [object] = listed.contents() else { panic!("{listed:?}") };
        let found = s3.get_object().bucket("lake").key(object.key().unwrap()).send().await.unwrap();
        Ok(String::from_utf8(found.body.collect().await.unwrap().to_vec()).unwrap())
    }

    /// Returns the key of a new user who may read only one ref.
    async fn reader_of(&self, name: &str) -> Key {
        let client = self.key.client(&self.server);
        let user = CreateUserWithGrants::new(name, vec![Grant::new("reader", "lake", name, "")]);
        client.create_user_with_grants(user).await.unwrap();
        let made = client.create_access_key(name).await.unwrap();
        Key { id: made.key.id, secret: made.secret.expose().to_owned() }
    }
}

/// Returns a request of each protocol on the HTTP port except S3, with what its answer has at the time `then`.
fn http_reads(at: &str) -> [(String, &'static str); 5] {
    let at = at.replace('{', "%7B").replace('}', "%7D");
    [
        (format!("/api/v1/repositories/lake/refs/{at}/objects?path=a"), OLD),
        (format!("/webhdfs/v1/lake/{at}/a?op=OPEN"), OLD),
        (format!("/webhdfs/v1/lake/{at}/a?op=GETFILESTATUS"), "\"length\":15"),
        (format!("/iceberg/v1/lake/{at}/namespaces"), "sales"),
        (format!("/ui/r/lake/object?ref={at}&path=a"), OLD),
    ]
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_protocol_reads_a_branch_as_of_a_time_with_the_permissions_of_that_branch() {
    let past = Past::new().await;
    let reader = past.reader_of("dev").await;
    let stranger = past.reader_of("main").await;
    let [withdrawn, _] = past.spellings();
    assert!(past.get_by_s3(&reader, &withdrawn).await.unwrap_err().contains("AccessDenied"));
    for (path, expected) in http_reads(&withdrawn) {
        let (status, body) = past.get(&reader, &path).await;
        assert!(status.is_client_error() && !body.contains(expected), "{path}: {status} {body}");
    }
    // This brings the commit into the present history of the branch.
    past.key
        .run(&past.server, &["merge", &format!("braid://lake/{withdrawn}"), "dev", "--strategy", "dest-wins"])
        .ok();
    for at in past.spellings() {
        let cat = ["cat", &format!("braid://lake/{at}/a")];
        assert_eq!(read(&reader.client(&past.server), &at, "a").await, OLD);
        assert_eq!(reader.run(&past.server, &cat).ok(), OLD);
        stranger.run(&past.server, &cat).refused(1, &["fs:ReadObject"]);
        assert_eq!(past.get_by_s3(&reader, &at).await.unwrap(), OLD);
        assert!(past.get_by_s3(&stranger, &at).await.unwrap_err().contains("AccessDenied"));
        for (path, expected) in http_reads(&at) {
            let (status, body) = past.get(&reader, &path).await;
            assert!(status.is_success() && body.contains(expected), "{path}: {status} {body}");
            let (status, body) = past.get(&stranger, &path).await;
            assert!(status.is_client_error() && !body.contains(expected), "{path}: {status} {body}");
        }
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn what_a_name_meant_for_one_user_is_not_remembered_for_another() {
    let past = Past::new().await;
    let tag =
        CreateTag { repository: lake(), name: "v1@".parse().unwrap(), reference: "dev".parse().unwrap() };
    past.key.client(&past.server).create_tag(tag).await.unwrap();
    let cat = ["cat", "braid://lake/v1@/a"];
    assert_eq!(past.key.run(&past.server, &cat).ok(), "new");
    past.reader_of("v1").await.run(&past.server, &cat).refused(1, &["fs:ReadObject"]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn every_protocol_says_why_a_time_cannot_be_read_and_none_writes_there() {
    let past = Past::new().await;
    let key = &past.key;
    for (at, reason) in [
        ("dev@{2026-12-31T10:00:00}", "ambiguous without a time zone"),
        ("dev@..20011231T100000Z", "before the reflog"),
        ("dev@..29991231T100000Z", "in the future"),
    ] {
        key.run(&past.server, &["ls", &format!("braid://lake/{at}/")]).refused(1, &[reason]);
        assert!(past.get_by_s3(key, at).await.unwrap_err().contains(reason), "{at}");
        for (path, _) in http_reads(at) {
            let (status, body) = past.get(key, &path).await;
            assert!(status == StatusCode::BAD_REQUEST && body.contains(reason), "{path}: {status} {body}");
        }
    }
    let [_, at] = past.spellings();
    key.run(&past.server, &["rm", &format!("braid://lake/{at}/a")]).refused(2, &["a branch is needed"]);
    let s3 = crate::s3_gateway::sdk(past.server.http, &key.id, &key.secret, None);
    s3.put_object().bucket("lake").key(format!("{at}/a")).send().await.unwrap_err();
    for path in [
        format!("/api/v1/repositories/lake/branches/{at}/objects?path=a"),
        format!("/webhdfs/v1/lake/{at}/a?op=DELETE"),
        format!("/iceberg/v1/lake/{at}/namespaces/sales"),
    ] {
        let request = crate::http::client().delete(format!("http://{}{path}", past.server.http));
        let response = request.basic_auth(&key.id, Some(&key.secret)).send().await.unwrap();
        assert!(response.status().is_client_error(), "{path}: {response:?}");
    }
    assert_eq!(read(&key.client(&past.server), "dev", "a").await, "new");
}
