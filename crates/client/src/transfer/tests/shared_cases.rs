//! The cases that the Python client must pass too.

use std::sync::Arc;

use braid_types::integrity::{Crc, ObservedObject, Recorded, Verdict};
use braid_types::{ChecksumSource, Code, Error, ObjectPath, PathPrefix, RetryPolicy, SystemRandom};
use braid_wire::{
    CopyObject, ImportSource, ImportSourceKind, MoveDirectory, MoveObject, Retries, StartImport, UploadTarget,
};
use md5::{Digest, Md5};
use serde_json::Value;

use super::store::{branch, path, reference, repository};
use crate::tests::fake::Fake;
use crate::transfer::copies::judge_as_client;
use crate::{Body, UploadOptions};

/// The data that the cases' entries were made for, and other data.
const DATA: [&[u8]; 2] = [b"123456789", b"123456780"];

fn cases(kind: &str) -> Vec<Value> {
    let all: Value = serde_json::from_str(&braid_test_inputs::text("clients/shared-cases.json")).unwrap();
    all[kind].as_array().unwrap().clone()
}

/// Returns whether a range is accepted, and whether a whole read of each of [`DATA`] is.
fn accepts(case: &Value) -> [bool; 3] {
    let header = |name: &str| case["headers"][name].as_str();
    let checksum = case["checksum"].as_str().unwrap();
    let recorded = Recorded {
        address: case["address"].as_str().unwrap_or("s3://lake/a").to_owned(),
        size: 9,
        checksum: checksum.to_owned(),
        checksum_source: ChecksumSource::of(
            checksum,
            case["store_etag"].as_str().unwrap_or_default().to_owned(),
        ),
        modified: 100,
        is_own: case["is_import"] != true,
        copied_until: case["copied_until"].as_i64(),
    };
    let found = ObservedObject {
        size: 9,
        etag: header("etag").unwrap_or_default().to_owned(),
        has_opaque_etag: header("x-amz-server-side-encryption").is_some(),
        modified: case["written"].as_i64(),
    };
    [None, Some(DATA[0]), Some(DATA[1])].map(|data| {
        let has_crc = data.zip(Crc::of_response(header)).is_none_or(|(data, mut crc)| {
            crc.update(data);
            crc.is_right()
        });
        let md5 = data.map(|data| hex::encode(Md5::digest(data)));
        let verdict = judge_as_client(&recorded, &mut found.clone(), md5.as_deref());
        has_crc && matches!(verdict, Verdict::Same | Verdict::Unproven)
    })
}

#[test]
fn data_is_verified_as_in_all_clients() {
    for case in cases("verification") {
        let accepted = ["range", "data", "other data"].into_iter().zip(accepts(&case));
        let accepted: Value =
            accepted.filter_map(|(read, is_accepted)| is_accepted.then_some(read)).collect();
        assert_eq!(accepted, case["accepts"], "{}", case["name"]);
    }
}

#[tokio::test(start_paused = true)]
async fn urls_are_renewed_as_in_all_clients() {
    for case in cases("renewals") {
        let number = |field: &str| case[field].as_u64().unwrap() as u32;
        let policy = RetryPolicy { attempts: number("attempts"), ..RetryPolicy::default() };
        let mut retries = Retries::new(policy, Arc::new(SystemRandom));
        for _ in 0..number("failures") {
            retries.after(Error::new(Code::Unavailable, "", "lost")).await.unwrap();
        }
        let stale = || Error::new(Code::PermissionDenied, "", "expired");
        let renewals = (0..100).take_while(|_| retries.renewal(stale()).is_ok()).count();
        assert_eq!(renewals as u32, number("renewals"), "{}", case["name"]);
    }
}

#[tokio::test]
async fn names_are_refused_as_in_all_clients() {
    let fake = Fake::start().await;
    let (client, options) = (fake.client(), UploadOptions::default());
    let (repository, branch, reference) = (&repository(), &branch(), reference());
    let data = Body::Bytes("".into());
    for case in cases("names") {
        let new = ObjectPath::new(case["path"].as_str().unwrap()).unwrap();
        let (directory, overwrite) = (PathPrefix::new(new.as_str()).unwrap(), false);
        let target = UploadTarget { path: new.clone(), content_type: String::new(), size: None };
        let copy = CopyObject {
            repository: repository.clone(),
            reference: reference.clone(),
            source: path(),
            branch: branch.clone(),
            path: new.clone(),
            metadata: None,
            if_absent: false,
            if_etag: None,
            if_generation: None,
        };
        let (repository, branch) = (|| repository.clone(), || branch.clone());
        let moved = MoveObject {
            repository: repository(),
            branch: branch(),
            source: path(),
            destination: new.clone(),
            overwrite,
        };
        let source = PathPrefix::new("d/").unwrap();
        let moved_directory = MoveDirectory {
            repository: repository(),
            branch: branch(),
            source,
            destination: directory,
            overwrite,
        };
        let source = ImportSource {
            kind: ImportSourceKind::Prefix,
            uri: "s3://b/".into(),
            destination: new.to_string(),
        };
        let import = StartImport {
            repository: repository(),
            branch: branch(),
            sources: vec![source],
            commit: None,
            allow_empty: false,
        };
        let calls_before = fake.asked().len();
        let errors = [
            client.upload(&repository(), &branch(), &new, &data, &options).await.unwrap_err().to_string(),
            client.put_parts(&repository(), &branch(), &new, &data, &options).await.unwrap_err().to_string(),
            client.create_uploads(&repository(), &branch(), vec![target]).await.unwrap_err().to_string(),
            client.copy_object(copy).await.unwrap_err().to_string(),
            client.move_object(moved).await.unwrap_err().to_string(),
            client.move_directory(moved_directory).await.unwrap_err().to_string(),
            client.start_import(import).await.unwrap_err().to_string(),
        ];
        let refusal = case["refused"].as_str();
        assert_eq!(
            fake.asked().len() - calls_before,
            if refusal.is_some() { 0 } else { errors.len() },
            "{case}"
        );
        assert!(errors.iter().all(|error| error.contains(refusal.unwrap_or_default())), "{case}: {errors:?}");
    }
}
