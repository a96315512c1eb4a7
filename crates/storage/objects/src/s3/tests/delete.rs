//! Deletion in batches, and stores that fail or refuse parts of it.

use super::*;
use braid_types::Deletions;

type Requests = Arc<Mutex<Vec<String>>>;

fn keys(names: &[&str]) -> Vec<String> {
    names.iter().map(|name| (*name).to_owned()).collect()
}

/// Answers batches with these responses in turn. It deletes single keys, except `locked` and `busy`.
async fn serving(responses: &'static [(u16, &'static str)]) -> (Served, Requests) {
    let requests = Requests::default();
    let seen = Arc::clone(&requests);
    let respond = move |method: Method, uri: Uri, _: Bytes| {
        let mut seen = seen.lock();
        let key = uri.path().rsplit('/').next().unwrap();
        let (status, body) = match key {
            "" => responses[seen.len().min(responses.len() - 1)],
            "locked" => (403, "<Error><Code>AccessDenied</Code></Error>"),
            "busy" => (503, "<Error><Code>SlowDown</Code></Error>"),
            _ => (204, ""),
        };
        seen.push(format!("{method} {key}").trim().to_owned());
        seen.sort();
        std::future::ready((StatusCode::from_u16(status).unwrap(), body))
    };
    (serve_router(Router::new().fallback_service(any(respond))).await, requests)
}

#[tokio::test]
async fn a_thousand_keys_take_one_request() {
    let requests = Requests::default();
    let seen = Arc::clone(&requests);
    let count = from_fn(move |request: Request, next: Next| {
        seen.lock().push(request.method().to_string());
        next.run(request)
    });
    let served = serve_behind(clock(), |router| router.layer(count)).await;
    let keys: Vec<_> = (0..2002).map(|number| format!("data/<{number}> & ü")).collect();
    assert_eq!(served.over_s3(clock()).delete_many(&keys).await, Ok(Deletions::default()));
    assert_eq!(*requests.lock(), ["POST"; 3]);
}

#[tokio::test]
async fn a_key_that_failed_or_is_not_mentioned_is_tried_alone_and_a_refusal_is_named() {
    const PARTLY: &str = "<DeleteResult><Deleted><Key>gone</Key><DeleteMarker>true</DeleteMarker></Deleted>\
        <Error><Key>locked</Key><Code>AccessDenied</Code></Error>\
        <Error><Key>unlucky</Key><Code>InternalError</Code></Error></DeleteResult>";
    let (served, requests) = serving(&[(200, PARTLY)]).await;
    let refused = served.over_s3(clock()).delete_many(&keys(&["gone", "locked", "omitted", "unlucky"])).await;
    assert!(matches!(&refused.unwrap().failed[..], [ObjectError::Denied { key, .. }] if key == "locked"));
    assert_eq!(*requests.lock(), ["DELETE locked", "DELETE omitted", "DELETE unlucky", "POST"]);
}

#[tokio::test]
async fn a_store_that_lacks_batches_or_garbles_its_response_deletes_one_by_one() {
    for response in [
        &[(501, "<Error><Code>NotImplemented</Code></Error>")],
        &[(400, "<Error><Code>InvalidArgument</Code></Error>")],
        &[(200, "<Error><Code>InternalError</Code></Error>")],
        &[(200, "<DeleteResult><Deleted><Key>a</Key>")],
    ] {
        let (served, requests) = serving(response).await;
        assert_eq!(served.over_s3(clock()).delete_many(&keys(&["a", "b"])).await, Ok(Deletions::default()));
        assert_eq!(*requests.lock(), ["DELETE a", "DELETE b", "POST"], "{response:?}");
    }
}

#[tokio::test]
async fn overload_is_retried_and_is_never_a_refusal() {
    const SLOW_DOWN: (u16, &str) = (503, "<Error><Code>SlowDown</Code></Error>");
    let (served, requests) =
        serving(&[SLOW_DOWN, (200, "<DeleteResult><Deleted><Key>a</Key></Deleted></DeleteResult>")]).await;
    let deletions = served.over_s3(clock()).delete_many(&keys(&["a", "busy"])).await.unwrap();
    assert!(!deletions.is_unsettled);
    let error = deletions.all_gone().unwrap_err();
    assert!(error.is_retryable() && error.key() == "busy", "{error}");
    assert!(requests.lock().ends_with(&keys(&["DELETE busy", "POST", "POST"])));
}

#[tokio::test]
async fn a_batch_behind_a_gateway_error_may_still_arrive_although_its_retry_succeeded() {
    let (served, _) = serving(&[(504, ""), (200, "<DeleteResult/>")]).await;
    let deletions = served.over_s3(clock()).delete_many(&keys(&["a", "b"])).await;
    assert_eq!(deletions, Ok(Deletions { failed: Vec::new(), is_unsettled: true }));
}

#[tokio::test]
async fn a_batch_that_timed_out_is_not_sent_again() {
    let (served, requests) = serving(&[(400, "<Error><Code>RequestTimeout</Code></Error>")]).await;
    let error = served.over_s3(clock()).delete_many(&keys(&["a", "b"])).await.unwrap_err();
    assert!(error.may_have_happened(), "{error}");
    assert_eq!(*requests.lock(), ["POST"]);
}

#[tokio::test]
async fn keys_that_a_store_may_misread_are_in_no_batch() {
    for odd in ["a\rb", " a", "a//b", "a/../b", "/a"] {
        let (served, requests) = serving(&[(500, "")]).await;
        assert_eq!(
            served.over_s3(clock()).delete_many(&keys(&["plain", odd])).await,
            Ok(Deletions::default())
        );
        assert_eq!(requests.lock().len(), 2, "{odd:?}");
    }
}
