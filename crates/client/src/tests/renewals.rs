use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use braid_types::{Code, Error, Reason};
use braid_wire::{DeleteRepository, proto, status_from_error};
use futures::{StreamExt, TryStreamExt};
use serde_json::Value;

use super::fake::{Fake, Reply};
use super::routes::{log, repository};
use super::streams::{LOG, batch};
use crate::{Client, ClientConfig, Credentials, RenewableCredentials, RetryPolicy};

/// It has no request id, so it is never retried.
const DELETE_USER: &str = "AuthService/DeleteUser";
const DELETE_REPOSITORY: &str = "RepositoryService/DeleteRepository";

fn expired() -> Error {
    Error::new(Code::Unauthenticated, "authorization", "the token has expired")
}

/// An empty message.
fn done() -> Reply {
    Reply::ok(&proto::DeleteRepositoryResponse::default())
}

fn token(text: &str) -> Credentials {
    Credentials::token(text).unwrap()
}

fn connect(fake: &Fake, credentials: Credentials) -> Client {
    fake.client_with(&ClientConfig { credentials: Some(credentials), ..fake.config() })
}

/// Returns the token, or the key's id and secret, of each call so far.
fn list_sent(fake: &Fake) -> Vec<String> {
    let decode = |header: String| match header.split_once(' ').unwrap() {
        ("Basic", key) => String::from_utf8(STANDARD.decode(key).unwrap()).unwrap(),
        (_, token) => token.to_owned(),
    };
    fake.asked().into_iter().map(|asked| decode(asked.authorization.unwrap())).collect()
}

/// Returns a client that has used the token `old`, while its file has `new` by now.
async fn connect_before_renewal(fake: &Fake, file: &Path, attempts: u32) -> Client {
    fs::write(file, "old").unwrap();
    let retry = RetryPolicy { attempts, ..fake.config().retry };
    let credentials = Some(Credentials::from_token_file(file).unwrap());
    let client = fake.client_with(&ClientConfig { credentials, retry, ..fake.config() });
    fake.on(DELETE_USER, done());
    client.delete_user("ada").await.unwrap();
    fs::write(file, "new").unwrap();
    client
}

#[tokio::test]
async fn files_are_followed_as_in_all_clients() {
    let all: Value = serde_json::from_str(&braid_test_inputs::text("clients/shared-cases.json")).unwrap();
    for case in all["credential_files"].as_array().unwrap() {
        let (fake, folder) = (Fake::start().await, tempfile::tempdir().unwrap());
        let file = folder.path().join("secret");
        fs::write(&file, "old").unwrap();
        let credentials = match case["access_key_id"].as_str() {
            Some(id) => Credentials::from_secret_file(id, &file),
            None => Credentials::from_token_file(&file),
        };
        let client = connect(&fake, credentials.unwrap());
        fake.on(DELETE_USER, done());
        client.delete_user("ada").await.unwrap();

        case["content"]
            .as_str()
            .map_or_else(|| fs::remove_file(&file), |text| fs::write(&file, text))
            .unwrap();
        fake.clock.advance(Duration::from_millis(case["milliseconds"].as_u64().unwrap()));
        let refusals = case["refusals"].as_u64().unwrap();
        for _ in 0..refusals {
            fake.on(DELETE_USER, Reply::error(&expired()));
        }
        fake.on(DELETE_USER, done());
        let failure = client.delete_user("ada").await.err().map(|error| error.code().name());
        assert_eq!(Value::from(&list_sent(&fake)[1..]), case["sent"], "{}", case["name"]);
        assert_eq!(failure, case["fails"].as_str(), "{}", case["name"]);
    }
}

#[tokio::test]
async fn a_file_is_followed_through_the_symlink_that_kubernetes_replaces() {
    let (fake, folder) = (Fake::start().await, tempfile::tempdir().unwrap());
    let path = |name: &str| folder.path().join(name);
    let publish = |version: &str| {
        fs::create_dir(path(version)).unwrap();
        fs::write(path(version).join("token"), version).unwrap();
        symlink(version, path("..data_tmp")).unwrap();
        fs::rename(path("..data_tmp"), path("..data")).unwrap();
    };
    publish("old");
    symlink("..data/token", path("token")).unwrap();
    let client = connect(&fake, Credentials::from_token_file(path("token")).unwrap());
    publish("new");
    fake.on(DELETE_USER, done());
    client.delete_user("ada").await.unwrap();
    assert_eq!(list_sent(&fake), ["new"]);
}

#[tokio::test]
async fn every_client_of_renewable_credentials_recovers_with_its_next_call() {
    let (fake, renewable) = (Fake::start().await, RenewableCredentials::new(token("old")));
    let first = connect(&fake, renewable.credentials());
    let clients = [first.accepting_inline(), connect(&fake, renewable.clone().credentials())];
    fake.on(DELETE_USER, Reply::error(&expired()));
    assert_eq!(first.delete_user("ada").await.unwrap_err().code(), Code::Unauthenticated);

    renewable.renew(Credentials::new("id", "new").unwrap());
    for client in clients {
        fake.on(DELETE_USER, done());
        client.delete_user("ada").await.unwrap();
    }
    assert_eq!(list_sent(&fake), ["old", "id:new", "id:new"]);
    assert_eq!(renewable.credentials().access_key_id(), "id");
}

#[tokio::test]
async fn a_refused_stream_is_opened_again_even_without_retries() {
    let (fake, file) = (Fake::start().await, tempfile::NamedTempFile::new().unwrap());
    let client = connect_before_renewal(&fake, file.path(), 1).await;
    fake.on(LOG, Reply::error(&expired())).on(LOG, Reply::Messages(vec![batch(&[1])], None));
    assert_eq!(client.log(log()).try_collect::<Vec<_>>().await.unwrap().len(), 1);
    assert_eq!(list_sent(&fake), ["old", "old", "new"]);
}

#[tokio::test]
async fn a_stream_that_outlasts_its_token_goes_on_only_with_a_new_one() {
    let (fake, file) = (Fake::start().await, tempfile::NamedTempFile::new().unwrap());
    let client = connect_before_renewal(&fake, file.path(), 3).await;
    let expiring =
        |generations| Reply::Messages(vec![batch(generations)], Some(status_from_error(&expired())));
    fake.on(LOG, expiring(&[3])).on(LOG, expiring(&[3, 2]));
    let generations = client.log(log()).map_ok(|info| info.commit.generation).map_err(|error| error.code());
    assert_eq!(generations.collect::<Vec<_>>().await, [Ok(3), Ok(2), Err(Code::Unauthenticated)]);
    assert_eq!(list_sent(&fake), ["old", "old", "new"]);
}

#[tokio::test]
async fn a_write_that_may_have_happened_is_repeated_only_under_its_request_id() {
    let (fake, file) = (Fake::start().await, tempfile::NamedTempFile::new().unwrap());
    let interrupted = || Reply::error(&expired().that_may_have_happened());
    let client = connect_before_renewal(&fake, file.path(), 3).await;
    fake.on(DELETE_USER, interrupted());
    let error = client.delete_user("ada").await.unwrap_err();
    assert_eq!((error.reason(), error.may_have_happened()), (Some(Reason::CredentialsRenewed), true));
    assert_eq!(list_sent(&fake), ["old", "old"]);

    let client = connect_before_renewal(&fake, file.path(), 3).await;
    fake.on(DELETE_REPOSITORY, interrupted()).on(DELETE_REPOSITORY, done());
    client.delete_repository(DeleteRepository::new(repository())).await.unwrap();
    let asked = fake.asked_of(DELETE_REPOSITORY);
    assert_eq!(asked[0].message, asked[1].message);
    assert_eq!(list_sent(&fake)[3..], ["old", "new"]);
}
