use std::collections::BTreeMap;

use braid_types::{RepositoryId, Time};

use crate::operation::refs::repositories::get_repository;
use crate::operation::refs::uploads::put_upload;
use crate::record::upload::{UploadPlace, UploadRecord};
use crate::testing::lake::*;

pub fn record(started: Time) -> UploadRecord {
    UploadRecord {
        namespace: "mem://lake".to_owned(),
        address: "data/1".to_owned(),
        content_type: "text/plain".to_owned(),
        metadata: BTreeMap::new(),
        started,
        checksums: bytes::Bytes::new(),
        completed: None,
    }
}

pub async fn id(lake: &Lake) -> RepositoryId {
    get_repository(&lake.catalog, &repo()).await.unwrap().id
}

pub async fn begin(lake: &Lake, on: &str, at: &str, upload: &str) -> UploadPlace {
    let place = UploadPlace {
        repository: id(lake).await,
        branch: branch(on),
        path: path(at),
        upload: upload.to_owned(),
    };
    put_upload(&lake.catalog, &place, &record(lake.catalog.now())).await.unwrap();
    place
}
