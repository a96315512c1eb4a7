//! Reads from a store whose responses are damaged.

use axum::body::Body;
use axum::response::Response;

use super::*;
use crate::ByteRange;

const DATA: &str = "123456789";

/// Serves these bodies in turn, each with the status and the headers. Also returns the number of requests so far.
async fn serving(
    status: u16,
    headers: &[(&'static str, &'static str)],
    bodies: &'static [&'static str],
) -> (Served, Arc<Mutex<usize>>) {
    let asked = Arc::new(Mutex::new(0));
    let counted = Arc::clone(&asked);
    let headers = headers.to_vec();
    let respond = move || {
        let mut count = counted.lock();
        // As a stream, it may be shorter than announced.
        let body = futures::stream::iter([Ok::<_, std::io::Error>(bodies[*count % bodies.len()])]);
        *count += 1;
        let response = Response::builder().status(status);
        let response =
            headers.iter().fold(response, |response, (name, value)| response.header(*name, *value));
        std::future::ready(response.body(Body::from_stream(body)).unwrap())
    };
    (serve_router(Router::new().fallback_service(any(respond))).await, asked)
}

#[tokio::test]
async fn an_object_is_read_again_until_it_has_the_stores_checksum() {
    for checksum in [
        ("x-amz-checksum-crc64nvme", "rosUhgp5mIg="),
        ("x-amz-checksum-crc32c", "4waSgw=="),
        ("x-amz-checksum-crc32", "y/Q5Jg=="),
        ("x-amz-checksum-sha1", "98O8HYCOBHMq32eZZczDTKeuNEE="),
        ("x-amz-checksum-sha256", "FeKw08M4keuw8e9gnsQZQgwg4yDOlMZfvIwzEkSOsiU="),
    ] {
        for headers in [&[checksum][..], &[checksum, ("content-length", "9")]] {
            let (served, asked) = serving(200, headers, &["123456780", DATA]).await;
            assert_eq!(served.over_s3(clock()).get("key", None).await.unwrap(), DATA, "{headers:?}");
            assert_eq!(*asked.lock(), 2);
        }
        let (served, asked) = serving(200, &[checksum], &["123456780"]).await;
        let error = served.over_s3(clock()).get("key", None).await.unwrap_err();
        assert!(error.to_string().contains("checksum") && *asked.lock() == 6, "{error}");
    }
}

#[tokio::test]
async fn a_checksum_of_something_else_is_not_compared() {
    for composite in [("x-amz-checksum-crc32c", "AAAAAA==-2"), ("x-amz-checksum-sha1", "AAAAAA==-2")] {
        let (served, _) = serving(200, &[composite], &[DATA]).await;
        assert_eq!(served.over_s3(clock()).get("key", None).await.unwrap(), DATA);
    }
    let of_whole = [("x-amz-checksum-crc32c", "4waSgw=="), ("content-range", "bytes 0-1/9")];
    let (served, _) = serving(206, &of_whole, &["12"]).await;
    assert_eq!(served.over_s3(clock()).get("key", Some(ByteRange::Span(0, 2))).await.unwrap(), "12");
}

#[tokio::test]
async fn a_body_that_ends_early_is_read_again() {
    let (served, _) = serving(200, &[("content-length", "9")], &["1234", DATA]).await;
    assert_eq!(served.over_s3(clock()).get("key", None).await.unwrap(), DATA);
}

#[tokio::test]
async fn a_page_that_is_cut_off_or_has_an_error_is_read_again() {
    const PAGES: [&str; 3] = [
        "<ListBucketResult><Contents><Key>a</Key></Contents>",
        "<Error><Code>InternalError</Code></Error>",
        "<ListBucketResult><Contents><Key>b</Key></Contents></ListBucketResult>",
    ];
    let (served, asked) = serving(200, &[], &PAGES).await;
    let page = served.over_s3(clock()).list("", None, 10).await.unwrap();
    assert_eq!((page.items[0].key.as_str(), *asked.lock()), ("b", 3));
}
