//! Temporary credentials, as used by roles.

use std::error::Error;

use aws_sdk_s3::error::DisplayErrorContext;
use aws_sdk_s3::presigning::PresigningConfig;
use reqwest::StatusCode;
use serde_json::Value;

use super::*;

const LIFE: Duration = Duration::from_secs(60);

async fn start_for_roles() -> Running {
    start(Settings { credentials_seconds: 60, ..Settings::instant() }).await
}

/// Returns new credentials, which the client does not renew.
async fn credentials(running: &Running) -> Credentials {
    let url = format!("{}/_dev/credentials", running.server.url());
    let text = http(&running.server, "localhost").get(url).send().await.unwrap().text().await.unwrap();
    let given: Value = serde_json::from_str(&text).unwrap();
    let field = |name: &str| given[name].as_str().unwrap().to_owned();
    let ends = braid_types::Time::parse_rfc3339(&field("Expiration")).unwrap();
    assert_eq!(ends.since(running.clock.now()), LIFE);
    Credentials::new(field("AccessKeyId"), field("SecretAccessKey"), Some(field("Token")), None, "role")
}

fn client(running: &Running, credentials: Credentials) -> Client {
    Client::from_conf(running.config().credentials_provider(credentials).build())
}

#[tokio::test]
async fn credentials_work_in_both_kinds_of_buckets_until_they_end() {
    let running = start_for_roles().await;
    let role = client(&running, credentials(&running).await);
    let iam = running.config().disable_s3_express_session_auth(true);
    let iam = Client::from_conf(iam.credentials_provider(credentials(&running).await).build());
    let put =
        |client: &Client, bucket: &str| client.put_object().bucket(bucket).key("a").body(content("1")).send();
    running.clock.advance(LIFE - Duration::from_secs(1));
    for bucket in [LAKE, RANGES] {
        put(&role, bucket).await.unwrap();
        put(&iam, bucket).await.unwrap();
        assert_eq!(running.get(bucket, "a").await, "1");
    }
    running.clock.advance(Duration::from_secs(1));
    let ended = said(400, "ExpiredToken");
    assert_eq!(refusal(put(&role, LAKE).await), ended);
    assert_eq!(refusal(put(&iam, LAKE).await), ended);
    assert_eq!(refusal(put(&iam, RANGES).await), ended);
    put(&role, RANGES).await.expect("a session lives on by itself");
    running.clock.advance(5 * MINUTE);
    let session = put(&role, RANGES).await.unwrap_err();
    assert!(session.source().is_some_and(|source| {
        DisplayErrorContext(source).to_string().contains("The provided token has expired.")
    }));
}

#[tokio::test]
async fn urls_end_with_the_credentials_that_signed_them() {
    let running = start_for_roles().await;
    let iam = running.config().disable_s3_express_session_auth(true);
    let role = Client::from_conf(iam.credentials_provider(credentials(&running).await).build());
    let now = Shared(Arc::clone(&running.clock)).now();
    let hour = PresigningConfig::builder().start_time(now).expires_in(60 * MINUTE).build().unwrap();
    let http = http(&running.server, "localhost");
    let mut urls = Vec::new();
    for bucket in [LAKE, RANGES] {
        let put = role.put_object().bucket(bucket).key("a").presigned(hour.clone()).await.unwrap();
        assert_eq!(http.put(put.uri()).body("1").send().await.unwrap().status(), StatusCode::OK);
        let get = role.get_object().bucket(bucket).key("a").presigned(hour.clone()).await.unwrap();
        assert_eq!(http.get(get.uri()).send().await.unwrap().text().await.unwrap(), "1");
        urls.push(get.uri().to_owned());
    }
    running.clock.advance(LIFE);
    for url in urls {
        let ended = http.get(url).send().await.unwrap();
        assert_eq!(ended.status(), StatusCode::BAD_REQUEST);
        assert!(ended.text().await.unwrap().contains("<Code>ExpiredToken</Code>"));
    }
}

#[tokio::test]
async fn each_part_of_credentials_is_needed() {
    let running = start_for_roles().await;
    let given = credentials(&running).await;
    let (id, secret, token) = (given.access_key_id(), given.secret_access_key(), given.session_token());
    let list = async |id: &str, secret: &str, token: Option<&str>, bucket: &str| {
        let credentials = Credentials::new(id, secret, token.map(str::to_owned), None, "role");
        let config = running.config().disable_s3_express_session_auth(true).credentials_provider(credentials);
        refusal(Client::from_conf(config.build()).list_objects_v2().bucket(bucket).send().await)
    };
    for bucket in [LAKE, RANGES] {
        assert_eq!(list(id, secret, None, bucket).await, said(403, "InvalidAccessKeyId"));
        assert_eq!(list(id, secret, Some("wrong"), bucket).await, said(400, "InvalidToken"));
        assert_eq!(list(id, "wrong", token, bucket).await, said(403, "SignatureDoesNotMatch"));
        assert_eq!(list("unknown", secret, None, bucket).await, said(403, "InvalidAccessKeyId"));
    }
}
