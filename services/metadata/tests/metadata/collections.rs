//! Guards of garbage collection that depend on the object store or on permissions.

use std::sync::Arc;
use std::time::Duration;

use braid_client::{
    BranchExpiryRule, Client, CreateRepository, GetBranchExpiry, GetGcStatus, PlanGc, SetBranchExpiry,
    StartGc,
};
use braid_objects::{
    Buckets, Durability, FastCopies, MemoryStore, ObjectStore, Prefixed, PutOptions, SingleStore, StoreSet,
};
use braid_types::{Code, GcOptions, GcState, GcStatus, ManualClock};
use futures::TryStreamExt;

use super::audit::records;
use super::rights::bo_denied;
use super::support::*;
use braid_metadata::Settings;

pub(super) async fn collect(client: &Client) -> GcStatus {
    let mut status =
        client.start_gc(StartGc { repository: lake(), options: GcOptions::default() }).await.unwrap();
    while matches!(status.state, GcState::Marking | GcState::Deleting) {
        status = client.get_gc_status(GetGcStatus { repository: lake() }).await.unwrap();
    }
    status
}

#[tokio::test]
async fn a_node_whose_clock_the_store_does_not_confirm_collects_nothing() {
    let of_store = Arc::new(ManualClock::at(START));
    let stores = Arc::new(SingleStore::new(Arc::new(MemoryStore::new(of_store.clone()))));
    let node = Installation::new().with_stores(stores).start(Settings::default()).await;
    let (client, hour) = (node.client(), Duration::from_secs(3600));
    create_lake(&client).await;
    for (clock, state) in [
        (&node.installation.clock, GcState::Failed),
        (&of_store, GcState::Finished),
        (&of_store, GcState::Failed),
    ] {
        clock.advance(hour);
        let status = collect(&client).await;
        assert_eq!(
            (status.state, status.note.is_some_and(|note| note.contains("clock"))),
            (state, state == GcState::Failed)
        );
    }
}

#[tokio::test]
async fn old_copies_of_inline_objects_go_whatever_the_options() {
    let (node, client) = Node::with_lake().await;
    let namespace = client.get_repository(&lake()).await.unwrap().storage_namespace;
    let key = |name: &str| format!("{}/_braid/inline/1/{name}", &namespace["s3://".len()..]);
    let (objects, [own, other]) = (&node.installation.objects, ["copy", "data/theirs"].map(key));
    for key in [&own, &other] {
        objects.put(key, "x".into(), PutOptions::default()).await.unwrap();
    }
    collect(&client).await;
    let deleted = async {
        while objects.head(&own).await.is_ok() {
            tokio::task::yield_now().await;
        }
    };
    tokio::time::timeout(TIMEOUT, deleted).await.unwrap();
    objects.head(&other).await.unwrap();
}

#[derive(Debug)]
struct InMemory(Arc<MemoryStore>);

impl Buckets for InMemory {
    fn bucket(&self, name: &str) -> Arc<dyn ObjectStore> {
        Arc::new(Prefixed::new(self.0.clone(), format!("{name}/")))
    }
}

#[tokio::test]
async fn no_repository_is_created_where_another_keeps_express_data_or_copies() {
    const FAST: &str = "s3://fast--use1-az4--x-s3";
    let installation = Installation::new();
    let copies =
        FastCopies { storage: format!("{FAST}/copies").parse().unwrap(), durability: Durability::Durable };
    let stores = StoreSet::new(None, Some(Arc::new(InMemory(installation.objects.clone()))));
    let stores = stores.with_fast_copies(Some(copies)).with_data_in(Some(FAST.parse().unwrap()));
    let node = installation.with_stores(Arc::new(stores)).start(Settings::default()).await;
    let client = node.client();
    let create = async |name, namespace: String| {
        let create = CreateRepository {
            name: repository(name),
            storage_namespace: Some(namespace),
            default_branch: None,
        };
        client.create_repository(create).await
    };
    create("lake", "s3://ours/lake".into()).await.unwrap();
    create("pond", format!("{FAST}/ours/pond")).await.unwrap();
    for taken in [format!("{FAST}/ours/lake"), format!("{FAST}/copies/ours/lake"), "s3://ours/pond".into()] {
        assert_eq!(code(create("other", taken).await), Code::NamespaceInUse);
    }
}

#[tokio::test]
async fn a_plan_names_no_folder_and_no_share_to_a_user_who_may_not_list_everything() {
    let (node, client) = Node::with_lake().await;
    let limited = bo_denied(&node, "fs:ListObjects", "arn:lakefs:fs:::repository/lake/object/hr/*").await;
    let job = branch_from(&client, "job", "main").await;
    for content in ["data", "newer"] {
        node.write(&client, &job, "hr/salaries", content).await;
        commit(&client, &job, "Salaries").await.unwrap();
    }
    client
        .set_retention(&lake(), braid_client::Retention { default_days: 1, branches: Vec::new() })
        .await
        .unwrap();
    node.installation.clock.advance(Duration::from_secs(30 * 24 * 3600));
    for (user, sees_shares) in [(&client, true), (&limited, false)] {
        let request = PlanGc { repository: lake(), full: false, by_ref: true, tried_retention: None };
        let plan = user.plan_gc(request).try_collect::<Vec<_>>().await.unwrap().pop().unwrap();
        assert_eq!(
            [plan.by_prefix.len(), plan.by_commit.len(), plan.by_ref.len()].map(|count| count > 0),
            [sees_shares; 3]
        );
        assert!(plan.total.bytes >= 4);
    }
}

#[tokio::test]
async fn only_who_may_delete_every_branch_lets_them_expire_and_the_audit_log_has_each() {
    let (node, client) = Node::with_lake().await;
    let rules = || SetBranchExpiry::new(lake(), vec![BranchExpiryRule::new("job-*", 2_u32)]);
    let bo = bo_denied(&node, "fs:DeleteBranch", "arn:lakefs:fs:::repository/lake/branch/job-2").await;
    assert_eq!(code(bo.set_branch_expiry(rules()).await), Code::PermissionDenied);
    bo.set_branch_expiry(SetBranchExpiry::new(lake(), Vec::new())).await.unwrap();
    let expiry = client.set_branch_expiry(rules()).await.unwrap();
    assert_eq!(client.get_branch_expiry(GetBranchExpiry::new(lake())).await.unwrap(), expiry);

    let job = branch_from(&client, "job-1", "main").await;
    node.write(&client, &job, "a", "data").await;
    commit(&client, &job, "a").await.unwrap();
    node.installation.clock.advance(Duration::from_secs(2 * 24 * 3600));
    let request = PlanGc { repository: lake(), full: false, by_ref: true, tried_retention: None };
    let plan = client.plan_gc(request).try_collect::<Vec<_>>().await.unwrap().pop().unwrap();
    assert_eq!((plan.by_ref[0].name.as_str(), plan.by_ref[0].bytes), ("job-1", 4));
    assert_eq!((&plan.idle_branches[0].name, plan.idle_branch_count), (&job, 1));

    assert_eq!(collect(&client).await.state, GcState::Finished);
    assert_eq!(code(client.get_branch(&lake(), &job).await), Code::BranchNotFound);
    assert_eq!(records(&client, |request| request.user = "(gc)".into()).await, ["(gc) fs:DeleteBranch  ok"]);
}
