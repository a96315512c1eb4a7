//! Imported objects, whose data is outside the repository's storage namespace.

use std::sync::Arc;

use aws_sdk_s3::primitives::ByteStream;
use braid::{ServerConfig, StorageConfig, StoreServer};
use braid_client::{ImportCommit, ImportSource, ImportSourceKind, ImportStatus, LinkObject, StartImport};
use braid_objects::{Buckets, ObjectStore, PutOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{ObjectPath, SystemClock, SystemRandom, Time};
use serde_json::{Value, json};

use super::signed::http;
use super::{Lake, refusal, refused};
use crate::lake::{branch, lake as name, reference};

/// A lake on an object store that others also write to, through `source`.
struct Shared {
    lake: Lake,
    source: Arc<dyn ObjectStore>,
    store: StoreServer,
    _folder: tempfile::TempDir,
}

impl Shared {
    async fn start() -> Self {
        let (own, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let store = StoreServer::start(folder.path(), "127.0.0.1:0".parse().unwrap()).await.unwrap();
        let credentials = S3Credentials {
            access_key_id: store.key().access_key_id.clone(),
            secret_access_key: store.key().secret.clone(),
            session_token: None,
        };
        let endpoint_url = Some(format!("http://{}", store.address()));
        let config = S3Config { endpoint_url, ..S3Config::aws("us-east-1", credentials) };
        let source = S3Buckets::new(&config, Arc::new(SystemClock), Arc::new(SystemRandom));
        let source = source.bucket("source.local");
        let default_prefix = "s3://braid.local/lake".parse().unwrap();
        let storage =
            StorageConfig::S3 { default_prefix, config: Box::new(config), express: None, express_data: None };
        let lake = Lake::start_as(ServerConfig { storage, ..ServerConfig::in_folder(own.path()) }, own).await;
        Self { lake, source, store, _folder: folder }
    }

    async fn write(&self, key: &str, data: &'static str) {
        self.source.put(key, data.into(), PutOptions::default()).await.unwrap();
    }

    /// Imports all of the source to the root of `main`, and commits.
    async fn import(&self) {
        let source = ImportSource {
            kind: ImportSourceKind::Prefix,
            uri: "s3://source.local/".to_owned(),
            destination: String::new(),
        };
        let commit = Some(ImportCommit { message: "Import".to_owned(), metadata: Default::default() });
        let start = StartImport {
            repository: name(),
            branch: branch("main"),
            sources: vec![source],
            commit,
            allow_empty: false,
        };
        let mut import = self.lake.grpc.start_import(start).await.unwrap();
        while import.status == ImportStatus::Running {
            import = self.lake.grpc.get_import(&name(), import.id).await.unwrap();
        }
        assert_eq!(import.status, ImportStatus::Finished, "{import:?}");
    }

    /// Links an object of the source at `main/linked`.
    async fn link(&self, checksum: &str, mtime: Time) {
        self.write("data", "data").await;
        let link = LinkObject {
            repository: name(),
            branch: branch("main"),
            path: ObjectPath::new("linked").unwrap(),
            physical_address: "s3://source.local/data".to_owned(),
            checksum: checksum.to_owned(),
            size: 4,
            content_type: String::new(),
            metadata: Default::default(),
            mtime: Some(mtime),
            if_absent: false,
            if_etag: None,
        };
        self.lake.grpc.link_object(link).await.unwrap();
    }

    /// Returns the headers of `main/linked` by the REST API.
    async fn rest_headers(&self) -> reqwest::header::HeaderMap {
        let (address, key) = (self.lake.server.http_address(), self.lake.server.first_key().unwrap());
        let url = format!("http://{address}/api/v1/repositories/lake/refs/main/objects?path=linked");
        let answer = http().get(url).basic_auth(&key.id, Some(key.secret.expose())).send().await.unwrap();
        answer.headers().clone()
    }

    /// Calls the REST API below the repository. With a body, it is a `POST`.
    async fn rest(&self, route: &str, body: Option<Value>) -> reqwest::Response {
        let (address, key) = (self.lake.server.http_address(), self.lake.server.first_key().unwrap());
        let url = format!("http://{address}/api/v1/repositories/lake/{route}");
        let request = match body {
            Some(body) => http().post(url).header("content-type", "application/json").body(body.to_string()),
            None => http().get(url),
        };
        request.basic_auth(&key.id, Some(key.secret.expose())).send().await.unwrap()
    }

    async fn rest_json(&self, route: &str, body: Option<Value>) -> Value {
        let answer = self.rest(route, body).await.error_for_status().unwrap();
        serde_json::from_str(&answer.text().await.unwrap()).unwrap()
    }

    async fn address(&self, path: &str) -> Value {
        self.rest_json(&format!("refs/main/objects/stat?path={path}"), None).await["physical_address"].take()
    }

    /// Copies an object of `main` by each of the ways that S3 and REST have, and returns the paths of the copies.
    async fn copy_in_all_ways(&self, from: &str) -> [String; 3] {
        let (s3, source) = (&self.lake.s3, format!("lake/main/{from}"));
        let [whole, parts, by_rest] = ["whole", "parts", "rest"].map(|way| format!("{from}-{way}"));
        s3.copy_object()
            .copy_source(&source)
            .bucket("lake")
            .key(format!("main/{whole}"))
            .send()
            .await
            .unwrap();
        let key = format!("main/{parts}");
        let created = s3.create_multipart_upload().bucket("lake").key(&key).send().await.unwrap();
        let id = created.upload_id().unwrap();
        let copy =
            s3.upload_part_copy().copy_source(&source).bucket("lake").key(&key).upload_id(id).part_number(1);
        let tag = copy.send().await.unwrap().copy_part_result.unwrap().e_tag;
        let part = aws_sdk_s3::types::CompletedPart::builder().part_number(1).set_e_tag(tag).build();
        let all = aws_sdk_s3::types::CompletedMultipartUpload::builder().parts(part).build();
        let complete = s3.complete_multipart_upload().bucket("lake").key(&key).upload_id(id);
        complete.multipart_upload(all).send().await.unwrap();
        let route = format!("branches/main/objects/copy?dest_path={by_rest}");
        self.rest_json(&route, Some(json!({"src_path": from}))).await;
        [whole, parts, by_rest]
    }

    async fn stop(self) {
        self.lake.server.stop().await.unwrap();
        self.store.stop().await.unwrap();
    }
}

#[tokio::test]
async fn data_that_was_replaced_after_its_import_is_no_longer_served() {
    let shared = Shared::start().await;
    shared.write("a", "i3").await;
    shared.write("b", "kept").await;
    shared.import().await;
    let lake = &shared.lake;
    assert_eq!(lake.get("main/a").await, "i3");
    shared.write("a", "i4").await;
    let get = || lake.s3.get_object().bucket("lake").key("main/a");
    for get in [get(), get().range("bytes=0-0")] {
        assert_eq!(refusal(get.send().await), refused(412, "PreconditionFailed"));
    }
    let copy = lake.s3.copy_object().copy_source("lake/main/a").bucket("lake").key("main/copy");
    assert_eq!(refusal(copy.send().await), refused(412, "PreconditionFailed"));
    let key = lake.server.first_key().unwrap();
    let url =
        format!("http://{}/api/v1/repositories/lake/refs/main/objects?path=a", lake.server.http_address());
    let answer = http().get(url).basic_auth(&key.id, Some(key.secret.expose())).send().await.unwrap();
    assert_eq!(answer.status(), 412);
    let said = answer.text().await.unwrap();
    assert!(said.starts_with(r#"{"message":"the data of 'a' changed after it was imported"#), "{said}");
    assert_eq!(lake.get("main/b").await, "kept");
    shared.write("a", "i3").await;
    assert_eq!(lake.get("main/a").await, "i3", "the old data is the right data");
    shared.stop().await;
}

#[tokio::test]
async fn replaced_data_gets_no_presigned_url_whatever_its_checksum() {
    let shared = Shared::start().await;
    shared.write("imported", "data").await;
    shared.write("kept", "data").await;
    shared.import().await;
    shared.link("sha256:claimed", Time::from_seconds(4_000_000_000)).await;
    let have_urls = async || {
        let listed = shared.rest_json("refs/main/objects/ls?presign=true", None).await;
        let has_url = |object: &Value| object["physical_address"].as_str().unwrap().starts_with("http");
        listed["results"].as_array().unwrap().iter().map(has_url).collect::<Vec<_>>()
    };
    let get_linked = async || {
        let (path, mut data) = (ObjectPath::new("linked").unwrap(), Vec::new());
        shared
            .lake
            .grpc
            .download(&name(), &reference("main"), &path, &mut data, None)
            .await
            .map(|_| data)
            .ok()
    };
    assert_eq!((have_urls().await, get_linked().await), (vec![true; 3], Some(b"data".to_vec())));
    assert_eq!(shared.lake.get("main/linked").await, "data");

    shared.write("imported", "DATA").await;
    shared.write("data", "DATA").await;
    for route in ["objects?presign=true", "objects/stat?presign=true", "objects?presign=false"] {
        for path in ["imported", "linked"] {
            assert_eq!(
                shared.rest(&format!("refs/main/{route}&path={path}"), None).await.status(),
                412,
                "{route} {path}"
            );
        }
    }
    assert_eq!((have_urls().await, get_linked().await), (vec![false, true, false], None));
    shared.stop().await;
}

#[tokio::test]
async fn a_copy_outlives_an_imported_source_and_shares_an_uploaded_one() {
    let shared = Shared::start().await;
    shared.write("imported", "data").await;
    shared.import().await;
    let copies = shared.copy_in_all_ways("imported").await;
    let shallow = json!({"src_path": "imported", "shallow": true});
    shared.rest_json("branches/main/objects/copy?dest_path=shallow", Some(shallow)).await;
    assert_eq!(shared.address("shallow").await, "s3://source.local/imported");
    shared.write("imported", "gone").await;
    for copy in copies {
        assert_eq!(shared.lake.get(&format!("main/{copy}")).await, "data", "{copy}");
    }
    shared.lake.put("main/own", "uploaded").await;
    for copy in shared.copy_in_all_ways("own").await {
        assert_eq!(shared.address(&copy).await, shared.address("own").await, "{copy}");
    }
    shared.stop().await;
}

#[tokio::test]
async fn the_rest_api_imports_plain_prefixes_as_lakefs_does() {
    let shared = Shared::start().await;
    shared.write("raw/a", "data").await;
    shared.write("raw-too/a", "data").await;
    let paths = json!([{"type": "common_prefix", "path": "s3://source.local/raw", "destination": ""}]);
    let started = shared.rest_json("branches/main/import", Some(json!({"paths": paths}))).await;
    let route = format!("branches/main/import?id={}", started["id"].as_str().unwrap());
    let mut status = Value::Null;
    while status["completed"] != true && status["error"].is_null() {
        status = shared.rest_json(&route, None).await;
    }
    assert_eq!(shared.lake.get("main/raw-too/a").await, "data");
    shared.stop().await;
}

#[tokio::test]
async fn objects_of_every_kind_stay_readable() {
    let shared = Shared::start().await;
    shared.write("one", "imported").await;
    let upload = shared.source.start_upload("parts", None).await.unwrap();
    let part = braid_objects::PartPlace { key: "parts", upload: &upload, number: 1 };
    let put = shared.source.put_part(part, bytes::Bytes::from_static(b"in parts").into()).await.unwrap();
    shared.source.complete_upload("parts", &upload, &[(1, put.etag)]).await.unwrap();
    shared.import().await;
    let lake = &shared.lake;
    lake.put("main/put", "uploaded").await;
    let created = lake.s3.create_multipart_upload().bucket("lake").key("main/put in parts").send().await;
    let created = created.unwrap();
    let id = created.upload_id().unwrap();
    let put = lake.s3.upload_part().bucket("lake").key("main/put in parts").upload_id(id).part_number(1);
    let put = put.body(ByteStream::from_static(b"in parts, too")).send().await.unwrap();
    let part = aws_sdk_s3::types::CompletedPart::builder().part_number(1).e_tag(put.e_tag().unwrap()).build();
    let parts = aws_sdk_s3::types::CompletedMultipartUpload::builder().parts(part).build();
    let complete = lake.s3.complete_multipart_upload().bucket("lake").key("main/put in parts");
    complete.upload_id(id).multipart_upload(parts).send().await.unwrap();
    for (key, expected) in [
        ("main/one", "imported"),
        ("main/parts", "in parts"),
        ("main/put", "uploaded"),
        ("main/put in parts", "in parts, too"),
    ] {
        assert_eq!(lake.get(key).await, expected, "{key}");
        let range = lake.s3.get_object().bucket("lake").key(key).range("bytes=1-2").send().await.unwrap();
        assert_eq!(range.body.collect().await.unwrap().to_vec(), &expected.as_bytes()[1..3], "{key}");
    }
    shared.stop().await;
}

#[tokio::test]
async fn the_checksum_of_a_linked_object_stays_text() {
    let shared = Shared::start().await;
    shared.link("</ETag>&\u{1}", Time::from_seconds(1)).await;
    let (s3, tag) = (&shared.lake.s3, "\"</ETag>&%01\"");
    let listed = s3.list_objects_v2().bucket("lake").prefix("main/").send().await.unwrap();
    assert_eq!(listed.contents()[0].e_tag(), Some(tag));
    let head = s3.head_object().bucket("lake").key("main/linked").if_match(tag).send().await.unwrap();
    assert_eq!(head.e_tag(), Some(tag));
    assert_eq!(shared.rest_headers().await["etag"], tag);
    shared.stop().await;
}

#[tokio::test]
async fn an_object_that_was_linked_with_a_time_in_milliseconds_can_be_read() {
    let shared = Shared::start().await;
    shared.link("8d777f385d3dfec8815d20f7496026dc", Time::from_seconds(1_798_329_600_000)).await;
    let lake = &shared.lake;
    let listed = lake.s3.list_objects_v2().bucket("lake").prefix("main/").send().await.unwrap();
    assert_eq!(listed.contents()[0].last_modified().unwrap().to_string(), "9999-12-30T22:00:00Z");
    assert_eq!(lake.get("main/linked").await, "data");
    assert_eq!(shared.rest_headers().await["last-modified"], "Thu, 30 Dec 9999 22:00:00 GMT");
    shared.stop().await;
}
