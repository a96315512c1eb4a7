//! Collections under faults, restarts and restores.

use std::time::Duration;

use braid_client::{DeleteRepository, DumpRefs, GetGcStatus, RestoreRefs, StartGc};
use braid_objects::{Failure, ObjectStore, Operation, PutOptions};
use braid_types::{GcOptions, GcState, GcStatus};
use futures::TryStreamExt;

use super::{DAY, Model, PLACES, workers};
use crate::support::*;

const FOLDERS: [&str; 7] =
    ["", "_braid/pages/", "lake/_lakefs/", "pond/_lakefs/", "_braid/packs/", "_braid/gc/", "/data/"];
const FAULTS: [(Operation, Failure); 7] = [
    (Operation::Get, Failure::FlippedBit),
    (Operation::Get, Failure::Unavailable),
    (Operation::Head, Failure::Unavailable),
    (Operation::List, Failure::Unavailable),
    (Operation::Put, Failure::LostReply),
    (Operation::Delete, Failure::LostReply),
    (Operation::Delete, Failure::LostRequest),
];

impl Model {
    /// Replaces the node with one that has nothing in its caches.
    async fn restart(&mut self) {
        let node = workers::start_node(&self.node.installation, &self.tasks).await;
        self.client = node.client();
        let old = std::mem::replace(&mut self.node, node);
        old.stop();
        old.stopped().await;
    }

    /// Runs a collection to its end. The faults pass when it has stopped for them once.
    async fn run_collection(&mut self, name: &str) -> GcStatus {
        let options = GcOptions {
            quarantine_seconds: Some(self.any(&[0, 0, 3600])),
            full: self.any(&[false, true]),
            ..GcOptions::default()
        };
        self.client.start_gc(StartGc { repository: repository(name), options }).await.unwrap();
        let (mut has_stopped, mut has_waited) = (false, false);
        loop {
            let status =
                self.client.get_gc_status(GetGcStatus { repository: repository(name) }).await.unwrap();
            if matches!(status.state, GcState::Finished | GcState::Failed) {
                self.faulty.heal();
                self.note(
                    "collections that met a fault",
                    (has_stopped || status.state == GcState::Failed).into(),
                );
                self.note("deleted objects", status.deleted.objects);
                return status;
            }
            // A run waits for a lost deletion by its own timer, and the next one by the clock.
            let is_waiting = status.note.as_ref().is_some_and(|note| note.starts_with("it waits for"))
                && !std::mem::replace(&mut has_waited, true);
            if is_waiting {
                self.restart().await;
            }
            if status.note.is_some() && (!std::mem::replace(&mut has_stopped, true) || is_waiting) {
                self.faulty.heal();
                self.node.installation.clock.advance(Duration::from_secs(600));
            }
            tokio::time::sleep(Duration::from_millis(2)).await;
        }
    }

    #[expect(clippy::disallowed_methods, reason = "the test deletes from its own store")]
    pub(super) async fn collect(&mut self, name: &'static str) {
        let (before, objects) = (self.history(name).await.unwrap(), self.node.installation.objects.clone());
        self.node.installation.clock.advance(self.any(&[Duration::ZERO, DAY / 2, 2 * DAY]));
        let tree = self
            .head(PLACES[2])
            .await
            .commit
            .metarange
            .map(|tree| format!("ours/pond/{}", braid_tree::FileId::from(tree).key()));
        match (self.any(&[0, 0, 1, 1, 2]), tree) {
            (1, _) => {
                self.restart().await;
                let (operation, failure) = self.any(&FAULTS);
                self.faulty.fail_on(self.any(&FOLDERS), operation, self.any(&[1, 2, 1000]), failure);
                self.run_collection(name).await;
            }
            (2, Some(tree)) => {
                self.restart().await;
                let file = objects.get(&tree, None).await.unwrap();
                objects.delete(&tree).await.unwrap();
                self.run_collection(name).await;
                objects.put(&tree, file, PutOptions::default()).await.unwrap();
            }
            _ => {
                let status = self.run_collection(name).await;
                assert_eq!(status.state, GcState::Finished, "{status:?}");
            }
        }
        self.note("collections", 1);
        self.restart().await;
        self.faulty.fail_on("_braid/packs/", Operation::Get, self.any(&[0, 1000]), Failure::FlippedBit);
        assert!(
            self.history(name).await.ok().is_none_or(|during| during == before),
            "a fault changed history"
        );
        self.faulty.heal();
        assert_eq!(self.history(name).await.unwrap(), before, "a collection changed history");
        self.check_commits().await;
    }

    /// Dumps a repository, perhaps collects it, deletes it and restores it.
    pub(super) async fn restore(&mut self, name: &'static str) {
        for place in PLACES.into_iter().filter(|place| place.0 == name) {
            self.commit(place, true).await;
        }
        let before = self.history(name).await.unwrap();
        self.client.dump_refs(DumpRefs::new(repository(name))).try_collect::<Vec<_>>().await.unwrap();
        if self.any(&[false, true]) {
            self.collect(name).await;
        }
        self.client.delete_repository(DeleteRepository::new(repository(name))).await.unwrap();
        let restore = RestoreRefs {
            repository: repository(name),
            manifest: None,
            storage_namespace: Some(format!("s3://ours/{name}")),
            default_branch: None,
            take_over: false,
        };
        self.client.restore_refs(restore).try_collect::<Vec<_>>().await.unwrap();
        self.note("restores", 1);
        assert_eq!(self.client.get_retention(&repository(name)).await.unwrap().default_days, 1);
        assert_eq!(self.history(name).await.unwrap(), before, "a restore changed history");
        self.check_commits().await;
    }
}
