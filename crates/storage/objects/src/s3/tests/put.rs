//! Writes from memory and HEAD requests, which bypass the SDK.

use aws_credential_types::provider::{ProvideCredentials, future};
use aws_smithy_types::DateTime;
use aws_smithy_types::date_time::Format;
use axum::body::Body;
use axum::response::Response;
use axum::serve::ListenerExt;
use braid_types::{Clock, SystemClock, Time};
use http::HeaderMap;
use tokio::net::TcpListener;

use super::*;
use crate::S3Timeouts;

/// Serves these responses in turn, and then none. Also returns the number of requests so far.
async fn scripted(
    responses: &'static [(u16, &'static str)],
) -> (Served, Arc<dyn ObjectStore>, Arc<Mutex<usize>>) {
    let asked = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&asked);
    let respond = move || {
        let mut count = counted.lock();
        let next = responses.get(*count);
        *count += 1;
        async move {
            let Some((status, body)) = next else { return std::future::pending().await };
            Response::builder().status(*status).header("etag", "\"tag\"").body(Body::from(*body)).unwrap()
        }
    };
    let served = serve_router(Router::new().fallback_service(any(respond))).await;
    let timeouts = S3Timeouts { attempts: 3, first_pause: Duration::from_millis(1), ..S3Timeouts::default() };
    let store = bucket(&S3Config { timeouts, ..served.config_for(credentials()) });
    (served, store, asked)
}

#[tokio::test]
async fn a_put_is_retried_while_the_store_is_busy() {
    let (_served, store, asked) =
        scripted(&[(503, ""), (500, "<Error><Code>InternalError"), (200, "")]).await;
    let put = store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    assert_eq!((put.etag.as_str(), *asked.lock()), ("tag", 3));
}

#[tokio::test]
async fn a_head_is_retried_a_limited_number_of_times() {
    let (_served, store, asked) =
        scripted(&[(503, ""), (200, "body"), (404, ""), (503, ""), (500, ""), (503, "")]).await;
    let meta = store.head("key").await.unwrap();
    assert_eq!((meta.size, meta.etag.as_str(), *asked.lock()), (4, "tag", 2));
    assert_eq!(store.head("key").await, Err(ObjectError::NotFound { key: "key".into() }));
    assert!(matches!(store.head("key").await, Err(ObjectError::Unavailable { .. })));
    assert_eq!(*asked.lock(), 6);
}

#[tokio::test]
async fn a_refusal_is_final_and_has_the_stores_reason() {
    const DENIED: &str = "<?xml version=\"1.0\"?>\n<Error><Key>k</Key><Code>AccessDenied</Code><Message>a &amp; b</Message></Error>";
    let (_served, store, asked) = scripted(&[(403, DENIED)]).await;
    let error = store.put("key", "body".into(), PutOptions::default()).await.unwrap_err();
    assert_eq!(error, ObjectError::Denied { key: "key".into(), reason: "AccessDenied: a & b".into() });
    assert_eq!(*asked.lock(), 1);
}

#[tokio::test]
async fn a_refusal_after_an_unknown_outcome_leaves_it_unknown() {
    let (_served, store, _) = scripted(&[(500, ""), (403, "")]).await;
    assert!(store.put("key", "body".into(), PutOptions::default()).await.unwrap_err().may_have_happened());
}

#[tokio::test]
async fn a_store_that_does_not_respond_times_out() {
    let (served, ..) = scripted(&[]).await;
    let (short, long) = (Duration::from_millis(20), Duration::from_secs(3600));
    for (attempt, request) in [(short, long), (long, short)] {
        let timeouts = S3Timeouts { attempt, request, attempts: 2, ..S3Timeouts::default() };
        let store = bucket(&S3Config { timeouts, ..served.config_for(credentials()) });
        let put = store.put("key", "body".into(), PutOptions::default()).await;
        assert_eq!(put, Err(ObjectError::Timeout { key: "key".into() }));
        assert_eq!(store.head("key").await, Err(ObjectError::Timeout { key: "key".into() }));
        assert_eq!(store.get("key", None).await, Err(ObjectError::Timeout { key: "key".into() }));
        assert_eq!(store.list("key", None, 1).await, Err(ObjectError::Timeout { key: "key".into() }));
    }
}

#[tokio::test]
async fn the_signature_covers_the_body() {
    let alter = async |request: Request, next: Next| next.run(request.map(|_| Body::from("else"))).await;
    let server = serve_behind(clock(), |router| router.layer(from_fn(alter))).await;
    let store = server.over_s3(clock());
    assert!(store.put("key", "body".into(), PutOptions::default()).await.is_err());
    store.put("key", "else".into(), PutOptions::default()).await.unwrap();
}

#[tokio::test]
async fn a_tree_file_goes_by_its_crc_once_the_store_has_computed_one() {
    let hashes = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&hashes);
    let alter = move |request: Request, next: Next| {
        seen.lock().push(request.headers()["x-amz-content-sha256"] == "UNSIGNED-PAYLOAD");
        next.run(request.map(|_| Body::from("else")))
    };
    let server = serve_behind(clock(), |router| router.layer(from_fn(alter))).await;
    let store = server.over_s3(clock());
    let tree_file = || PutOptions { is_tree_file: true, ..PutOptions::if_absent() };
    store.put("first", "else".into(), tree_file()).await.unwrap();
    let damaged = store.put("second", "body".into(), tree_file()).await.unwrap_err();
    assert!(damaged.to_string().contains("BadDigest"), "{damaged}");
    store.put("second", "else".into(), tree_file()).await.unwrap();
    store.put("other", "else".into(), PutOptions::default()).await.unwrap();
    assert_eq!(*hashes.lock(), [false, true, true, false]);
}

#[tokio::test]
async fn a_content_type_cannot_add_a_header() {
    let (_served, store, asked) = scripted(&[(200, "")]).await;
    let options =
        PutOptions { content_type: Some("a\r\nx-amz-acl: public-read".to_owned()), ..PutOptions::default() };
    let error = store.put("key", Bytes::new(), options).await.unwrap_err();
    assert!(error.to_string().contains("control characters") && *asked.lock() == 0, "{error}");
}

#[tokio::test]
async fn a_put_goes_to_the_endpoint_and_not_to_the_public_address() {
    let (served, _, asked) = scripted(&[(200, "")]).await;
    let (public, _, asked_in_public) = scripted(&[(200, "")]).await;
    let public_url = public.config_for(credentials()).endpoint_url;
    let store = bucket(&S3Config { public_url, ..served.config_for(credentials()) });
    store.put("key", Bytes::new(), PutOptions::default()).await.unwrap();
    assert_eq!((*asked.lock(), *asked_in_public.lock()), (1, 0));
}

#[tokio::test]
async fn the_stores_clock_is_learnt_from_a_refusal() {
    let (there, asked) = (SystemClock.now().seconds + 400 * 86_400, Arc::new(Mutex::new(0)));
    let counted = Arc::clone(&asked);
    let respond = move |headers: HeaderMap| {
        *counted.lock() += 1;
        let last_year = &Time::from_seconds(there - 380 * 86_400).to_string().replace(['-', ':'], "");
        let is_timely = headers["x-amz-date"].to_str().unwrap() > last_year.as_str();
        let date = DateTime::from_secs(there).fmt(Format::HttpDate).unwrap();
        async move {
            (
                if is_timely { StatusCode::OK } else { StatusCode::FORBIDDEN },
                [("date", date), ("etag", "e".to_owned())],
            )
        }
    };
    let served = serve_router(Router::new().fallback_service(any(respond))).await;
    let store = served.over_s3(clock());
    for requests in [2, 3] {
        store.put("key", Bytes::new(), PutOptions::if_absent()).await.unwrap();
        assert_eq!(*asked.lock(), requests);
    }
}

#[tokio::test]
async fn a_connection_is_reused_unless_its_server_failed() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let endpoint_url = Some(format!("http://{}", listener.local_addr().unwrap()));
    let connections = Arc::new(Mutex::new(0));
    let (counted, seen) = (Arc::clone(&connections), Arc::clone(&connections));
    let listener = listener.tap_io(move |_| *counted.lock() += 1);
    let respond = move || {
        let status = if *seen.lock() == 1 { StatusCode::BAD_GATEWAY } else { StatusCode::OK };
        std::future::ready((status, [("etag", "e")]))
    };
    let server =
        tokio::spawn(axum::serve(listener, Router::new().fallback_service(any(respond))).into_future());
    let store = bucket(&S3Config { endpoint_url, ..S3Config::aws("us-east-1", credentials()) });
    for _ in 0..20 {
        store.put("key", Bytes::new(), PutOptions::default()).await.unwrap();
    }
    assert!(*connections.lock() < 10, "{connections:?}");
    server.abort();
}

#[tokio::test]
async fn a_put_without_credentials_has_not_happened() {
    #[derive(Debug)]
    struct Silent;
    impl ProvideCredentials for Silent {
        fn provide_credentials<'a>(&'a self) -> future::ProvideCredentials<'a>
        where
            Self: 'a,
        {
            future::ProvideCredentials::new(std::future::pending())
        }
    }
    let (served, ..) = scripted(&[]).await;
    let timeouts = S3Timeouts { attempt: Duration::from_millis(10), attempts: 1, ..S3Timeouts::default() };
    let store = bucket(&S3Config { timeouts, ..served.config_for(Silent) });
    let error = store.put("key", Bytes::new(), PutOptions::default()).await.unwrap_err();
    assert!(!error.may_have_happened() && error.to_string().contains("no credentials"), "{error}");
}
