//! S3's requests about many keys.

use aws_sdk_s3::Client;
use aws_sdk_s3::types::{Delete, ObjectIdentifier};
use axum::Router;
use braid_auth::basic_credentials;
use braid_objects::S3Credentials;
use braid_objects::testing::{sdk_client, serve_router};

use crate::counted_kv::install_counted;
use crate::installation::{Installation, create_repository, send};

/// Creates the repository `name`. Returns a client and its server.
async fn connect(installed: &Installation) -> (Client, impl Sized + use<>) {
    create_repository(&installed.gateway.routes(), &installed.authorization).await;
    let (access_key_id, secret_access_key) = basic_credentials(&installed.authorization).unwrap();
    let served = serve_router(Router::new().fallback_service(installed.gateway.s3())).await;
    let config = served.config_for(S3Credentials { access_key_id, secret_access_key, session_token: None });
    (sdk_client(&config, Some(&served.url)), served)
}

/// Deletes keys, each only if it has its size. Returns the deleted keys, and the others with their errors.
async fn delete_keys(s3: &Client, keys: &[(String, Option<i64>)]) -> (Vec<String>, Vec<String>) {
    let objects =
        keys.iter().map(|(key, size)| ObjectIdentifier::builder().key(key).set_size(*size).build().unwrap());
    let delete = Delete::builder().set_objects(Some(objects.collect())).build().unwrap();
    let output = Box::pin(s3.delete_objects().bucket("name").delete(delete).send()).await.unwrap();
    let deleted = output.deleted().iter().map(|object| object.key().unwrap().to_owned());
    let errors =
        output.errors().iter().map(|error| format!("{} {}", error.key().unwrap(), error.code().unwrap()));
    (deleted.collect(), errors.collect())
}

#[tokio::test]
async fn keys_with_conditions_are_deleted_concurrently_and_reported_in_order() {
    let (installed, take_counts) = install_counted().await;
    let (s3, _server) = Box::pin(connect(&installed)).await;
    let routes = installed.gateway.routes();
    for number in 0..48 {
        let uri = format!("/api/v1/repositories/name/branches/main/objects?path={number}");
        assert!(send(&routes, &installed.authorization, "POST", &uri, "data").await.0.is_success());
    }
    let keys: Vec<_> = (0..48).map(|number| (format!("main/{number}"), Some(4 + number % 2))).collect();
    take_counts();
    let (deleted, errors) = delete_keys(&s3, &keys).await;
    let counts = take_counts();
    assert!((8..=32).contains(&counts.most_waiting), "{counts:?}");
    assert_eq!(deleted, Vec::from_iter((0..48).step_by(2).map(|number| format!("main/{number}"))));
    assert_eq!(
        errors,
        Vec::from_iter((1..48).step_by(2).map(|number| format!("main/{number} PreconditionFailed")))
    );
    let left = Box::pin(s3.list_objects_v2().bucket("name").prefix("main/").send()).await.unwrap();
    let left = left.contents().iter().filter_map(|object| object.key()?["main/".len()..].parse::<u8>().ok());
    assert_eq!(Vec::from_iter(left.map(|number| number % 2)), [1; 24]);
}

#[tokio::test]
async fn the_condition_of_a_repeated_key_sees_its_earlier_delete() {
    let (installed, _) = install_counted().await;
    let (s3, _server) = Box::pin(connect(&installed)).await;
    let keys = [4, 5].map(|size| ("main/a".to_owned(), Some(size)));
    let (deleted, errors) = delete_keys(&s3, &keys).await;
    assert_eq!(deleted, ["main/a"; 2], "{errors:?}");
}

#[tokio::test]
async fn keys_on_a_missing_branch_are_looked_up_concurrently() {
    let (installed, take_counts) = install_counted().await;
    let (s3, _server) = Box::pin(connect(&installed)).await;
    let keys: Vec<_> = (0..48).map(|number| (format!("none/{number}"), None)).collect();
    take_counts();
    let (deleted, errors) = delete_keys(&s3, &keys).await;
    let counts = take_counts();
    assert!((8..=32).contains(&counts.most_waiting), "{counts:?}");
    assert_eq!(deleted, Vec::from_iter(keys.into_iter().map(|(key, _)| key)), "{errors:?}");
}

mod long {
    use super::*;

    #[tokio::test]
    async fn a_branch_with_more_uploads_than_the_largest_page_lists_them_all() {
        let (installed, _) = install_counted().await;
        let (s3, _server) = Box::pin(connect(&installed)).await;
        for number in 0..=1000 {
            let start = s3.create_multipart_upload().bucket("name").key(format!("main/{number:04}"));
            Box::pin(start.send()).await.unwrap();
        }
        let list = || s3.list_multipart_uploads().bucket("name");
        let first = Box::pin(list().send()).await.unwrap();
        assert_eq!((first.uploads().len(), first.is_truncated()), (1000, Some(true)));
        let next = list()
            .key_marker(first.next_key_marker().unwrap())
            .upload_id_marker(first.next_upload_id_marker().unwrap());
        let next = Box::pin(next.send()).await.unwrap();
        assert_eq!(Vec::from_iter(next.uploads().iter().map(|upload| upload.key().unwrap())), ["main/1000"]);
    }
}
