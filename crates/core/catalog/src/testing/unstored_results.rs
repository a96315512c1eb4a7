//! Staged changes take effect once without a stored result: those without a client's id, and links under an id for one request.

use braid_kv::KeyRange;
use braid_types::Result;

use crate::context::Settings;
use crate::model::request_context::{IdUse, RequestContext};
use crate::operation::refs::repositories::{check_upload_to_layer, get_repository};
use crate::operation::staging::stage::condition::Condition;
use crate::operation::staging::stage::{Applied, StagedOperation};
use crate::scope::SystemScope;
use crate::testing::lake::*;
use crate::view::scan_all;

pub async fn count_rows(lake: &Lake, table: &[u8]) -> usize {
    scan_all(&lake.world.kv.snapshot().await.unwrap(), KeyRange::prefix(table), |_, _| Ok(()))
        .await
        .unwrap()
        .len()
}

pub async fn send(lake: &Lake, operations: &[StagedOperation], by: &RequestContext) -> Result<Vec<Applied>> {
    let repository = get_repository(&lake.catalog, &repo()).await?;
    lake.catalog.stage_in(&SystemScope, &repository, &branch("main"), operations, by).await
}

/// Returns the link of a new upload to `a`, as a function of its content type.
pub async fn issue_upload(lake: &Lake) -> impl Fn(&str) -> [StagedOperation; 1] + use<> {
    let (_, token) = check_upload_to_layer(&lake.catalog, &repo(), &branch("main")).await.unwrap();
    let expires = lake.catalog.now().plus(Settings::default().fence_delay);
    move |content_type| {
        [StagedOperation::Link {
            path: path("a"),
            entry: braid_types::Entry { content_type: content_type.to_owned(), ..entry("1") },
            checksums: bytes::Bytes::new(),
            expires: Some(expires),
            issued_under: Some(token),
            restores: true,
            condition: Condition::Always,
        }]
    }
}

pub fn once(lake: &Lake) -> RequestContext {
    RequestContext { id_use: Some(IdUse::OneRequest(None)), ..lake.by() }
}

pub async fn naming_open_layer(lake: &Lake) -> RequestContext {
    let token = lake.record_of("main").await.open.token;
    RequestContext { id_use: Some(IdUse::OneRequest(Some(token))), ..lake.by() }
}
