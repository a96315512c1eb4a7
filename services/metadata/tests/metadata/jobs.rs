//! Who may see and cancel which jobs.

use braid_client::{
    CancelJob, Client, GetJob, ImportSource, ImportSourceKind, ImportStatus, ListJobs, StartGc, StartImport,
};
use braid_types::{Code, GcOptions};
use futures::TryStreamExt;

use super::contract::statement;
use super::ref_guards::user;
use super::support::*;

/// Returns the id of an import that has failed, because its source is empty.
async fn failed_import(client: &Client, on: &str) -> String {
    let source = ImportSource {
        kind: ImportSourceKind::Prefix,
        uri: "s3://theirs/empty/".into(),
        destination: "in/".into(),
    };
    let start = StartImport {
        repository: lake(),
        branch: branch(on),
        sources: vec![source],
        commit: None,
        allow_empty: false,
    };
    let id = client.start_import(start).await.unwrap().id;
    while client.get_import(&lake(), id).await.unwrap().status == ImportStatus::Running {
        tokio::task::yield_now().await;
    }
    format!("import:lake:{id}")
}

/// Returns the ids of all jobs except upkeep, from pages of one job.
async fn ids(client: &Client) -> Vec<String> {
    let request = ListJobs { include_ended: true, page_size: Some(1), ..ListJobs::default() };
    let jobs: Vec<_> = client.jobs(request).try_collect().await.unwrap();
    jobs.into_iter().filter(|job| job.kind != "upkeep").map(|job| job.id).collect()
}

#[tokio::test]
async fn each_kind_of_job_needs_the_permissions_of_its_own_requests() {
    let (node, _client) = Node::with_lake().await;
    let import = format!("import:lake:{}", "a".repeat(32));
    for (id, to_see, to_cancel) in [
        ("gc:lake", "retention:GetGarbageCollectionRules", "braid:DeleteData"),
        ("delete:lake", "fs:DeleteRepository", "braid:DeleteData"),
        ("delete:absent", "fs:DeleteRepository", "fs:DeleteRepository"),
        (&import, "fs:ReadBranch", "fs:ImportCancel"),
        ("fold:lake:main", "braid:CommitBranch", "braid:CommitBranch"),
        ("hooks:lake", "ci:ReadAction", "branches:SetBranchProtectionRules"),
        ("webhook:lake:hook", "braid:ManageWebhooks", "braid:ManageWebhooks"),
        ("backup:name", "braid:ListBackups", "braid:ManageBackups"),
        ("upkeep:packs:lake", "braid:ReadCluster", "braid:ManageCluster"),
    ] {
        let without = async |action| {
            node.client_with_policy(&[statement("allow", &["*"], "*"), statement("deny", &[action], "*")])
                .await
        };
        let refused = without(to_see).await.get_job(GetJob::new(id)).await.unwrap_err();
        assert_eq!((refused.code(), refused.subject()), (Code::PermissionDenied, to_see), "{id}");
        let refused = without(to_cancel).await.cancel_job(CancelJob::new(id)).await.unwrap_err();
        assert_eq!((refused.code(), refused.subject()), (Code::PermissionDenied, to_cancel), "{id}");
    }
}

#[tokio::test]
async fn the_jobs_of_other_branches_and_of_hidden_paths_are_hidden() {
    let (node, client) = Node::with_lake().await;
    branch_from(&client, "dev", "main").await;
    let on_dev = failed_import(&client, "dev").await;
    let on_main = failed_import(&client, "main").await;
    client.start_gc(StartGc { repository: lake(), options: GcOptions::default() }).await.unwrap();
    let mut all = ["gc:lake", &on_dev, &on_main];
    all.sort_unstable();
    assert_eq!(ids(&client).await, all);

    let bo = user(&node, "bo", &[["reader", "dev", ""]]).await;
    assert_eq!(ids(&bo).await, ["gc:lake", &on_dev], "every reader may see the status of GC");
    assert_eq!(code(bo.get_job(GetJob::new(&on_main)).await), Code::SettingNotFound);
    assert!(bo.get_job(GetJob::new(&on_dev)).await.unwrap().error.unwrap().contains("theirs"));

    let cy = user(&node, "cy", &[["writer", "dev", "open/"]]).await;
    assert_eq!(ids(&cy).await, ["gc:lake"]);
    assert_eq!(code(cy.get_job(GetJob::new(&on_dev)).await), Code::SettingNotFound);
    assert_eq!(code(cy.cancel_job(CancelJob::new(&on_dev)).await), Code::SettingNotFound);

    let mut only_dev = statement("allow", &["fs:*"], "*");
    only_dev["condition"] = serde_json::json!({"StringLike": {"braid:Ref": ["dev"]}});
    let limited = node.client_with_policy(&[only_dev]).await;
    assert_eq!(code(limited.cancel_job(CancelJob::new(&on_main)).await), Code::SettingNotFound);
    assert_eq!(code(limited.cancel_job(CancelJob::new(&on_dev)).await), Code::PreconditionFailed);
}
