//! What Azurite cannot show, against a server that answers as Microsoft's specification says.

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::response::Response;
use bytes::Bytes;
use parking_lot::Mutex;

use super::{HOST, containers, key};
use crate::testing::{Served, clock, open_as_server, serve_router};
use crate::{
    AzureCredentials, Buckets, ByteRange, ObjectError, ObjectStore, PresignGetOptions, PresignPutOptions,
    PutOptions,
};

const DATE: &str = "Mon, 21 Sep 2026 14:13:20 GMT";
/// The start of a signature that is made at that time.
const START: &str = "&st=2026-09-21T13%3A58%3A20Z&";
const UPLOAD: &str = "0123456789abcdef0123456789abcdef";

/// A status, headers and a body. `WRITER` in a header stands for the writer that the first request named.
#[derive(Clone)]
struct Reply(u16, Vec<(&'static str, String)>, String);

impl Reply {
    fn with(mut self, name: &'static str, value: &str) -> Self {
        self.1.push((name, value.to_owned()));
        self
    }
}

fn ok(body: &str) -> Reply {
    Reply(200, Vec::new(), body.to_owned()).with("etag", "\"0x1\"").with("last-modified", DATE)
}

fn error(status: u16, code: &str) -> Reply {
    Reply(
        status,
        Vec::new(),
        format!("\u{feff}<Error><Code>{code}</Code><Message>Said.\nRequestId:1</Message></Error>"),
    )
    .with("x-ms-error-code", code)
}

/// A blob of a listing, with more elements beside and among its properties.
fn blob(name: &str, beside: &str, among: &str) -> String {
    format!(
        "<Blob><Name>{name}</Name>{beside}<Properties><Last-Modified>{DATE}</Last-Modified><Etag>0x1</Etag>\
         <Content-Length>4</Content-Length><Content-MD5 /><BlobType>BlockBlob</BlobType>{among}</Properties></Blob>"
    )
}

fn listing(blobs: &[String], marker: &str) -> Reply {
    ok(&format!(
        "<EnumerationResults><Blobs>{}</Blobs><NextMarker>{marker}</NextMarker></EnumerationResults>",
        blobs.concat()
    ))
}

/// A server that gives its replies in order, and notes each request as its line, headers and body.
struct Script {
    served: Served,
    requests: Arc<Mutex<Vec<String>>>,
}

async fn script(replies: impl IntoIterator<Item = Reply>) -> Script {
    let replies = Arc::new(Mutex::new(VecDeque::from_iter(replies)));
    let requests = Arc::new(Mutex::new(Vec::<String>::new()));
    let noted = Arc::clone(&requests);
    let answer = move |request: Request| async move {
        let (parts, body) = request.into_parts();
        let body = axum::body::to_bytes(body, usize::MAX).await.unwrap();
        let headers =
            parts.headers.iter().map(|(name, value)| format!("{name}: {}", value.to_str().unwrap()));
        let headers = headers.collect::<Vec<_>>().join("\n");
        let mut noted = noted.lock();
        noted.push(format!("{} {}\n{headers}\n{}", parts.method, parts.uri, String::from_utf8_lossy(&body)));
        let writer = noted[0]
            .lines()
            .find_map(|line| line.strip_prefix("x-ms-meta-braidwriter: "))
            .unwrap_or_default();
        let Reply(status, headers, body) =
            replies.lock().pop_front().unwrap_or_else(|| error(400, "BeyondTheScript"));
        let response =
            headers.into_iter().fold(Response::builder().status(status), |response, (name, value)| {
                response.header(name, value.replace("WRITER", writer))
            });
        response.body(axum::body::Body::from(body)).unwrap()
    };
    Script { served: serve_router(Router::new().fallback(answer)).await, requests }
}

impl Script {
    fn store_with(&self, credentials: AzureCredentials) -> Arc<dyn ObjectStore> {
        open_as_server(
            &containers(&self.served.url, credentials, clock()).bucket(&format!("{HOST}/lake")),
            "",
        )
    }

    fn store(&self) -> Arc<dyn ObjectStore> {
        self.store_with(key())
    }

    fn requests(&self) -> Vec<String> {
        self.requests.lock().clone()
    }

    #[track_caller]
    fn assert_sent(&self, index: usize, texts: &[&str]) {
        let request = &self.requests()[index];
        assert!(texts.iter().all(|text| request.contains(text)), "{texts:?} in {request}");
    }
}

#[tokio::test]
async fn throttling_is_retried_and_a_refusal_is_not() {
    let busy = script([error(503, "ServerBusy"), error(500, "OperationTimedOut"), ok("body")]).await;
    assert_eq!(busy.store().get("key", None).await.unwrap(), "body");
    for (reply, requests, expected) in [
        (error(503, "ServerBusy"), 3, "store unavailable for \"key\": 503 ServerBusy Said."),
        (error(403, "AuthenticationFailed"), 1, "check that the credentials are this account's"),
        (error(403, "AuthorizationPermissionMismatch"), 1, "Storage Blob Data Contributor"),
        (error(404, "ContainerNotFound"), 1, "there is no such container"),
        (Reply(404, Vec::new(), "a proxy's page".into()), 1, "invalid request for \"key\": 404"),
    ] {
        let server = script(vec![reply; 3]).await;
        let error = server.store().put("key", Bytes::new(), PutOptions::default()).await.unwrap_err();
        assert!(error.to_string().contains(expected) && !error.may_have_happened(), "{error}");
        assert_eq!(server.requests().len(), requests, "{error}");
    }
}

#[tokio::test]
async fn a_write_without_a_verdict_is_recognized_or_reported() {
    let (lost, taken) = (error(500, "InternalError"), error(409, "BlobAlreadyExists"));
    let create = async |replies: [Reply; 3]| {
        let server = script(replies).await;
        server.store().put("key", Bytes::new(), PutOptions::if_absent()).await
    };
    let by = |writer| ok("a").with("x-ms-meta-braidwriter", writer);
    assert!(create([lost.clone(), taken.clone(), by("WRITER")]).await.is_ok());
    assert!(matches!(
        create([lost.clone(), taken, by("another")]).await,
        Err(ObjectError::AlreadyExists { .. })
    ));
    let busy = error(503, "ServerBusy");
    assert!(create([lost.clone(), busy.clone(), busy]).await.unwrap_err().may_have_happened());
    let server = script([lost, error(404, "BlobNotFound")]).await;
    let deletions = server.store().delete_many(&["key".to_owned()]).await.unwrap();
    assert!(deletions.is_unsettled && deletions.failed.is_empty());
}

#[tokio::test]
async fn a_key_that_azure_would_change_is_never_sent() {
    let server = script([]).await;
    for key in ["a\\b", "a/../b", "a/./b", "a.", "/a", "a//b", "_braid_uploads/a"] {
        assert!(matches!(server.store().delete(key).await, Err(ObjectError::InvalidKey { .. })), "{key}");
    }
    assert_eq!(server.store().abort_upload("key", "../a").await, Ok(()));
    assert_eq!(server.requests(), [""; 0]);
}

#[tokio::test]
async fn a_listing_starts_at_its_key_passes_empty_pages_and_skips_directories() {
    let directory = blob("d/c", "", "<ResourceType>directory</ResourceType>");
    let encoded = blob("d/e%EF%BF%BF", "", "").replace("<Name>", "<Name Encoded=\"true\">");
    let server = script([
        listing(&[blob("d/b", "", ""), directory], "1!"),
        listing(&[], "2!"),
        listing(&[encoded], ""),
    ])
    .await;
    let page = server.store().list("d/", Some("d/b"), 5).await.unwrap();
    assert_eq!((page.items[0].key.as_str(), page.items.len(), page.next), ("d/e\u{ffff}", 1, None));
    server.assert_sent(0, &["startFrom=d%2Fb", "prefix=d%2F"]);
    server.assert_sent(2, &["marker=2%21"]);
    let stuck = script(vec![listing(&[], "1"); 3]).await;
    assert!(stuck.store().list_all("").await.unwrap_err().to_string().contains("does not advance"));
}

#[tokio::test]
async fn the_order_of_a_hierarchical_namespace_hides_no_file() {
    let files = ["a/1", "a.csv"].map(|name| blob(name, "", "<ResourceType>file</ResourceType>"));
    let server = script([listing(&files, ""), listing(&files, "")]).await;
    assert_eq!(server.store().list("", Some("a/1"), 5).await.unwrap().items[0].key, "a.csv");
    let all = server.store().list_all("").await.unwrap();
    assert_eq!(all.iter().map(|object| &object.key).collect::<Vec<_>>(), ["a.csv", "a/1"]);
}

#[tokio::test]
async fn a_refused_listing_is_empty_only_below_a_file_of_a_hierarchical_namespace() {
    let refused = error(400, "Undocumented");
    for (name, kind, is_empty) in [
        ("d/1.jpg", "<ResourceType>file</ResourceType>", true),
        ("d/1.jpg.json", "<ResourceType>file</ResourceType>", false),
        ("d/1.jpg", "<ResourceType>directory</ResourceType>", false),
        ("d/1.jpg", "", false),
    ] {
        let replies = [refused.clone(), refused.clone(), listing(&[blob(name, "", kind)], "")];
        let (paged, whole) = (script(replies.clone()).await, script(replies).await);
        let page = paged.store().list("d/1.jpg/e/", None, 5).await.map(|page| page.items);
        assert_eq!(page, whole.store().list_all("d/1.jpg/e/").await);
        match page {
            Ok(items) => assert!(is_empty && items.is_empty(), "{name} {kind}"),
            Err(error) => assert!(!is_empty && error.to_string().contains("Undocumented"), "{error}"),
        }
        paged.assert_sent(2, &["maxresults=1&prefix=d%2F1.jpg\n"]);
    }
}

#[tokio::test]
async fn every_url_has_a_start_in_the_past() {
    let (store, ttl) = (script([]).await.store(), Duration::from_secs(60));
    let get = store.presign_get("key", ttl, PresignGetOptions::default()).await.unwrap();
    let put = store.presign_put("key", ttl, PresignPutOptions::default()).await.unwrap();
    assert!(get.url.contains(START) && put.url.contains(START), "{get:?} {put:?}");
}

#[tokio::test]
async fn only_a_block_blob_has_a_checksum_and_only_the_requested_range_is_accepted() {
    let of_kind = |kind| ok("a").with("content-md5", "XUFAKrxLKna5cZ2REBfFkg==").with("x-ms-blob-type", kind);
    let server = script([of_kind("BlockBlob"), of_kind("AppendBlob"), ok("whole")]).await;
    let (block, append) = (server.store().head("a").await.unwrap(), server.store().head("a").await.unwrap());
    assert_eq!((block.etag.as_str(), block.store_etag()), ("5d41402abc4b2a76b9719d911017c592", "0x1"));
    assert_eq!((append.etag.as_str(), append.write_tag), ("0x1", None));
    assert!(matches!(
        server.store().get("a", Some(ByteRange::Span(1, 2))).await,
        Err(ObjectError::Io { .. })
    ));
}

#[tokio::test]
async fn a_completion_has_azure_copy_the_parts_and_replaces_no_other_completion() {
    let part = blob(&format!("{}{UPLOAD}-00001", super::super::uploads::uploads_of("key")), "", "");
    let parts = listing(&[part], "");
    let until_commit = [error(404, "BlobNotFound"), ok("a"), parts.clone(), ok("")];
    let complete =
        async |server: &Script| server.store().complete_upload("key", UPLOAD, &[(1, "0x1".to_owned())]).await;

    let server = script(until_commit.clone().into_iter().chain([ok(""), ok(""), parts, ok("")])).await;
    assert!(complete(&server).await.unwrap().etag.ends_with("-1"));
    server.assert_sent(
        3,
        &["PUT /lake/key?comp=block&", "-00001?sp=r&", "source-range: bytes=0-3", "source-if-match: \"0x1\""],
    );
    server.assert_sent(4, &["comp=blocklist", "if-none-match: *", "<Latest>"]);
    server.assert_sent(3, &[START]);
    assert_eq!(
        server
            .requests()
            .iter()
            .filter(|request| request.starts_with("DELETE /lake/_braid_uploads/"))
            .count(),
        2
    );

    let other = ok("a").with("x-ms-meta-braidwriter", &format!("{UPLOAD}other"));
    let raced = script(until_commit.into_iter().chain([
        error(409, "BlobAlreadyExists"),
        other,
        ok(""),
        listing(&[], ""),
    ]))
    .await;
    assert_eq!(complete(&raced).await, Err(ObjectError::NoSuchUpload { key: "key".to_owned() }));
}

#[tokio::test]
async fn a_large_completion_copies_only_the_blocks_that_an_earlier_attempt_has_not() {
    let name = format!("{}{UPLOAD}-00001", super::super::uploads::uploads_of("key"));
    let part = listing(&[blob(&name, "", "").replace(">4<", &format!(">{}<", 3300_u64 << 20))], "");
    let start = [error(404, "BlobNotFound"), ok("a"), part];
    let complete =
        async |server: &Script| server.store().complete_upload("key", UPLOAD, &[(1, "0x1".to_owned())]).await;
    let first =
        script(start.clone().into_iter().chain([error(404, "BlobNotFound")]).chain(vec![ok(""); 34])).await;
    complete(&first).await.unwrap();
    let commit = &first.requests()[37];
    let ids = commit.split("<Latest>").skip(2).filter_map(|rest| rest.split('<').next());
    let blocks: String = ids.flat_map(|id| ["<Block><Name>", id, "</Name><Size>1</Size></Block>"]).collect();
    let done = ok(&format!("<BlockList><UncommittedBlocks>{blocks}</UncommittedBlocks></BlockList>"));
    let second = script(start.into_iter().chain([done, ok(""), ok("")])).await;
    complete(&second).await.unwrap();
    second.assert_sent(4, &["source-range: bytes=0-"]);
    second.assert_sent(5, &["PUT /lake/key?comp=blocklist"]);
}

#[tokio::test]
async fn a_copy_is_awaited_and_one_that_fails_is_an_error() {
    let source = ok("a").with("content-md5", "XUFAKrxLKna5cZ2REBfFkg==").with("x-ms-blob-type", "BlockBlob");
    for (status, is_done) in [("success", true), ("failed", false)] {
        let server = script([
            source.clone(),
            ok("").with("x-ms-copy-status", "pending"),
            ok("a").with("x-ms-copy-status", status),
        ])
        .await;
        let copied = server.store().copy("from", "to", Some("5d41402abc4b2a76b9719d911017c592")).await;
        assert_eq!((copied.is_ok(), server.requests().len()), (is_done, 3));
    }
}

#[tokio::test]
async fn erasing_deletes_versions_and_reports_what_is_soft_deleted_locked_or_hidden() {
    let (keys, none) = (["key".to_owned()], listing(&[], ""));
    let version = listing(&[blob("key", "<VersionId>v1</VersionId>", ""), blob("key2", "", "")], "");
    let soft = blob(
        "key",
        "<VersionId>v1</VersionId><Deleted>true</Deleted>",
        "<RemainingRetentionDays>6</RemainingRetentionDays>",
    );
    let server =
        script([none.clone(), version.clone(), ok(""), ok(""), none.clone(), listing(&[soft], "")]).await;
    let left = server.store().erase(&keys).await.unwrap().remove(0);
    assert!(
        left.is_certain && left.what.contains("version is soft-deleted, and Azure keeps it for 6 more days"),
        "{left:?}"
    );
    server.assert_sent(1, &["include=deleted%2Csnapshots%2Cuncommittedblobs%2Cversions"]);
    server.assert_sent(3, &["DELETE /lake/key?versionid=v1"]);

    let round = [ok(""), error(409, "BlobImmutableDueToPolicy"), none.clone(), version.clone()];
    let server = script([none.clone(), version].into_iter().chain(round.clone()).chain(round)).await;
    let left = server.store().erase(&keys).await.unwrap().remove(0);
    assert!(left.is_certain && left.what.contains("BlobImmutableDueToPolicy"), "{left:?}");

    let refused = error(400, "InvalidQueryParameterValue");
    let server = script([refused.clone(), none.clone(), refused, none]).await;
    assert!(!server.store().leftovers(&keys).await.unwrap()[0].is_certain);
}

fn token() -> Reply {
    ok(r#"{"access_token": "issued", "expires_in": 3600, "expires_on": "9999999999"}"#)
}

#[tokio::test]
async fn an_identity_gets_one_token_from_its_own_endpoint_and_one_key_for_its_urls() {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, "federated").unwrap();
    let key = "<UserDelegationKey><SignedOid>o</SignedOid><SignedTid>t</SignedTid><SignedStart>2026-09-21T13:58:20Z</SignedStart>\
               <SignedExpiry>2026-09-21T15:14:20Z</SignedExpiry><SignedService>b</SignedService>\
               <SignedVersion>2023-11-03</SignedVersion><Value>a2V5</Value></UserDelegationKey>";
    for is_managed in [true, false] {
        let (issuer, server) = (script([token()]).await, script([ok("body"), ok(key), ok(key)]).await);
        let (url, client) = (issuer.served.url.clone(), "client".to_owned());
        let token_file = file.path().to_str().unwrap().to_owned();
        let store = server.store_with(match is_managed {
            true => {
                AzureCredentials::ManagedIdentity { endpoint: format!("{url}/token"), client: Some(client) }
            }
            false => AzureCredentials::WorkloadIdentity {
                authority: format!("{url}/"),
                tenant: "tenant".into(),
                client,
                token_file,
            },
        });
        store.get("key", None).await.unwrap();
        for _ in 0..2 {
            let signed = store
                .presign_get("key", Duration::from_secs(60), PresignGetOptions::default())
                .await
                .unwrap();
            assert!(signed.url.contains("skoid=o") && signed.expires_at == 1_790_000_060, "{signed:?}");
            assert!(signed.url.contains(START), "{signed:?}");
        }
        assert_eq!((issuer.requests().len(), server.requests().len()), (1, 2));
        let asked = if is_managed {
            ["GET /token?", "metadata: true"]
        } else {
            ["POST /tenant/oauth2/", "assertion=federated"]
        };
        issuer.assert_sent(0, &[asked[0], asked[1], "client_id=client"]);
        server.assert_sent(
            1,
            &["comp=userdelegationkey", "authorization: Bearer issued", "<Expiry>2026-09-21T15:14:20Z<"],
        );
        let long = store
            .presign_get("key", Duration::from_secs(86_400), PresignGetOptions::default())
            .await
            .unwrap();
        assert_eq!(long.expires_at, 1_790_003_660, "a URL ends with its key");
    }
}

#[tokio::test]
async fn an_identity_that_gets_no_token_is_named() {
    let (issuer, server) = (script([]).await, script([]).await);
    let store = server
        .store_with(AzureCredentials::ManagedIdentity { endpoint: issuer.served.url.clone(), client: None });
    let error = store.reach().await.unwrap_err().to_string();
    assert!(error.contains("the identity gets no token") && error.contains("BeyondTheScript"), "{error}");
    assert_eq!(server.requests(), [""; 0]);
}

#[tokio::test]
async fn the_sas_of_a_server_is_in_no_url_error_or_log() {
    let server = script([ok("body")]).await;
    let store = server.store_with(AzureCredentials::Sas("?sp=rw&sig=hid%2Bden".to_owned()));
    store.get("key", None).await.unwrap();
    server.assert_sent(0, &["GET /lake/key?sp=rw&sig=hid%2Bden"]);
    let ttl = Duration::from_secs(60);
    let get = store.presign_get("key", ttl, PresignGetOptions::default()).await.unwrap_err();
    assert!(get.to_string().contains("only a SAS") && !store.abilities().signs_urls, "{get}");
    assert_eq!(store.presign_put("key", ttl, PresignPutOptions::default()).await, Err(get));

    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    tokio::spawn(async move { while listener.accept().await.is_ok() {} });
    let store = containers(&url, AzureCredentials::Sas("sig=hidden".to_owned()), clock())
        .bucket(&format!("{HOST}/lake"));
    let shown = format!("{:?} {store:?}", store.reach().await.unwrap_err());
    assert!(shown.contains("broke the connection") && !shown.contains("hidden"), "{shown}");
}

#[tokio::test]
async fn credentials_reach_no_account_that_they_are_not_for() {
    let server = script([]).await;
    let stores = crate::StoreSet::new(None, Some(Arc::new(containers(&server.served.url, key(), clock()))));
    let open = |uri: &str| {
        crate::Stores::open(&stores, &uri.parse().unwrap()).map(drop).map_err(|error| error.to_string())
    };
    assert_eq!(open("az://other@braid"), Ok(()));
    assert!(open("az://lake@other").unwrap_err().contains("for one account"));
    assert!(open("s3://lake").unwrap_err().contains("an installation uses one cloud"));
}
