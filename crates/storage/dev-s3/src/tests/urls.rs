//! Presigned URLs, in path style and virtual-hosted style.

use aws_sdk_s3::presigning::PresigningConfig;
use reqwest::StatusCode;

use super::*;

fn hour() -> PresigningConfig {
    PresigningConfig::builder().expires_in(60 * MINUTE).build().unwrap()
}

/// Like `hour`, but starts at the time of the shared clock.
fn hour_from(running: &Running) -> PresigningConfig {
    let now = Shared(Arc::clone(&running.clock)).now();
    PresigningConfig::builder().start_time(now).expires_in(60 * MINUTE).build().unwrap()
}

#[tokio::test]
async fn a_url_signed_by_session_ends_with_the_session() {
    let running = start(Settings::instant()).await;
    let put =
        running.client.put_object().bucket(RANGES).key("a b").presigned(hour_from(&running)).await.unwrap();
    let get =
        running.client.get_object().bucket(RANGES).key("a b").presigned(hour_from(&running)).await.unwrap();
    let http = http(&running.server, "localhost");
    assert_eq!(http.put(put.uri()).body("1").send().await.unwrap().status(), StatusCode::OK);
    assert_eq!(http.get(get.uri()).send().await.unwrap().text().await.unwrap(), "1");
    running.clock.advance(5 * MINUTE);
    let ended = http.get(get.uri()).send().await.unwrap();
    assert_eq!(ended.status(), StatusCode::BAD_REQUEST);
    assert!(ended.text().await.unwrap().contains("<Code>ExpiredToken</Code>"));
}

#[tokio::test]
async fn a_url_signed_by_the_access_key_lives_as_long_as_asked() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let get =
        running.by_iam().get_object().bucket(RANGES).key("a").presigned(hour_from(&running)).await.unwrap();
    let http = http(&running.server, "localhost");
    running.clock.advance(10 * MINUTE);
    assert_eq!(http.get(get.uri()).send().await.unwrap().text().await.unwrap(), "1");
    running.clock.advance(51 * MINUTE);
    assert_eq!(http.get(get.uri()).send().await.unwrap().status(), StatusCode::FORBIDDEN);
    let forged = get.uri().replace("X-Amz-Expires=3600", "X-Amz-Expires=7200");
    assert_eq!(http.get(forged).send().await.unwrap().status(), StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn a_url_signed_by_session_may_not_copy() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let put = running.client.put_object().bucket(RANGES).key("b").presigned(hour()).await.unwrap();
    let copy =
        http(&running.server, "localhost").put(put.uri()).header("x-amz-copy-source", format!("{RANGES}/a"));
    assert_eq!(copy.send().await.unwrap().status(), StatusCode::FORBIDDEN);
}

#[tokio::test]
async fn headers_of_amazon_s_are_signed_or_refused() {
    let running = start(Settings::instant()).await;
    let put = running.client.put_object().bucket(RANGES).key("a").presigned(hour()).await.unwrap();
    let http = http(&running.server, "localhost");
    let described = http.put(put.uri()).header("x-amz-meta-colour", "grey").send().await.unwrap();
    assert_eq!(described.status(), StatusCode::FORBIDDEN);
    assert_eq!(
        http.put(put.uri()).header("content-type", "text/csv").send().await.unwrap().status(),
        StatusCode::OK
    );
}

#[tokio::test]
async fn the_bucket_may_be_in_the_host() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "dir/a", "1").await;
    let named = format!("http://localhost:{}", running.server.address().port());
    let client =
        Client::from_conf(config(&named, &running.clock).disable_s3_express_session_auth(true).build());
    let get = client.get_object().bucket(RANGES).key("dir/a").presigned(hour()).await.unwrap();
    let host = format!("{RANGES}.localhost");
    assert!(get.uri().starts_with(&format!("http://{host}:")), "{}", get.uri());
    let got = http(&running.server, &host).get(get.uri()).send().await.unwrap();
    assert_eq!(got.text().await.unwrap(), "1");
}

#[tokio::test]
async fn browsers_are_not_let_in() {
    let running = start(Settings::instant()).await;
    let http = http(&running.server, "localhost");
    for bucket in [LAKE, RANGES] {
        let url = format!("{}/{bucket}/a", running.server.url());
        let asked = http.request(reqwest::Method::OPTIONS, url).header("origin", "http://a.example");
        let answer = asked.send().await.unwrap();
        assert_eq!(answer.status(), StatusCode::FORBIDDEN);
        assert!(!answer.headers().contains_key("access-control-allow-origin"));
    }
}
