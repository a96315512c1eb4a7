//! What must hold: nothing acknowledged is lost, each job ends, and the garbage goes.

use std::collections::BTreeMap;
use std::time::Duration;

use braid_catalog::{
    ListRequest, Listing, SystemScope, load_created_commit, open_object_cursor, resolve_ref,
};
use braid_feature_admin::{FsckEvent, FsckRequest, JobFilter, scan_jobs, start_fsck};
use braid_feature_exchange::{ImportState, load_import};
use braid_policy::PathFilter;
use braid_types::Result;
use tokio::time::{Instant, sleep};

use super::steps::{IMPORTED, MAIN, PATIENCE, User, insist, lake, reference};

impl User {
    pub(super) async fn wait_for_jobs(&mut self, kinds: &[&str]) {
        let begun = Instant::now();
        for kind in kinds {
            let filter = JobFilter { kind: Some(kind), ..JobFilter::default() };
            while let Some(job) =
                insist!(self, |node, _by| scan_jobs(node.metadata.catalog(), filter).await).unwrap().pop()
            {
                assert!(begun.elapsed() < PATIENCE, "a job of the kind {kind} never ends: {job:?}");
                sleep(Duration::from_secs(7)).await;
            }
        }
    }

    pub(super) async fn check_imports(&mut self) {
        for id in std::mem::take(&mut self.model.imports) {
            let import =
                insist!(self, |node, _by| load_import(node.metadata.catalog(), &lake(), id).await).unwrap();
            assert!(
                matches!(import.state, ImportState::Finished { .. }),
                "an import has not finished: {:?}",
                import.state
            );
            assert_eq!(import.objects, IMPORTED, "the objects of an import");
        }
    }

    /// Returns the address of each path on `main`, and the key of the top of its tree.
    pub(super) async fn read_main(&mut self) -> Result<(BTreeMap<String, String>, Option<String>)> {
        let (listed, tree) = insist!(self, |node, _by| {
            let catalog = node.metadata.catalog();
            let listed = open_object_cursor(
                catalog,
                &SystemScope,
                &PathFilter::ALL,
                &lake(),
                &reference(MAIN),
                &ListRequest::default(),
            )
            .await?
            .next_items(100)
            .await?;
            let head = resolve_ref(catalog, &SystemScope, &lake(), &reference(MAIN)).await?.commit;
            Ok((listed, load_created_commit(catalog, &lake(), head).await?.metarange))
        })?;
        let found = listed.into_iter().filter_map(|item| match item {
            Listing::Object(object) => Some((object.path.to_string(), object.entry.address)),
            Listing::CommonPrefix(_) => None,
        });
        Ok((found.collect(), tree.map(|tree| format!("_lakefs/{}", tree.to_hex()))))
    }

    /// `main` has what was acknowledged, and the bucket has its data and the top of its tree.
    pub(super) async fn check_main(&mut self) {
        let (found, tree) =
            self.read_main().await.unwrap_or_else(|error| panic!("main cannot be read: {error}"));
        assert_eq!(found, self.model.main, "the objects on main");
        let buckets = self.installation.store.buckets.lock();
        for key in self.model.main.values().chain(&tree) {
            assert!(
                buckets.objects.contains_key(&format!("lake/sales/{key}")),
                "an acknowledged commit has lost {key}"
            );
        }
    }

    async fn check_trees(&mut self) {
        self.installation.restart_all().await;
        self.check_main().await;
        let fault = self.find_fault().await;
        assert!(fault.is_none(), "fsck finds {fault:?}");
    }

    pub(super) async fn find_fault(&mut self) -> Option<FsckEvent> {
        let node = self.any_node().await;
        let mut fsck = start_fsck(
            node.metadata.catalog(),
            &SystemScope,
            &lake(),
            &FsckRequest { reference: None, history: true },
        )
        .await
        .unwrap();
        while let Some(event) = fsck.next().await.unwrap() {
            if matches!(event, FsckEvent::Fault(_)) {
                return Some(event);
            }
        }
        None
    }

    /// The faults have stopped, but an object may still be stuck.
    pub(super) async fn check_end(&mut self) {
        self.installation.start_all().await;
        self.pass_days().await;
        self.check_main().await;
        self.delete_backups().await;
        // The first run lets branches expire, and ends the grace of uncommitted uploads.
        for _ in 0..2 {
            self.start_gc().await;
            self.pass_days().await;
        }
        self.check_trees().await;
        let buckets = self.installation.store.buckets.lock();
        let stuck = buckets.stuck.as_ref().map_or("", |(name, _)| name);
        for (address, was_committed) in &self.model.uploads {
            let name = format!("lake/sales/{address}");
            let may_stay = self.model.main.values().any(|live| live == address)
                || name == stuck
                || (*was_committed && stuck.contains("/_lakefs/") && !self.erased.contains(address));
            assert!(
                may_stay || !buckets.objects.contains_key(&name),
                "garbage is left: {address}, beside '{stuck}'"
            );
        }
    }
}
