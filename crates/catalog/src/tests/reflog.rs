//! The reflog: what it records, restoring a branch from it, and reading as of a time.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use braid_boxed::boxed;
use braid_types::{
    AttributeEdit, BranchName, Code, CommitId, Error, ManualClock, Result, TagName, Time, limits,
};

use super::attributes::pairs;
use super::commit_sets;
use super::lake::*;
use super::read_leases::leasing;
use super::refs_dump::{dumped, made_again, request, restored};
use super::world::World;
use crate::features::exchange::restore::from_backup::restore_from_backup;
use crate::maintenance::clean_up::clean_up;
use crate::maintenance::upgrade::begin_reflog;
use crate::operation::heads::tags::{create_tag, delete_tag};
use crate::operation::read::stat::{load_created_commit, resolve_ref};
use crate::operation::refs::attributes::{edit_ref_attributes, get_ref_attributes};
use crate::operation::refs::branches::creation::{make_branch, restore_branch};
use crate::operation::refs::branches::{ExpiryCondition, delete_branch, expire_branch, list_branches};
use crate::operation::refs::reflog::list_reflog;
use crate::operation::refs::repositories::get_repository;
use crate::operation::refs::settings::{set_branch_protection, set_retention};
use crate::record::reflog;
use crate::scope::SystemScope;
use crate::transaction::attempt::finish;
use crate::transaction::reflog::load_reflog_start;
use crate::transaction::write::Write;
use crate::view::scan_all;
use crate::*;

const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(24 * 3600);

impl Lake {
    /// Commits a new version of the object `a`.
    async fn commit_version(&self, on: &str, version: &str) -> CommitId {
        self.put(on, "a", version).await;
        self.commit(on).await
    }

    pub(super) async fn move_back(&self, on: &str, to: &str) {
        self.catalog.hard_reset(&SystemScope, &repo(), &branch(on), &expr(to), &self.by()).await.unwrap();
    }

    pub(super) async fn remove_branch(&self, name: &str) -> Option<CommitId> {
        delete_branch(&self.catalog, &SystemScope, &repo(), &branch(name), &self.by()).await.unwrap()
    }

    pub(super) async fn restore_branch(&self, name: &str) -> Result<CommitId> {
        Ok(restore_branch(&self.catalog, &SystemScope, &repo(), &branch(name), &self.by()).await?.head)
    }

    pub(super) async fn tag_for_a_moment(&self, name: &str, at: &str) {
        let name = TagName::new(name).unwrap();
        let tag =
            create_tag(&self.catalog, &SystemScope, &repo(), &name, &expr(at), &self.by()).await.unwrap();
        assert_eq!(
            delete_tag(&self.catalog, &SystemScope, &repo(), &name, &self.by()).await,
            Ok(Some(tag.commit))
        );
    }

    /// Removes all entries, as if an earlier release had made the moves.
    pub(super) async fn forget_moves(&self) {
        self.remove_rows(self.reflog_keys().await).await;
    }

    async fn reflog_keys(&self) -> Vec<bytes::Bytes> {
        let range = reflog::range(&get_repository(&self.catalog, &repo()).await.unwrap().id);
        scan_all(&self.catalog.snapshot().await.unwrap(), range, |key, _| Ok(key.clone())).await.unwrap()
    }

    async fn remove_rows(&self, keys: Vec<bytes::Bytes>) {
        let mut txn = self.catalog.begin().await.unwrap();
        keys.into_iter().for_each(|key| txn.delete(key));
        assert!(finish(txn, "test").await.unwrap().is_done());
    }

    /// Lists entries in pages of two.
    async fn listed(&self, filter: ReflogFilter<'_>) -> Result<Vec<ReflogEntry>> {
        let mut page = PageRequest { size: 2, ..PageRequest::default() };
        let mut entries = Vec::new();
        loop {
            let found = list_reflog(&self.catalog, &repo(), filter, &page).await?;
            assert!(found.next_token.is_empty() || found.items.len() == 2);
            entries.extend(found.items);
            if found.next_token.is_empty() {
                return Ok(entries);
            }
            page.token = found.next_token;
        }
    }

    async fn entries(&self, name: Option<&str>) -> Vec<ReflogEntry> {
        self.listed(ReflogFilter { name, accepts: &|_| true }).await.unwrap()
    }

    /// Returns a time between the last change and the next.
    fn moment(&self) -> Time {
        self.world.clock.advance(MINUTE);
        let moment = self.catalog.now();
        self.world.clock.advance(MINUTE);
        moment
    }

    async fn as_of(&self, name: &str, time: Time) -> Result<CommitId> {
        Ok(resolve_ref(&self.catalog, &SystemScope, &repo(), &expr(&format!("{name}@{{{time}}}")))
            .await?
            .commit)
    }

    /// Another process, whose clock stands at `time`.
    fn at_time(&self, time: Time) -> Self {
        let catalog =
            self.catalog_with(|parts| parts.kv = self.world.kv_with(Arc::new(ManualClock::at(time))));
        Self { catalog, world: self.world.clone() }
    }
}

fn lines(entries: &[ReflogEntry]) -> Vec<String> {
    entries.iter().map(|entry| format!("{} {}", entry.action.name(), entry.name)).collect()
}

#[track_caller]
fn assert_refused(result: Result<CommitId>, reason: &str) {
    let error = result.unwrap_err();
    assert!(error.code() == Code::InvalidArgument && error.message().contains(reason), "{error}");
}

#[tokio::test]
async fn every_way_to_move_a_ref_leaves_an_entry() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.commit_version("side", "1").await;
    let set = [commit_sets::merge(&lake, "side", "main"), commit_sets::tag("v1", "main")];
    lake.catalog.commit_set(&SystemScope, &set, &lake.by()).await.unwrap();
    lake.commit_version("side", "2").await;
    lake.catalog
        .cherry_pick(&SystemScope, &repo(), &lake.pick_request("main", "side"), &lake.by())
        .await
        .unwrap();
    lake.catalog.revert(&SystemScope, &repo(), &lake.pick_request("main", "main"), &lake.by()).await.unwrap();
    lake.move_back("main", "v1").await;
    lake.remove_branch("side").await;
    lake.tag_for_a_moment("side", "main").await;
    lake.restore_branch("side").await.unwrap();

    let all = lake.entries(None).await;
    let expected = "restore side, delete side, create side, delete side, reset main, revert main, cherry-pick main, \
        commit side, create v1, merge main, commit side, create side, create main";
    assert_eq!(lines(&all).join(", "), expected);
    assert_eq!([1, 2, 3].map(|at| all[at].kind), [RefKind::Tag, RefKind::Tag, RefKind::Branch]);
    assert!(all.iter().all(|entry| entry.user == "tester"));
    for name in ["main", "side"] {
        let own = lake.entries(Some(name)).await;
        assert_eq!(
            own,
            lake.listed(ReflogFilter { name: None, accepts: &|entry| entry.name == name }).await.unwrap()
        );
        assert_eq!(own[0].after, Some(lake.branch_head(name).await));
        assert!(own.windows(2).all(|pair| pair[0].before == pair[1].after), "{own:?}");
    }
    let unknown = lake.listed(ReflogFilter { name: Some("mai"), accepts: &|_| true }).await;
    assert_eq!(unknown.unwrap_err().code(), Code::RefNotFound);
}

#[tokio::test]
async fn a_restored_branch_has_its_last_head_and_its_attributes() {
    let lake = Lake::new().await;
    assert_eq!(lake.restore_branch("side").await.unwrap_err().code(), Code::BranchNotFound);
    lake.branch("side", "main").await;
    lake.remove_branch("side").await;
    make_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &expr("main"), true, &lake.by())
        .await
        .unwrap();
    let head = lake.commit_version("side", "1").await;
    let edit = AttributeEdit { set: pairs("team=ads"), ..AttributeEdit::default() };
    edit_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr("side"), &edit, &lake.by())
        .await
        .unwrap();
    assert_eq!(lake.restore_branch("side").await.unwrap_err().code(), Code::BranchExists);
    assert_eq!(lake.remove_branch("side").await, Some(head));

    let by = lake.by();
    for _ in 0..2 {
        assert_eq!(
            restore_branch(&lake.catalog, &SystemScope, &repo(), &branch("side"), &by).await.unwrap().head,
            head
        );
    }
    assert_eq!(lake.content("side").await, content([("a", "1")]));
    assert_eq!(
        get_ref_attributes(&lake.catalog, &SystemScope, &repo(), &expr("side")).await.unwrap(),
        edit.set
    );
    assert!(lake.record_of("side").await.hidden);
}

#[tokio::test]
async fn restoring_a_branch_passes_the_checks_of_creating_it() {
    let (lake, judge) = super::checks::judge::Judge::of(Lake::new().await);
    lake.side("main-2", "bad").await;
    lake.remove_branch("main-2").await;
    lake.guard().await;
    let refusal = lake.restore_branch("main-2").await.unwrap_err();
    assert_eq!(refusal.reason(), Some(braid_types::Reason::CheckFailed));
    assert_eq!(judge.seen(), ["pre-create-branch"]);
}

pub(super) struct Holds(pub(super) bool);

#[boxed]
impl ExpiryCondition for Holds {
    async fn check(
        &self,
        _: &mut Write,
        _: &RepositoryRecord,
        name: &BranchName,
        _: &BranchRecord,
    ) -> Result<()> {
        if self.0 { Ok(()) } else { Err(Error::new(Code::PreconditionFailed, name.as_str(), "it is in use")) }
    }
}

#[tokio::test]
async fn only_a_clean_and_unprotected_branch_expires() {
    let lake = Lake::new().await;
    for name in ["idle", "dirty", "guarded"] {
        lake.branch(name, "main").await;
    }
    lake.put("dirty", "a", "1").await;
    let protection = Protection::new(vec!["guarded".into()]).unwrap();
    set_branch_protection(&lake.catalog, &repo(), &protection, None, &lake.by()).await.unwrap();
    for (name, holds, expected) in [
        ("main", true, Err(Code::DefaultBranch)),
        ("dirty", true, Err(Code::DirtyBranch)),
        ("guarded", true, Err(Code::ProtectedBranch)),
        ("idle", false, Err(Code::PreconditionFailed)),
        ("idle", true, Ok(())),
    ] {
        let expired = expire_branch(&lake.catalog, &repo(), &branch(name), &Holds(holds), &lake.by()).await;
        assert_eq!(expired.map(drop).map_err(|error| error.code()), expected, "{name}");
    }
    assert_eq!(lines(&lake.entries(Some("idle")).await), ["expire idle", "create idle"]);
    lake.restore_branch("idle").await.unwrap();
}

#[tokio::test]
async fn a_list_of_branches_has_their_last_activity_without_a_read_for_each() {
    let lake = Lake::new().await;
    lake.commit_version("main", "1").await;
    let committed = lake.catalog.now();
    lake.moment();
    lake.branch("side", "main").await;
    let created = lake.catalog.now();
    lake.moment();
    lake.put("side", "b", "1").await;
    lake.seal("side").await;
    // A process reads the salt of page tokens once.
    lake.catalog.role_lease.token_salt().await.unwrap();
    let activity = async || {
        lake.world.counters.gets.store(0, Ordering::Relaxed);
        let page = list_branches(&lake.catalog, &repo(), "", &PageRequest::default()).await.unwrap();
        let times: Vec<_> = page.items.iter().map(|branch| branch.last_activity.unwrap()).collect();
        (times, lake.world.counters.gets.load(Ordering::Relaxed))
    };
    let (times, reads) = activity().await;
    assert_eq!(times, [committed, created]);

    dumped(&lake).await;
    made_again(&lake).await;
    restored(&lake, request(None)).await.unwrap();
    assert_eq!(
        activity().await,
        (vec![committed.whole_seconds(); 2], reads + 1),
        "a dump has only the commits' dates"
    );
}

#[tokio::test]
async fn a_ref_is_read_as_of_a_time_across_resets_and_deletions() {
    let lake = leasing(&Lake::new().await);
    let mut states = vec![(lake.moment(), None)];
    let first = lake.branch("side", "main").await;
    states.push((lake.moment(), Some(first)));
    let second = lake.commit_version("side", "1").await;
    states.push((lake.catalog.now(), Some(second)));
    let with_object = format!("side@{{{}}}", lake.moment());
    assert_eq!(lake.get(&with_object, "a").await.as_deref(), Some("1"));
    lake.move_back("side", "main").await;
    states.push((lake.moment(), Some(first)));
    lake.remove_branch("side").await;
    states.push((lake.moment(), None));
    for is_recreated in [false, true] {
        if is_recreated {
            lake.branch("side", &second.to_hex()).await;
            lake.put("side", "a", "uncommitted").await;
            states.push((lake.moment(), Some(second)));
        }
        for (time, expected) in &states {
            match expected {
                Some(commit) => assert_eq!(lake.as_of("side", *time).await, Ok(*commit)),
                None => assert_refused(lake.as_of("side", *time).await, "did not exist then"),
            }
        }
    }
    let now = format!("side@{{{}}}", lake.catalog.now());
    for at in [&with_object, &now] {
        assert_eq!(lake.get(at, "a").await.as_deref(), Some("1"));
        assert!(lake.content(&format!("{at}~1")).await.is_empty());
    }
}

#[tokio::test]
async fn the_date_that_a_log_shows_names_that_commit() {
    let lake = Lake::new().await;
    let before = lake.commit_version("main", "1").await;
    lake.world.clock.advance(MINUTE + Duration::from_millis(400));
    let made = lake.commit_version("main", "2").await;
    let date = load_created_commit(&lake.catalog, &repo(), made).await.unwrap().time;
    assert_eq!((date.nanos, lake.as_of("main", date).await), (0, Ok(made)));
    assert_eq!(lake.as_of("main", date.plus(Duration::from_millis(100))).await, Ok(before));
}

#[tokio::test]
async fn a_time_that_the_reflog_cannot_answer_is_an_error_that_says_why() {
    let lake = Lake::new().await;
    let created = lake.catalog.now();
    let head = lake.commit_version("main", "1").await;
    let transaction = "tx-00000000-0000-0000-0000-000000000000";
    lake.branch(transaction, "main").await;
    let early = lake.moment();
    assert_refused(lake.as_of("main", created.minus(MINUTE)).await, "before the reflog");
    assert_refused(lake.as_of("main", early.plus(DAY)).await, "in the future");
    assert_refused(lake.as_of(&head.to_hex(), early).await, "never moves");
    assert_refused(lake.as_of(transaction, early).await, "transaction");
    assert_eq!(lake.as_of("never", early).await.unwrap_err().code(), Code::RefNotFound);

    lake.forget_moves().await;
    begin_reflog(&lake.catalog).await.unwrap();
    let snapshot = lake.catalog.snapshot().await.unwrap();
    let repository = get_repository(&lake.catalog, &repo()).await.unwrap();
    assert_eq!(load_reflog_start(&snapshot, &repository).await, Ok(lake.catalog.now()));
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    let upgraded = lake.moment();
    assert_eq!(lake.as_of("main", upgraded).await, Ok(head));
    lake.commit_version("main", "2").await;
    assert_eq!(lake.as_of("main", upgraded).await, Ok(head));

    let (known, later) = (lake.reflog_keys().await, lake.moment());
    lake.commit_version("main", "3").await;
    lake.remove_rows(lake.reflog_keys().await.into_iter().filter(|key| !known.contains(key)).collect()).await;
    assert_refused(lake.as_of("main", later).await, "ambiguous");
}

#[tokio::test]
async fn entries_keep_their_order_whatever_the_clocks_say() {
    let year = 365 * DAY;
    for (is_ahead, error) in [(false, MINUTE), (true, MINUTE), (false, year), (true, year)] {
        let lake = Lake::new().await;
        lake.world.clock.advance(2 * year);
        let first = lake.commit_version("main", "1").await;
        let before = lake.moment();
        lake.commit_version("main", "2").await;
        let now = lake.catalog.now();
        let wrong = lake.at_time(if is_ahead { now.plus(error) } else { now.minus(error) });
        wrong.move_back("main", "main~1").await;
        wrong.branch("side", "main").await;
        lake.remove_branch("side").await;
        lake.world.clock.advance(Duration::from_secs(1));
        let doubtful = if is_ahead { lake.catalog.now() } else { before };
        let last = lake.commit_version("main", "3").await;
        let after = lake.moment();

        let entries = lake.entries(Some("main")).await;
        assert_eq!(lines(&entries)[..3], ["commit main", "reset main", "commit main"]);
        assert_eq!(lines(&lake.entries(Some("side")).await), ["delete side", "create side"]);
        assert_eq!(lake.as_of("main", after).await, Ok(last));
        if error == year {
            assert_refused(lake.as_of("main", doubtful).await, "wrong clock");
        } else {
            assert!(entries.is_sorted_by(|newer, older| newer.time >= older.time));
            assert_eq!(lake.as_of("main", before).await, Ok(first));
        }
    }
}

#[tokio::test]
async fn old_entries_are_removed_unless_a_rule_needs_them() {
    let lake = Lake::new().await;
    let head = lake.commit_version("main", "1").await;
    let early = lake.moment();
    let rules =
        RetentionRules { default_days: 1, branches: [(branch("main"), 2 * limits::REFLOG_DAYS)].into() };
    set_retention(&lake.catalog, &repo(), Some(&rules), &lake.by()).await.unwrap();
    lake.world.clock.advance(DAY * 2 * limits::REFLOG_DAYS);
    let late = lake.moment();
    lake.commit_version("main", "2").await;
    lake.clean_up().await;
    assert_eq!(lake.as_of("main", early).await, Ok(head));

    set_retention(&lake.catalog, &repo(), None, &lake.by()).await.unwrap();
    clean_up(&lake.at_time(late.plus(DAY * 2 * limits::REFLOG_DAYS)).catalog).await.unwrap_err();
    assert_eq!(lake.entries(None).await.len(), 3, "a wrong clock removes nothing");
    lake.clean_up().await;
    assert_eq!(lake.reflog_keys().await.len(), 3, "the start, and the two rows of the last commit");
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    assert_eq!(lake.as_of("main", late).await, Ok(head));
}

#[tokio::test]
async fn the_reflog_is_restored_from_a_backup_but_not_from_a_dump_and_goes_with_its_repository() {
    let lake = Lake::new().await;
    let head = lake.commit_version("main", "1").await;
    let early = lake.moment();
    lake.commit_version("main", "2").await;
    let original = get_repository(&lake.catalog, &repo()).await.unwrap();

    let world = World::new().await;
    let other = Lake { catalog: world.catalog(), world };
    other.world.clock.advance(DAY);
    restore_from_backup(&other.catalog, &lake.catalog, &original, repo()).await.unwrap();
    assert_eq!(other.entries(None).await, lake.entries(None).await);
    assert_eq!(other.as_of("main", early).await, Ok(head));

    dumped(&lake).await;
    made_again(&lake).await;
    restored(&lake, request(None)).await.unwrap();
    assert_eq!(lake.entries(Some("main")).await, []);
    assert_refused(lake.as_of("main", early).await, "before the reflog");
    lake.clean_up().await;
    let snapshot = lake.catalog.snapshot().await.unwrap();
    assert_eq!(scan_all(&snapshot, reflog::range(&original.id), |_, _| Ok(())).await, Ok(vec![]));
}
