//! The S3 client, over the local endpoint and with responses that only S3 sends.

mod conformance;
mod credentials;
mod delete;
mod directory;
mod erase;
mod other_stores;
mod put;
mod read;
mod retries;

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::body::to_bytes;
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::IntoResponse;
use axum::routing::any;
use braid_types::SeededRandom;
use bytes::Bytes;
use http::{Method, StatusCode, Uri};
use parking_lot::Mutex;

use crate::presign::Presigner;
use crate::testing::{
    BUCKET, Served, clock, clock_off_by, credentials, http, serve, serve_behind, serve_router,
};
use crate::{
    Buckets, ObjectError, ObjectStore, PartPlace, Prefixed, PresignGetOptions, PresignPutOptions, PutOptions,
    S3Buckets, S3Config, S3Encryption, Source,
};

/// A bucket of three pages, of which only the last holds an object.
#[tokio::test]
async fn a_page_without_objects_is_not_the_last() {
    let page = |token: &str, more: &str| {
        format!(
            "<ListBucketResult><EncodingType>url</EncodingType><IsTruncated>{}</IsTruncated>{token}{more}\
             </ListBucketResult>",
            !token.is_empty()
        )
    };
    let next = |token: &str| format!("<NextContinuationToken>{token}</NextContinuationToken>");
    let answer = any(async move |uri: Uri| match uri.query().unwrap() {
        query if query.contains("continuation-token=b") => {
            page("", "<Contents><Key>a%2Bb</Key><Size>1</Size></Contents>")
        }
        query if query.contains("continuation-token=a") => page(&next("b"), ""),
        query if query.contains("prefix=lost") => {
            "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>".into()
        }
        _ => page(&next("a"), ""),
    });
    let served = serve_router(Router::new().fallback_service(answer)).await;
    let store = served.over_s3(clock());
    let found = store.list("", None, 10).await.unwrap();
    assert_eq!((found.items[0].key.as_str(), found.items.len(), &found.next), ("a+b", 1, &None));
    assert!(store.list("lost", None, 10).await.is_err(), "what comes after is not known");
    assert_eq!(store.list_all("").await.unwrap(), found.items);
    assert!(store.list_all("lost").await.is_err());
}

#[tokio::test]
async fn a_whole_listing_follows_tokens_and_not_the_order_of_keys() {
    let answer = any(async |uri: Uri| {
        let (key, more) = match uri.query().unwrap().contains("continuation-token=next") {
            false => {
                ("a/1", "<IsTruncated>true</IsTruncated><NextContinuationToken>next</NextContinuationToken>")
            }
            true => ("a.csv", ""),
        };
        assert!(!uri.query().unwrap().contains("start-after"));
        format!("<ListBucketResult>{more}<Contents><Key>{key}</Key></Contents></ListBucketResult>")
    });
    let served = serve_router(Router::new().fallback_service(answer)).await;
    let found = served.over_s3(clock()).list_all("a").await.unwrap();
    assert!(found.iter().map(|object| &object.key).eq(["a.csv", "a/1"]));
}

#[tokio::test]
async fn a_store_without_conditional_writes_is_found_out() {
    let refuse = async |request: Request, next: Next| match request.headers().contains_key("if-none-match") {
        true => StatusCode::NOT_IMPLEMENTED.into_response(),
        false => next.run(request).await,
    };
    let served = serve_behind(clock(), |router| router.layer(from_fn(refuse))).await;
    assert!(served.over_s3(clock()).probe("a/").await.unwrap().ignores_conditions);
}

#[tokio::test]
async fn a_store_that_keeps_conditions_is_left_clean() {
    let server = serve(clock()).await;
    let store = Prefixed::new(server.over_s3(clock()), "lake/");
    assert_eq!(store.probe("tried-").await.unwrap(), crate::Behaviour::default());
    assert_eq!(server.over_s3(clock()).list("", None, 10).await.unwrap().items, []);
}

#[tokio::test]
async fn a_listing_that_stays_in_one_place_is_an_error() {
    let page = "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>same</NextContinuationToken>\
                <Contents><Key>b</Key></Contents></ListBucketResult>";
    let served = serve_router(Router::new().fallback_service(any(async move || page))).await;
    let store = served.over_s3(clock());
    assert_eq!(store.list("", Some("a"), 1).await.unwrap().next.as_deref(), Some("b"));
    assert!(matches!(store.list("", Some("b"), 1).await, Err(ObjectError::Io { .. })));
    assert!(matches!(store.list("", Some("c"), 1).await, Err(ObjectError::Damaged { .. })));
    assert!(store.list_all("").await.is_err());
}

#[tokio::test]
async fn a_copy_asks_for_none_of_its_sources_tags_and_metadata() {
    let check = async |request: Request, next: Next| {
        if request.headers().contains_key("x-amz-copy-source") {
            assert_eq!(request.headers()["x-amz-tagging-directive"], "REPLACE");
        }
        next.run(request).await
    };
    let served = serve_behind(clock(), |router| router.layer(from_fn(check))).await;
    let store = served.over_s3(clock());
    let options = PutOptions { content_type: Some("text/html".to_owned()), ..PutOptions::default() };
    store.put("from", "body".into(), options).await.unwrap();
    store.copy("from", "to", None).await.unwrap();
    assert_ne!(store.head("to").await.unwrap().content_type.as_deref(), Some("text/html"));
}

#[tokio::test]
async fn the_url_of_a_key_with_dot_segments_survives_an_http_client() {
    let server = serve(clock()).await;
    let store = server.over_s3(clock_off_by(0));
    for key in ["in/./a", "in/../a", "in/.", "../a"] {
        store.put(key, key.into(), PutOptions::default()).await.unwrap();
        let signed =
            store.presign_get(key, Duration::from_secs(60), PresignGetOptions::default()).await.unwrap();
        assert_eq!(http().get(&signed.url).send().await.unwrap().text().await.unwrap(), key);
    }
}

#[tokio::test]
async fn a_missing_bucket_is_not_reached_and_an_empty_one_is() {
    let server = serve(clock()).await;
    server.over_s3(clock()).reach().await.unwrap();
    for (status, says) in
        [(StatusCode::NOT_FOUND, "no such bucket"), (StatusCode::FORBIDDEN, "s3:ListBucket")]
    {
        let served = serve_router(Router::new().fallback_service(any(async move || status))).await;
        let error = Prefixed::new(served.over_s3(clock()), "lake/").reach().await.unwrap_err();
        assert!(error.to_string().contains(says), "{error}");
    }
}

/// Serves a bucket in Ireland as AWS does: a request signed for another region is rejected with the right
/// region.
async fn in_ireland() -> Served {
    let refuse = async |request: Request, next: Next| {
        let signed = request.headers().get("authorization").map(|value| value.to_str().unwrap().to_owned());
        let signed = signed.unwrap_or_else(|| request.uri().to_string().replace("%2F", "/"));
        if signed.contains("/eu-west-1/s3/") {
            return next.run(request).await;
        }
        (StatusCode::BAD_REQUEST, [("x-amz-bucket-region", "eu-west-1")]).into_response()
    };
    serve_behind(clock_off_by(0), |router| router.layer(from_fn(refuse))).await
}

#[tokio::test]
async fn a_bucket_is_used_in_its_own_region() {
    let server = in_ireland().await;
    let random = Arc::new(SeededRandom::new(1));
    let store = S3Buckets::in_regions(&server.config(), clock_off_by(0), random, true).bucket(BUCKET);
    store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    let signed =
        store.presign_get("key", Duration::from_secs(9), PresignGetOptions::default()).await.unwrap();
    assert_eq!(http().get(&signed.url).send().await.unwrap().text().await.unwrap(), "body");
}

#[tokio::test]
async fn an_endpoint_that_wants_another_region_names_it() {
    let error = in_ireland().await.over_s3(clock()).get("key", None).await.unwrap_err();
    assert!(error.to_string().contains("the bucket is in region eu-west-1"), "{error}");
}

#[tokio::test]
async fn what_is_too_large_for_one_copy_is_copied_in_parts() {
    let refuse = async |request: Request, next: Next| {
        let headers = request.headers();
        if headers.contains_key("x-amz-copy-source") && !headers.contains_key("x-amz-copy-source-range") {
            let message =
                "The specified copy source is larger than the maximum allowable size for a copy source";
            let error = format!("<Error><Code>InvalidRequest</Code><Message>{message}: 5</Message></Error>");
            return (StatusCode::BAD_REQUEST, error).into_response();
        }
        next.run(request).await
    };
    let server = serve_behind(clock(), |router| router.layer(from_fn(refuse))).await;
    let store = server.over_s3(clock());
    store.put("from", "a large one".into(), PutOptions::default()).await.unwrap();
    let copied = store.copy("from", "to", None).await.unwrap();
    assert_eq!(store.get("to", None).await.unwrap(), "a large one");
    assert!(copied.etag.ends_with("-1"), "{copied:?}");
    let missing = store.copy("none", "to", None).await.unwrap_err();
    assert_eq!(missing, ObjectError::NotFound { key: "none".to_owned() });
}

/// Recorded requests, in order: their headers and URLs as text.
type Said = Arc<Mutex<Vec<String>>>;

fn line(request: &Request) -> String {
    format!("{} {} {:?}", request.method(), request.uri(), request.headers())
}

/// Serves the local endpoint behind a layer that records requests.
async fn listened() -> (Served, Said) {
    let said = Said::default();
    let writes_down = Arc::clone(&said);
    let listen = move |request: Request, next: Next| {
        writes_down.lock().push(line(&request));
        next.run(request)
    };
    (serve_behind(clock_off_by(0), |router| router.layer(from_fn(listen))).await, said)
}

/// Serves a store that accepts everything, including the encryption that the local endpoint rejects.
async fn agreeing() -> (Served, Said) {
    let said = Said::default();
    let writes_down = Arc::clone(&said);
    let agree = any(async move |request: Request| {
        writes_down.lock().push(line(&request));
        let answer = match (request.method().as_str(), request.uri().query().unwrap_or_default()) {
            ("POST", query) if query.starts_with("uploads") => {
                "<InitiateMultipartUploadResult><UploadId>u</UploadId></InitiateMultipartUploadResult>"
            }
            ("POST", _) => "<CompleteMultipartUploadResult><ETag>e</ETag></CompleteMultipartUploadResult>",
            _ => "<CopyObjectResult><ETag>e</ETag></CopyObjectResult>",
        };
        to_bytes(request.into_body(), usize::MAX).await.unwrap();
        ([("etag", "\"e\"")], answer)
    });
    (serve_router(Router::new().fallback_service(agree)).await, said)
}

/// Writes objects with every write method.
async fn write_all(store: &dyn ObjectStore) {
    let source = |length| Source::new(futures::stream::iter([Ok(Bytes::from(vec![1; 9 << 20]))]), length);
    store.put("put", "body".into(), PutOptions::default()).await.unwrap();
    store.put("created", "body".into(), PutOptions::if_absent()).await.unwrap();
    store.write("streamed", source(Some(9 << 20)), PutOptions::default()).await.unwrap();
    store.write("gathered", source(None), PutOptions::default()).await.unwrap();
    store.copy("put", "copied", None).await.unwrap();
    let upload = store.start_upload("parts", None).await.unwrap();
    let part = PartPlace { key: "parts", upload: &upload, number: 1 };
    let etag = store.put_part(part, source(Some(9 << 20))).await.unwrap().etag;
    store.complete_upload("parts", &upload, &[(1, etag)]).await.unwrap();
}

fn bucket(config: &S3Config) -> Arc<dyn ObjectStore> {
    S3Buckets::new(config, clock_off_by(0), Arc::new(SeededRandom::new(1))).bucket(BUCKET)
}

#[tokio::test]
async fn whatever_makes_an_object_says_how_it_is_encrypted() {
    let (served, said) = agreeing().await;
    let encryption = Some(S3Encryption::Kms { key: Some("key-7".to_owned()) });
    let store = bucket(&S3Config { encryption, ..served.config_for(credentials()) });
    write_all(&*store).await;
    for request in said.lock().iter() {
        let makes = !request.contains("uploadId") && !request.starts_with("HEAD");
        let says = request.contains("\"aws:kms\"") && request.contains("key-7");
        assert_eq!(says, makes, "{request}");
    }
    let options = PresignPutOptions { if_absent: true, ..PresignPutOptions::default() };
    let signed = store.presign_put("key", Duration::from_secs(9), options).await.unwrap();
    assert!(signed.headers.contains(&("x-amz-server-side-encryption".to_owned(), "aws:kms".to_owned())));
    let bare = store.presign_put("key", Duration::from_secs(9), PresignPutOptions::default()).await.unwrap();
    assert_eq!(bare.headers.len(), 2, "no URL writes under the bucket's default key: {bare:?}");
}

#[tokio::test]
async fn a_url_asks_for_no_checksum_of_what_nobody_has_seen() {
    let config = S3Config { checksums: Some(true), ..S3Config::aws("eu-west-1", credentials()) };
    let presigner = Presigner::new(&config, clock());
    let ttl = Duration::from_secs(9);
    let part = PartPlace { key: "key", upload: "u", number: 1 };
    for signed in [
        presigner.put("lake", "key", ttl, PresignPutOptions::default()).await.unwrap(),
        presigner.part("lake", part, ttl, Some(5)).await.unwrap(),
    ] {
        assert!(signed.headers.is_empty() && !signed.url.contains("checksum"), "{signed:?}");
    }
}

#[tokio::test]
async fn who_pays_says_so_in_requests_and_in_urls() {
    let (server, said) = listened().await;
    let store = bucket(&S3Config { requester_pays: true, ..server.config() });
    store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    assert!(said.lock().iter().all(|request| request.contains("\"x-amz-request-payer\": \"requester\"")));
    let signed =
        store.presign_get("key", Duration::from_secs(9), PresignGetOptions::default()).await.unwrap();
    assert!(signed.url.contains("x-amz-request-payer=requester") && signed.headers.is_empty());
    assert_eq!(http().get(&signed.url).send().await.unwrap().text().await.unwrap(), "body");
}

#[tokio::test]
async fn buckets_are_in_the_path_or_in_the_host_name() {
    let credentials = credentials();
    let config = |endpoint: Option<&str>, path_style| S3Config {
        endpoint_url: endpoint.map(str::to_owned),
        path_style,
        ..S3Config::aws("eu-west-1", credentials.clone())
    };
    let own = Some("http://store.example:9000");
    for (config, url) in [
        (config(None, Some(true)), "https://s3.eu-west-1.amazonaws.com/lake/key?"),
        (config(own, None), "http://store.example:9000/lake/key?"),
        (config(own, Some(false)), "http://lake.store.example:9000/key?"),
    ] {
        let presigner = Presigner::new(&config, clock());
        let signed = presigner.get("lake", "key", Duration::from_secs(9), PresignGetOptions::default()).await;
        assert!(signed.as_ref().unwrap().url.starts_with(url), "{signed:?}");
    }
}

#[tokio::test]
async fn names_are_decoded_only_if_the_store_says_that_it_encoded_them() {
    for (encoding, key) in [("<EncodingType>url</EncodingType>", "a b"), ("", "a+b")] {
        let page = format!(
            "<ListBucketResult>{encoding}<IsTruncated>false</IsTruncated><Contents><Key>a+b</Key></Contents></ListBucketResult>"
        );
        let served = serve_router(Router::new().fallback_service(any(async move || page))).await;
        assert_eq!(served.over_s3(clock()).list("", None, 10).await.unwrap().items[0].key, key);
    }
}

#[tokio::test]
async fn an_upload_is_given_up_until_no_part_is_left() {
    let aborts = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&aborts);
    let answer = any(async move |method: Method| {
        let mut aborts = counted.lock();
        if method == Method::DELETE {
            *aborts += 1;
            return (StatusCode::NO_CONTENT, "");
        }
        match *aborts {
            1 => {
                (StatusCode::OK, "<ListPartsResult><Part><PartNumber>1</PartNumber></Part></ListPartsResult>")
            }
            _ => (StatusCode::NOT_FOUND, "<Error><Code>NoSuchUpload</Code></Error>"),
        }
    });
    let served = serve_router(Router::new().fallback_service(answer)).await;
    served.over_s3(clock()).abort_upload("key", "u").await.unwrap();
    assert_eq!(*aborts.lock(), 2);
}

mod long {
    use super::*;

    #[tokio::test]
    async fn content_travels_with_a_checksum_where_that_is_wanted() {
        for (checksums, expected) in [(Some(true), true), (None, false)] {
            let (server, said) = listened().await;
            let store = bucket(&S3Config { checksums, ..server.config() });
            write_all(&*store).await;
            let chunks = (0..17).map(|_| Ok(Bytes::from(vec![1; 1 << 20])));
            store
                .write("large", Source::new(futures::stream::iter(chunks), None), PutOptions::default())
                .await
                .unwrap();
            for request in said.lock().iter() {
                let newer = request.contains("x-amz-checksum-") || request.contains("x-amz-trailer");
                let is_part = request.contains("x-id=UploadPart");
                let is_own_part = is_part && request.contains("/large?");
                let has_crc = request.contains("x-id=PutObject") || is_part && !is_own_part;
                assert_eq!(newer, expected && has_crc, "{request}");
                assert_eq!(request.contains("content-md5"), expected && is_own_part, "{request}");
            }
        }
    }
}
