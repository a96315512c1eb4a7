//! What the audit log has of requests.

use braid_client::{Client, Grant, ReadAudit};
use futures::TryStreamExt;

use super::rights::bo;
use super::support::*;
use braid_metadata::{AuditSettings, Settings};

/// Returns the records, oldest first.
async fn records(client: &Client, select: impl FnOnce(&mut ReadAudit)) -> Vec<String> {
    let mut request = ReadAudit::default();
    select(&mut request);
    let all: Vec<_> = client.read_audit(request).try_collect().await.unwrap();
    all.iter()
        .rev()
        .map(|one| format!("{} {} {}{} {}", one.user, one.action, one.path, one.resource, one.result))
        .collect()
}

#[tokio::test]
async fn changes_and_refusals_are_recorded_and_reads_on_request() {
    for reads in [false, true] {
        let audit = AuditSettings { reads, ..AuditSettings::default() };
        let node = Installation::new().start(Settings { audit, ..Settings::default() }).await;
        let client = node.client();
        create_lake(&client).await;
        let bo = bo(&node, Grant::new("writer", "lake", "", "a")).await;
        node.write(&bo, &main_branch(), "a", "data").await;
        entry(&bo, "main", "a").await;
        bo.delete_object(&lake(), &main_branch(), &path("b")).await.unwrap_err();
        node.client_as(&node.key.id, "guess").who_am_i().await.unwrap_err();

        let of_bo = records(&client, |request| request.user = "bo".into()).await;
        assert!(of_bo.contains(&"bo fs:WriteObject a ok".to_owned()), "{of_bo:?}");
        assert_eq!(of_bo.contains(&"bo fs:ReadObject a ok".to_owned()), reads, "{of_bo:?}");
        let refused = records(&client, |request| request.only_refused = true).await;
        assert_eq!(refused, ["bo fs:DeleteObject b permission_denied", "   unauthenticated"]);
        let by_action = records(&client, |request| request.action = "CreateCredentials".into()).await;
        assert_eq!(by_action, ["ada auth:CreateCredentials user 'bo' ok"]);
        let by_path =
            records(&client, |request| (request.repository, request.path) = ("lake".into(), "b".into()))
                .await;
        assert_eq!(by_path, refused[..1]);
    }
}

#[tokio::test]
async fn an_administrative_change_is_stored_before_it_runs_and_any_with_sync() {
    for sync in [false, true] {
        let audit = AuditSettings { sync, ..AuditSettings::default() };
        let node = Installation::new().start(Settings { audit, ..Settings::default() }).await;
        create_lake(&node.client()).await;
        node.write(&node.client(), &main_branch(), "a", "data").await;
        let other = node.installation.start(Settings::default()).await.client();
        let has = async |action: &str| records(&other, |request| request.action = action.into()).await.len();
        assert_eq!([has("CreateRepository").await, has("WriteObject").await], [1, usize::from(sync)]);
    }
}
