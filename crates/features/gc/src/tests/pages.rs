//! Paged trees in collections, dumps and upgrades.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::extend::{finish, record};
use braid_catalog::testing::lake::{branch, expr, repo};
use braid_catalog::testing::scopes::ClientScope;
use braid_catalog::{
    CommitText, CommitTree, Folder, RepositoryRecord, SystemScope, get_commit_at, get_repository,
    set_retention, upgrade_repository,
};
use braid_feature_exchange::start_dump;
use braid_feature_exchange::testing::refs_dump::{dumped, made_again, request, restored};
use braid_tree::{FileId, Metarange, MetarangeKind};
use braid_types::{Code, GcOptions, GcState, MetarangeId, Random, SeededRandom};

use super::races::{collect_beside, steps};
use crate::control::insert_gc_run;
use crate::testing::bucket::{Bucket, DAY};

impl Bucket {
    /// Has a commit of 24 objects, and then one that adds `10a` in their middle.
    async fn paged() -> Arc<Self> {
        let bucket = Self::with_tiny_trees().await;
        bucket.fill(24).await;
        bucket.put("main", "10a").await;
        bucket.lake.commit("main").await;
        assert!(matches!(MetarangeKind::of(&bucket.tree("main").await), MetarangeKind::Root(2..)));
        bucket.lake.world.clock.advance(2 * DAY);
        bucket
    }

    async fn fill(&self, count: usize) {
        for number in 0..count {
            self.put("main", &format!("{number:02}")).await;
        }
        self.lake.commit("main").await;
    }

    async fn tree(&self, at: &str) -> MetarangeId {
        get_commit_at(&self.lake.catalog, &SystemScope, &repo(), &expr(at))
            .await
            .unwrap()
            .1
            .metarange
            .unwrap()
    }

    /// Returns a file and all below it. Panics if a page is missing.
    fn files_from(&self, file: FileId) -> BTreeSet<[u8; 32]> {
        let mut files = BTreeSet::from([*file.as_bytes()]);
        if let FileId::Metarange(id) = file {
            let listed = Metarange::decode(&id, self.lake.world.ranges.bytes(id.as_bytes())).unwrap();
            files.extend(listed.files().flat_map(|(file, _)| self.files_from(file)));
        }
        files
    }

    fn files(&self) -> BTreeSet<[u8; 32]> {
        self.lake.world.ranges.ids().into_iter().collect()
    }

    /// Returns the stored roots and pages.
    fn pages(&self) -> Vec<MetarangeId> {
        let all = self.files().into_iter().map(MetarangeId::from_bytes);
        all.filter(|id| MetarangeKind::of(id) != MetarangeKind::Flat).collect()
    }

    fn copies(&self) -> BTreeSet<MetarangeId> {
        self.lake
            .world
            .ranges
            .folder(Folder::FlatCopies)
            .files
            .lock()
            .keys()
            .map(|name| name.parse().unwrap())
            .collect()
    }

    async fn assert_only_the_head_is_left(&self) {
        assert_eq!(self.stored(), self.read("main").await.unwrap());
        assert_eq!(self.files(), self.files_from(self.tree("main").await.into()));
    }

    async fn has_pages(&self) -> bool {
        get_repository(&self.lake.catalog, &repo()).await.unwrap().has_pages
    }

    async fn commit_tree(&self, tree: MetarangeId) -> Result<(), Code> {
        let request = CommitTree { branch: branch("main"), tree, text: CommitText::new("tester", "tree") };
        self.lake
            .catalog
            .commit_tree(&SystemScope, &repo(), &request, &self.lake.by())
            .await
            .map(drop)
            .map_err(|error| error.code())
    }

    async fn set_first_version(&self) {
        let old = RepositoryRecord {
            format_version: 1,
            has_pages: false,
            ..get_repository(&self.lake.catalog, &repo()).await.unwrap()
        };
        let mut txn = self.lake.catalog.begin().await.unwrap();
        txn.put(record::repository::key(&repo()), old.encode());
        assert!(finish(txn, "test").await.unwrap().is_done());
    }
}

#[tokio::test]
async fn trees_that_grow_and_shrink_leave_exactly_the_files_of_the_head() {
    let (bucket, random): (_, &dyn Random) = (Bucket::paged().await, &SeededRandom::new(1));
    let mut kinds = Vec::new();
    for (round, share) in [200, 40, 0, 0, 90, 250, 120, 0, 250].into_iter().enumerate() {
        let present = bucket.lake.content("main").await;
        for (number, byte) in random.bytes::<24>().into_iter().enumerate() {
            let name = format!("{number:02}");
            match (present.contains_key(&name), byte < share) {
                (false, true) => bucket.put("main", &name).await,
                (true, false) => bucket.lake.delete("main", &name).await,
                _ => {}
            }
        }
        bucket.put("main", "10a").await;
        bucket.lake.commit("main").await;
        kinds.push(MetarangeKind::of(&bucket.tree("main").await));
        bucket.lake.world.clock.advance(2 * DAY);
        if round % 2 == 0 {
            bucket.collect(Duration::ZERO).await;
            bucket.assert_only_the_head_is_left().await;
        }
    }
    assert!(matches!(kinds[..], [.., MetarangeKind::Flat, MetarangeKind::Root(2..)]), "{kinds:?}");
}

#[tokio::test]
async fn a_collection_reads_only_the_changed_pages_of_a_new_commit() {
    let bucket = Bucket::paged().await;
    set_retention(&bucket.lake.catalog, &repo(), None, &bucket.lake.by()).await.unwrap();
    bucket.collect(DAY).await;
    let before = bucket.files().len();
    bucket.put("main", "05").await;
    bucket.lake.commit("main").await;
    // The pages that they replace are read too, which saves lookups in the ledger.
    let new_files = bucket.files().len() - before;
    let read = bucket.collect(DAY).await.files_read as usize;
    assert!((new_files..2 * new_files).contains(&read), "{read} for {new_files}");
}

#[tokio::test]
async fn a_lost_page_stops_the_collection() {
    let bucket = Bucket::paged().await;
    set_retention(&bucket.lake.catalog, &repo(), None, &bucket.lake.by()).await.unwrap();
    let lost = bucket.pages().into_iter().find(|id| !MetarangeKind::of(id).is_tree()).unwrap();
    bucket.lake.world.ranges.remove(lost.as_bytes());
    let before = (bucket.files(), bucket.stored());
    bucket.start(Duration::ZERO).await;
    assert!(bucket.run().await.unwrap().note.unwrap().contains(&format!("page '{lost}'")));
    assert_eq!((bucket.files(), bucket.stored()), before);
}

#[tokio::test]
async fn a_full_collection_finds_pages_that_were_never_published() {
    let bucket = Bucket::paged().await;
    let ranges = &bucket.lake.world.ranges;
    let pages: Vec<_> =
        bucket.pages().iter().map(|id| (*id.as_bytes(), ranges.bytes(id.as_bytes()))).collect();
    bucket.collect(Duration::ZERO).await;
    assert!(bucket.pages().len() < pages.len());
    pages.into_iter().for_each(|(id, file)| ranges.set(id, file));
    let options = GcOptions { quarantine_seconds: Some(0), full: true, ..GcOptions::default() };
    insert_gc_run(&bucket.lake.catalog, &ClientScope::default(), &repo(), &options, &bucket.lake.by())
        .await
        .unwrap();
    bucket.run().await.unwrap();
    bucket.assert_only_the_head_is_left().await;
}

#[tokio::test]
async fn a_dump_has_flat_copies_which_restore_the_pages_and_go_with_their_trees() {
    let bucket = Bucket::paged().await;
    let (lake, head, parent) = (&bucket.lake, bucket.tree("main").await, bucket.tree("main~1").await);
    dumped(lake).await;
    assert_eq!(bucket.copies(), [head].into());
    let mut dump = start_dump(&lake.catalog, &repo()).await.unwrap().of_all_commits(true);
    while dump.next().await.unwrap().is_some() {}
    assert_eq!(bucket.copies(), [head, parent].into());

    let pages = bucket.pages();
    pages.iter().for_each(|page| lake.world.ranges.remove(page.as_bytes()));
    made_again(lake).await;
    restored(lake, request(None)).await.unwrap();
    assert_eq!((bucket.pages(), bucket.has_pages().await), (pages, true));
    assert_eq!(bucket.read("main~1").await.unwrap().len(), 24);
    lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    assert_eq!(bucket.copies(), [head].into());
}

#[tokio::test]
async fn an_old_repository_is_paged_only_after_its_upgrade() {
    let bucket = Bucket::with_tiny_trees().await;
    bucket.set_first_version().await;
    bucket.fill(24).await;
    upgrade_repository(&bucket.lake.catalog, &repo(), &bucket.lake.by()).await.unwrap();
    assert_eq!((bucket.pages().len(), bucket.has_pages().await), (0, false));
    bucket.fill(1).await;
    assert!(MetarangeKind::of(&bucket.tree("main").await).is_root());
    assert!(bucket.has_pages().await);
    bucket.lake.world.clock.advance(2 * DAY);
    bucket.collect(Duration::ZERO).await;
    bucket.assert_only_the_head_is_left().await;
}

#[tokio::test]
async fn a_commit_can_name_a_root_where_pages_are_allowed_but_never_a_page() {
    let bucket = Bucket::paged().await;
    let page = bucket.pages().into_iter().find(|id| !MetarangeKind::of(id).is_tree()).unwrap();
    assert_eq!(bucket.commit_tree(page).await, Err(Code::MetarangeNotFound));
    assert_eq!(bucket.commit_tree(bucket.tree("main~1").await).await, Ok(()));
    bucket.set_first_version().await;
    assert_eq!(bucket.commit_tree(bucket.tree("main~1").await).await, Err(Code::PreconditionFailed));
}

mod long {
    use super::*;

    #[tokio::test]
    async fn after_a_crash_at_any_step_each_stored_page_is_complete() {
        for step in steps(13).step_by(3) {
            let bucket = Bucket::paged().await;
            let world = &bucket.lake.world;
            bucket.start(Duration::ZERO).await;
            world.fuse.set(step);
            if bucket.run().await.is_ok() {
                return assert!(step > 50);
            }
            world.fuse.off();
            for page in bucket.pages() {
                assert!(bucket.files_from(page.into()).is_subset(&bucket.files()), "step {step}");
            }
            world.clock.advance(DAY);
            assert_eq!(bucket.run().await.unwrap().state, GcState::Finished, "step {step}");
            bucket.assert_only_the_head_is_left().await;
        }
        panic!("the collection never ended");
    }

    #[tokio::test]
    async fn a_commit_at_any_step_keeps_the_dead_pages_that_it_makes_again_under_a_new_root() {
        for step in steps(7) {
            let bucket = Bucket::paged().await;
            let writer = bucket.clone();
            bucket.lake.delete("main", "10a").await;
            bucket.put("main", "23").await;
            let commit = async move {
                writer.lake.commit("main").await;
            };
            let Some(ended) = collect_beside(&bucket, step, commit).await else { return };
            assert_eq!(ended, Ok(GcState::Finished), "step {step}");
            assert_eq!(bucket.read("main").await.map(|found| found.len()), Ok(24), "step {step}");
        }
        panic!("the collection never ended");
    }
}
