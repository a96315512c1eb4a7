//! Imported objects, whose data is outside the repository's storage namespace.

use std::sync::Arc;

use aws_sdk_s3::primitives::ByteStream;
use braid::{ServerConfig, StorageConfig, StoreServer};
use braid_client::{ImportCommit, ImportSource, ImportSourceKind, ImportStatus, LinkObject, StartImport};
use braid_objects::{Buckets, ObjectStore, PutOptions, S3Buckets, S3Config, S3Credentials};
use braid_types::{ObjectPath, SystemClock, SystemRandom, Time};

use super::signed::http;
use super::{Lake, refusal, refused};
use crate::lake::{branch, lake as name};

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
