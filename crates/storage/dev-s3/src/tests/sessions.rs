//! Access control in directory buckets.

use aws_sdk_s3::Client;
use aws_sdk_s3::config::Credentials;
use aws_sdk_s3::types::SessionMode;
use braid_types::Time;

use super::*;

/// Returns a client with its own session, which it does not renew.
async fn by_session(running: &Running, mode: SessionMode) -> Client {
    let session = running.client.create_session().bucket(RANGES).session_mode(mode).send().await.unwrap();
    let session = session.credentials.unwrap();
    let (id, secret, token) = (session.access_key_id, session.secret_access_key, session.session_token);
    with_credentials(running, Credentials::new(id, secret, Some(token), None, "session"))
}

fn with_credentials(running: &Running, credentials: Credentials) -> Client {
    Client::from_conf(running.config().express_credentials_provider(credentials).build())
}

#[tokio::test]
async fn the_sdk_works_by_sessions_and_renews_them() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    assert_eq!(running.get(RANGES, "a").await, "1");
    assert_eq!(running.asked(Operation::CreateSession), 1);
    running.clock.advance(5 * MINUTE);
    assert_eq!(running.get(RANGES, "a").await, "1");
    assert_eq!(running.asked(Operation::CreateSession), 2);
}

#[tokio::test]
async fn sessions_of_a_second_are_renewed_all_the_time() {
    let running = start(Settings { session_seconds: 1, ..Settings::instant() }).await;
    running.put(RANGES, "a", "1").await;
    for _ in 0..3 {
        running.clock.advance(Duration::from_secs(2));
        assert_eq!(running.get(RANGES, "a").await, "1");
    }
    assert_eq!(running.asked(Operation::CreateSession), 4);
}

#[tokio::test]
async fn a_session_ends_when_it_says() {
    let running = start(Settings { session_seconds: 20, ..Settings::instant() }).await;
    let client = by_session(&running, SessionMode::ReadWrite).await;
    let put = || client.put_object().bucket(RANGES).key("a").body(content("1")).send();
    running.clock.advance(Duration::from_secs(19));
    put().await.unwrap();
    running.clock.advance(Duration::from_secs(1));
    assert_eq!(refusal(put().await), said(400, "ExpiredToken"));
}

#[tokio::test]
async fn a_read_only_session_reads_only() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let client = by_session(&running, SessionMode::ReadOnly).await;
    client.get_object().bucket(RANGES).key("a").send().await.unwrap();
    client.head_object().bucket(RANGES).key("a").send().await.unwrap();
    client.list_objects_v2().bucket(RANGES).send().await.unwrap();
    client.list_multipart_uploads().bucket(RANGES).send().await.unwrap();
    let denied = said(403, "AccessDenied");
    assert_eq!(refusal(client.put_object().bucket(RANGES).key("a").send().await), denied);
    assert_eq!(refusal(client.delete_object().bucket(RANGES).key("a").send().await), denied);
    assert_eq!(refusal(client.create_multipart_upload().bucket(RANGES).key("a").send().await), denied);
    assert_eq!(running.get(RANGES, "a").await, "1");
}

#[tokio::test]
async fn a_session_is_for_one_bucket() {
    let running = start(Settings::instant()).await;
    let other = "other--usw2-az1--x-s3";
    running.client.create_bucket().bucket(other).send().await.unwrap();
    let client = by_session(&running, SessionMode::ReadWrite).await;
    client.list_objects_v2().bucket(RANGES).send().await.unwrap();
    assert_eq!(refusal(client.list_objects_v2().bucket(other).send().await), said(403, "AccessDenied"));
}

#[tokio::test]
async fn made_up_sessions_and_keys_are_refused() {
    let running = start(Settings::instant()).await;
    let list = async |id: &str, secret: &str, token: Option<&str>| {
        let credentials = Credentials::new(id, secret, token.map(str::to_owned), None, "test");
        let client = match token {
            Some(_) => with_credentials(&running, credentials),
            None => {
                let iam = running.config().disable_s3_express_session_auth(true);
                Client::from_conf(iam.credentials_provider(credentials).build())
            }
        };
        refusal(client.list_objects_v2().bucket(RANGES).send().await)
    };
    assert_eq!(list(ACCESS_KEY_ID, SECRET_ACCESS_KEY, Some("made-up")).await, said(400, "InvalidToken"));
    assert_eq!(list("unknown", SECRET_ACCESS_KEY, None).await, said(403, "InvalidAccessKeyId"));
    assert_eq!(list(ACCESS_KEY_ID, "wrong", None).await, said(403, "SignatureDoesNotMatch"));
    for bucket in [LAKE, RANGES] {
        assert_eq!(unsigned(&running, &format!("/{bucket}?list-type=2")).await, 403);
    }
}

/// Returns the status of an unsigned request.
async fn unsigned(running: &Running, path: &str) -> u16 {
    let url = format!("{}{path}", running.server.url());
    http(&running.server, "localhost").get(url).send().await.unwrap().status().as_u16()
}

#[tokio::test]
async fn clocks_are_a_quarter_of_an_hour_apart_at_most() {
    let running = start(Settings::instant()).await;
    let now = running.clock.now();
    for (minutes, is_refused) in [(-16, true), (-14, false), (14, false), (16, true)] {
        let clock = Arc::new(ManualClock::at(Time::from_seconds(now.seconds + minutes * 60)));
        let iam = config(&running.server.url(), &clock).disable_s3_express_session_auth(true);
        let listed = Client::from_conf(iam.build()).list_objects_v2().bucket(RANGES).send().await;
        match is_refused {
            true => assert_eq!(refusal(listed), said(403, "RequestTimeTooSkewed")),
            false => drop(listed.unwrap()),
        }
    }
}

#[tokio::test]
async fn the_access_key_does_without_sessions() {
    let running = start(Settings::instant()).await;
    let client = running.by_iam();
    client.put_object().bucket(RANGES).key("a").body(content("1")).send().await.unwrap();
    client.head_object().bucket(RANGES).key("a").send().await.unwrap();
    client.head_bucket().bucket(RANGES).send().await.unwrap();
    assert_eq!(running.asked(Operation::CreateSession), 0);
    let role = Credentials::new(ACCESS_KEY_ID, SECRET_ACCESS_KEY, Some("of a role".to_owned()), None, "test");
    let role = running.config().disable_s3_express_session_auth(true).credentials_provider(role).build();
    Client::from_conf(role).get_object().bucket(RANGES).key("a").send().await.unwrap();
}

#[tokio::test]
async fn copies_are_signed_by_the_access_key_only() {
    let running = start(Settings::instant()).await;
    running.put(RANGES, "a", "1").await;
    let source = format!("{RANGES}/a");
    let copy = running.client.copy_object().copy_source(&source).bucket(RANGES).key("b");
    copy.send().await.unwrap();
    assert_eq!(running.get(RANGES, "b").await, "1");
    // The SDK picks the right credentials for a copy, unless it takes the request for another operation.
    let put = running.client.put_object().bucket(RANGES).key("c").customize();
    let copy = put.mutate_request(move |request| {
        request.headers_mut().insert("x-amz-copy-source", source.clone());
    });
    assert_eq!(refusal(copy.send().await), said(403, "AccessDenied"));
}
