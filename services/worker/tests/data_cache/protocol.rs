//! Downloads, and the second step of WebHDFS's `OPEN`.

use braid_cache::{DataObject, Grant};
use braid_objects::{Failure, Operation};
use braid_wire::CACHED_DOWNLOAD;
use braid_worker::cache_host;

use crate::support::*;

const SIZE: usize = 2 * MIB + 100;

#[tokio::test]
async fn a_download_has_the_ranges_of_http() {
    let (lake, data) = (Lake::new(), content(SIZE));
    let (worker, object) = (lake.worker().await, lake.put("a", &data).await);
    let url = lake.download_url(&worker, &object);
    let ranged = async |range: &str| ask("GET", &url, &format!("range: bytes={range}\r\n")).await;
    for (range, span) in [
        ("0-0", 0..1),
        ("1048575-1048576", MIB - 1..MIB + 1),
        ("1048576-", MIB..SIZE),
        ("-7", SIZE - 7..SIZE),
        ("5-18446744073709551615", 5..SIZE),
    ] {
        let answer = ranged(range).await;
        assert_eq!(answer.headers["content-range"], format!("bytes {}-{}/{SIZE}", span.start, span.end - 1));
        answer.assert_is(206, &data[span]);
    }
    for ignored in ["5-2", "0-1,5-6", "x", "+1-"] {
        ranged(ignored).await.assert_is(200, &data);
    }
    ask("GET", &url, "range: bytes=0-1\r\nif-range: \"other\"\r\n").await.assert_is(200, &data);
    let beyond = ranged(&format!("{SIZE}-")).await;
    assert_eq!((beyond.status, &beyond.headers["content-range"]), (416, &format!("bytes */{SIZE}")));
}

#[tokio::test]
async fn the_tail_of_an_empty_object_is_empty() {
    let lake = Lake::new();
    let (worker, object) = (lake.worker().await, lake.put("a", &content(0)).await);
    let url = lake.download_url(&worker, &object);
    let tail = ask("GET", &url, "range: bytes=-8\r\n").await;
    assert_eq!((tail.status, tail.body.len(), tail.headers.contains_key("content-range")), (200, 0, false));
    assert_eq!(ask("GET", &url, "range: bytes=0-\r\n").await.status, 416);
}

#[tokio::test]
async fn head_describes_the_object_and_reads_nothing() {
    let lake = Lake::new();
    let (worker, object) = (lake.worker().await, lake.put("a", &content(SIZE)).await);
    let (content_type, download_name) = ("text/html".to_owned(), "ä b.html".to_owned());
    let grant = keys().sign(&Grant { content_type, download_name, ..lake.grant(&object) });
    let answer = ask("HEAD", &format!("{}{CACHED_DOWNLOAD}{grant}", worker.url), "").await;
    assert_eq!((answer.status, answer.body.len(), lake.gets()), (200, 0, 0));
    for (name, value) in [
        ("content-length", &*SIZE.to_string()),
        ("etag", &format!("\"{}\"", object.checksum)),
        ("content-type", "text/html"),
        ("content-disposition", "attachment; filename*=UTF-8''%C3%A4%20b.html"),
        ("content-security-policy", "default-src 'none'; sandbox"),
        ("x-content-type-options", "nosniff"),
    ] {
        assert_eq!(answer.headers[name], value);
    }
}

#[tokio::test]
async fn hadoop_gets_the_rest_from_its_last_offset_with_status_200() {
    let (lake, data) = (Lake::new(), content(SIZE));
    let worker = lake.worker().await;
    let url = lake.open_url(&worker, &lake.put("a", &data).await);
    for (query, span) in [
        ("", 0..SIZE),
        ("&offset=7&buffersize=4096&offset=1048577", MIB + 1..SIZE),
        ("&length=10&offset=1048570", MIB - 6..MIB + 4),
        ("&offset=3&length=18446744073709551615", 3..SIZE),
        ("&offset=3&length=0", 0..0),
        (&format!("&offset={SIZE}"), 0..0),
    ] {
        ask("GET", &format!("{url}{query}"), "range: bytes=0-1\r\n").await.assert_is(200, &data[span]);
    }
}

#[tokio::test]
async fn every_error_is_a_remote_exception() {
    let lake = Lake::new();
    let (worker, object) = (lake.worker().await, lake.put("a", &content(10)).await);
    let url = lake.open_url(&worker, &object);
    let gone = lake.open_url(&worker, &DataObject { address: "s3://lake/gone".to_owned(), ..object });
    for (method, url, status, class) in [
        ("GET", format!("{url}&offset=11"), 403, "IOException"),
        ("GET", format!("{url}&offset=-1"), 400, "IllegalArgumentException"),
        ("GET", format!("{url}&length=x"), 400, "IllegalArgumentException"),
        ("PUT", url.clone(), 405, "IOException"),
        ("GET", format!("{}/other", worker.url), 404, "IOException"),
        ("GET", gone, 410, "IOException"),
    ] {
        assert_eq!(ask(method, &url, "").await.exception(), (status, class.to_owned()));
    }
}

#[test]
fn the_url_of_a_port_is_a_scheme_a_host_and_a_port() {
    let of = |url| cache_host(url, None).map(|host| (host.host, host.port));
    assert_eq!(of("http://w1:8004/"), Some(("w1".to_owned(), 8004)));
    assert_eq!(of("https://[::1]"), Some(("[::1]".to_owned(), 443)));
    for url in ["", "w1:8004", "ftp://w1", "http://w1/x", "http://w1?x", "http://u@w1", "http://w1:99999"] {
        assert_eq!(of(url), None, "{url}");
    }
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_store_that_fails_is_asked_again_and_a_cut_answer_is_shorter_than_it_says() {
        let (lake, data) = (Lake::new(), content(SIZE));
        let worker = lake.worker().await;
        let url = lake.open_url(&worker, &lake.put("a", &data).await);
        lake.store.fail(Operation::Get, 2, Failure::Unavailable);
        get(&format!("{url}&length=5")).await.assert_is(200, &data[..5]);

        lake.store.fail(Operation::Get, usize::MAX, Failure::Unavailable);
        assert_eq!(get(&format!("{url}&offset={MIB}")).await.exception(), (503, "IOException".to_owned()));
        let cut = get(&url).await;
        assert_eq!(cut.headers["content-length"], SIZE.to_string());
        assert!(cut.body.len() <= MIB && data.starts_with(&cut.body));
    }
}
