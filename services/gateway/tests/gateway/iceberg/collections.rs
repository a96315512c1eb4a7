use std::time::Duration;

use braid_metadata::GcRequests;
use braid_types::{GcOptions, GcState, GcStatus};
use braid_wire::{GetGcStatus, StartGc};
use serde_json::Value::Null;
use serde_json::json;

use super::{Lake, key};

impl Lake {
    /// Runs a collection after `seconds`. Returns the names of the data files that are left.
    pub(super) async fn collect(&self, seconds: u64, quarantine: u64) -> (String, GcStatus) {
        self.installed.clock.advance(Duration::from_secs(seconds));
        let (service, caller, repository) =
            (&self.installed.service, self.installed.caller(), || "name".parse().unwrap());
        let options = GcOptions { quarantine_seconds: Some(quarantine), ..GcOptions::default() };
        let mut status =
            service.start_gc(&caller, StartGc { repository: repository(), options }).await.unwrap();
        while matches!(status.state, GcState::Marking | GcState::Deleting) {
            tokio::task::yield_now().await;
            status = service.get_gc_status(&caller, GetGcStatus { repository: repository() }).await.unwrap();
        }
        assert_eq!(status.state, GcState::Finished, "{status:?}");
        let files = self.installed.objects.list_all("braid.local/name/_braid/tables/").await.unwrap();
        let names: Vec<_> = files.iter().filter_map(|file| Some(file.key.split_once("/data/")?.1)).collect();
        (names.join(" "), status)
    }
}

#[tokio::test]
async fn a_file_goes_after_grace_and_quarantine_unless_a_commit_or_a_staged_entry_reaches_it() {
    let lake = Lake::new().await;
    lake.branch("job").await;
    lake.append("job", "job").await;
    lake.stage("main", "append", "staged").await;
    lake.prepare("main", "append", "lost").await;
    assert_eq!(lake.collect(59, 0).await.0, "a job lost staged");
    assert_eq!(lake.collect(1, 100).await.0, "a job lost staged");
    assert_eq!(lake.collect(99, 100).await.0, "a job lost staged");
    assert_eq!(lake.collect(1, 100).await.0, "a job staged");

    lake.ok("DELETE /branches/job", Null).await;
    assert_eq!(lake.collect(1, 0).await.0, "a job staged");
    lake.ok("PUT /settings/gc_rules", json!({"default_retention_days": 1, "branches": []})).await;
    assert_eq!(lake.collect(2 * 24 * 3600, 0).await.0, "a staged");
    assert_eq!(lake.files("main").await, "a staged");
}

#[tokio::test]
async fn an_entry_at_any_path_keeps_its_files_and_registering_garbage_restarts_its_quarantine() {
    let lake = Lake::new().await;
    lake.stage("main", "append", "b").await;
    let register =
        json!({"name": "again", "metadata-location": lake.load("main").await["metadata-location"]});
    lake.ok("POST /branches/main/objects/copy?dest_path=archive/t", json!({"src_path": "_tables/db/t"}))
        .await;
    lake.ok("DELETE main/namespaces/db/tables/t?purgeRequested=true", Null).await;
    assert_eq!(lake.collect(60, 0).await.0, "a b");
    lake.ok("POST main/namespaces/db/register", register.clone()).await;
    lake.ok("DELETE main/namespaces/db/tables/again", Null).await;
    lake.ok("DELETE /branches/main/objects?path=archive/t", Null).await;
    assert_eq!(lake.collect(1, 100).await.0, "a b");
    lake.ok("POST main/namespaces/db/register", register.clone()).await;
    lake.ok("DELETE main/namespaces/db/tables/again", Null).await;
    assert_eq!(lake.collect(100, 100).await.0, "a b");
    assert_eq!(lake.collect(3600, 100).await.0, "a b", "a registration may take an hour");
    assert_eq!(lake.collect(100, 100).await.0, "a");
    assert_eq!(lake.status("POST main/namespaces/db/register", register).await, 400);
}

#[tokio::test]
#[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
async fn a_table_with_a_file_that_cannot_be_read_keeps_all() {
    let lake = Lake::new().await;
    let list =
        lake.load("main").await["metadata"]["snapshots"][0]["manifest-list"].as_str().unwrap().to_owned();
    lake.installed.objects.delete(key(&list)).await.unwrap();
    let (files, status) = lake.collect(60, 0).await;
    assert_eq!((&*files, status.note.unwrap().contains("cannot be read")), ("a", true));
}
