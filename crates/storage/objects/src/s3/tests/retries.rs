//! Retries after lost responses.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use axum::Router;
use axum::extract::Request;
use axum::middleware::{Next, from_fn};
use axum::response::Response;
use bytes::Bytes;
use http::{Method, StatusCode};

use crate::testing::{clock, serve_behind};
use crate::{ObjectError, PutOptions, Source};

/// The way in which a response is lost.
#[derive(Debug, Clone, Copy)]
enum Lost {
    /// The request is executed, and its response is replaced by an error.
    Reply,
    /// The request is executed, and its response starts normally but ends in an error.
    End,
    /// The request is not executed.
    Request,
}

fn status(status: StatusCode) -> Response {
    let mut response = Response::default();
    *response.status_mut() = status;
    response
}

/// Drops the responses to the first `count` PUTs.
fn losing(count: usize, lost: Lost) -> impl FnOnce(Router) -> Router {
    losing_some(count, lost, |request| request.method() == Method::PUT)
}

/// Drops the responses to the first `count` requests that make S3 process content that it already holds.
fn losing_work(count: usize, lost: Lost) -> impl FnOnce(Router) -> Router {
    losing_some(count, lost, |request| {
        let completes = request.uri().query().is_some_and(|query| query.contains("uploadId"));
        (request.method() == Method::POST && completes) || request.headers().contains_key("x-amz-copy-source")
    })
}

fn losing_some(
    count: usize,
    lost: Lost,
    which: impl Fn(&Request) -> bool + Clone + Send + Sync + 'static,
) -> impl FnOnce(Router) -> Router {
    let left = Arc::new(AtomicUsize::new(count));
    let lose = move |request: Request, next: Next| {
        let less = |left: usize| left.checked_sub(1);
        let loses = which(&request) && left.try_update(Ordering::Relaxed, Ordering::Relaxed, less).is_ok();
        async move {
            match (loses, lost) {
                (false, _) => next.run(request).await,
                (true, Lost::Request) => status(StatusCode::INTERNAL_SERVER_ERROR),
                (true, Lost::Reply) => {
                    next.run(request).await;
                    status(StatusCode::INTERNAL_SERVER_ERROR)
                }
                (true, Lost::End) => {
                    next.run(request).await;
                    Response::new(
                        "<Error><Code>InternalError</Code><Message>Try again.</Message></Error>".into(),
                    )
                }
            }
        }
    };
    move |router| router.layer(from_fn(lose))
}

#[tokio::test]
async fn a_creator_recognises_its_own_success() {
    for lost in [Lost::Reply, Lost::Request] {
        let server = serve_behind(clock(), losing(1, lost)).await;
        let store = server.over_s3(clock());
        let put = store.put("key", "body".into(), PutOptions::if_absent()).await.unwrap();
        assert_eq!(store.head("key").await.unwrap().etag, put.etag, "{lost:?}");
        let again = store.put("key", "body".into(), PutOptions::if_absent()).await.unwrap_err();
        assert!(matches!(again, ObjectError::AlreadyExists { .. }), "the same content of another writer");
    }
}

#[tokio::test]
async fn when_all_answers_are_lost_the_outcome_is_unknown() {
    let server = serve_behind(clock(), losing(usize::MAX, Lost::Request)).await;
    let store = server.over_s3(clock());
    for options in [PutOptions::default(), PutOptions::if_absent()] {
        let error = store.put("key", "body".into(), options).await.unwrap_err();
        assert!(error.may_have_happened() && error.is_retryable(), "{error}");
    }
}

#[tokio::test]
async fn a_plain_write_is_tried_again() {
    let server = serve_behind(clock(), losing(2, Lost::Reply)).await;
    let store = server.over_s3(clock());
    store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    assert_eq!(store.get("key", None).await.unwrap(), "body");
}

/// Returns a source of unknown length that is larger than one part.
fn large() -> Source {
    let chunk = Bytes::from(vec![7; 1 << 20]);
    Source::new(futures::stream::iter((0..17).map(move |_| Ok(chunk.clone()))), None)
}

#[tokio::test]
async fn copies_and_completions_are_tried_again() {
    for lost in [Lost::Reply, Lost::End, Lost::Request] {
        let server = serve_behind(clock(), losing_work(1, lost)).await;
        let store = server.over_s3(clock());
        let put = store.write("large", large(), PutOptions::default()).await.unwrap();
        assert_eq!(put.etag, store.head("large").await.unwrap().etag, "{lost:?}");

        let server = serve_behind(clock(), losing_work(1, lost)).await;
        let store = server.over_s3(clock());
        store.put("key", "body".into(), PutOptions::default()).await.unwrap();
        store.copy("key", "copy", None).await.unwrap();
        assert_eq!(store.get("copy", None).await.unwrap(), "body", "{lost:?}");
    }
}

#[tokio::test]
async fn an_error_at_the_end_of_an_answer_may_pass() {
    let server = serve_behind(clock(), losing_work(usize::MAX, Lost::End)).await;
    let store = server.over_s3(clock());
    store.put("key", "body".into(), PutOptions::default()).await.unwrap();
    let upload = store.start_upload("parts", None).await.unwrap();
    for error in [
        store.copy("key", "copy", None).await.unwrap_err(),
        store.complete_upload("parts", &upload, &[(1, "e".to_owned())]).await.unwrap_err(),
    ] {
        assert!(error.is_retryable() && error.may_have_happened(), "{error}");
    }
}
