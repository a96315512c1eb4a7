//! What the audit log has of requests.

use std::time::Duration;

use braid_client::{
    AddGrant, AddLegalHold, Client, DeleteRepository, Grant, ListErasures, ReadAudit, ReleaseLegalHold,
    Subject, SuspendUser, VerifyAudit,
};
use braid_types::Code;
use futures::TryStreamExt;

use super::rights::bo;
use super::support::*;
use braid_metadata::{AuditSettings, Settings};

/// Returns the records, oldest first.
pub(super) async fn records(client: &Client, select: impl FnOnce(&mut ReadAudit)) -> Vec<String> {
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

#[tokio::test]
async fn an_upload_that_is_refused_at_its_start_is_recorded_and_one_that_is_not_only_at_its_end() {
    let (_node, client) = Node::with_lake().await;
    client.create_upload(&lake(), &main_branch(), target("a")).await.unwrap();
    client.set_read_only(&lake(), true).await.unwrap();
    client.create_upload(&lake(), &main_branch(), target("b")).await.unwrap_err();
    let expected = ["ada fs:WriteObject b read_only"];
    assert_eq!(records(&client, |request| request.action = "WriteObject".into()).await, expected);
    assert_eq!(records(&client, |request| request.only_refused = true).await, expected);
}

#[tokio::test]
async fn an_action_finds_those_that_are_part_of_it() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "a", "data").await;
    commit(&client, &main_branch(), "first").await.unwrap();
    assert_eq!(
        records(&client, |request| request.action = "CreateCommit".into()).await,
        ["ada braid:CommitBranch  ok"]
    );
}

#[tokio::test]
async fn the_admin_of_a_repository_reads_its_records_but_not_those_of_an_earlier_one() {
    let (node, client) = Node::with_lake().await;
    node.write(&client, &main_branch(), "earlier", "data").await;
    client.delete_repository(DeleteRepository::new(lake())).await.unwrap();
    let bo = bo(&node, Grant::new("admin", "lake", "", "")).await;
    node.installation.clock.advance(Duration::from_secs(1));
    create_lake(&client).await;
    let viewers = Subject::Group("Viewers".into());
    client.add_grant(AddGrant::new(viewers, Grant::new("reader", "lake", "", ""))).await.unwrap();
    let mut found = records(&bo, |request| request.repository = "lake".into()).await;
    found.sort();
    assert_eq!(found, ["ada auth:AttachPolicy group 'Viewers' ok", "ada fs:CreateRepository  ok"]);
    for beyond in ["", "other"] {
        let request = ReadAudit { repository: beyond.into(), ..ReadAudit::default() };
        assert_eq!(code(bo.read_audit(request).try_next().await), Code::PermissionDenied);
    }
}

#[tokio::test]
async fn only_a_reader_of_the_whole_log_verifies_it_and_what_it_expects_must_be_valid() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("admin", "lake", "", "")).await;
    assert_eq!(code(bo.verify_audit(VerifyAudit::default()).try_next().await), Code::PermissionDenied);
    let mut request = VerifyAudit::default();
    let report = client.verify_audit(request.clone()).try_next().await.unwrap().unwrap();
    assert!(report.summary.unwrap().unsealed_since.is_some());
    request.checkpoint = Some("1:ab".into());
    assert_eq!(code(client.verify_audit(request).try_next().await), Code::InvalidArgument);
}

/// Returns the operations of the records, oldest first.
async fn operations(client: &Client, select: impl FnOnce(&mut ReadAudit)) -> Vec<String> {
    let mut request = ReadAudit::default();
    select(&mut request);
    let all: Vec<_> = client.read_audit(request).try_collect().await.unwrap();
    let mut operations: Vec<_> = all.into_iter().rev().map(|record| record.operation).collect();
    operations.dedup();
    operations
}

#[tokio::test]
async fn reads_that_need_the_permission_of_a_change_can_be_left_out_unless_they_were_refused() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("reader", "lake", "", "")).await;
    client.list_erasures(ListErasures::new(lake())).await.unwrap();
    bo.list_erasures(ListErasures::new(lake())).await.unwrap_err();
    for (without_reads, expected) in [(false, vec!["ada", "bo"]), (true, vec!["bo"])] {
        let found = records(&client, |request| {
            (request.action, request.without_reads) = ("erasure.list_erasures".into(), without_reads);
        });
        let found = found.await;
        let mut users: Vec<_> = found.iter().filter_map(|record| record.split(' ').next()).collect();
        users.sort_unstable();
        users.dedup();
        assert_eq!(users, expected);
    }
}

#[tokio::test]
async fn records_are_found_by_their_path_ref_result_and_text() {
    let (node, client) = Node::with_lake().await;
    let dev = branch_from(&client, "dev", "main").await;
    node.write(&client, &dev, "hr/a", "data").await;
    node.installation.clock.advance(Duration::from_secs(1));
    client.add_legal_hold(AddLegalHold::new(lake(), "hr/", "Case")).await.unwrap();
    node.installation.clock.advance(Duration::from_secs(1));
    client.release_legal_hold(ReleaseLegalHold::new(lake(), "hr/")).await.unwrap();
    client.release_legal_hold(ReleaseLegalHold::new(lake(), "other")).await.unwrap_err();

    let by_path = operations(&client, |request| request.path = "hr/a".into()).await;
    assert_eq!(by_path[1..], ["erasure.add_legal_hold", "erasure.release_legal_hold"]);
    let by_ref =
        operations(&client, |request| (request.reference, request.path) = ("dev".into(), "hr".into())).await;
    assert_eq!(by_ref, by_path[..1]);
    assert_eq!(operations(&client, |request| request.text = "DEV/hr".into()).await, by_ref);
    let failed = records(&client, |request| request.result = "setting_not_found".into()).await;
    assert_eq!(failed, ["ada braid:ManageErasureRules other setting_not_found"]);
}

#[tokio::test]
async fn the_refusal_of_a_suspended_user_names_the_user() {
    let (node, client) = Node::with_lake().await;
    let bo = bo(&node, Grant::new("reader", "lake", "", "")).await;
    client.suspend_user(SuspendUser::new("bo")).await.unwrap();
    bo.who_am_i().await.unwrap_err();
    assert_eq!(records(&client, |request| request.only_refused = true).await, ["bo   unauthenticated"]);
}
