//! Pull requests.

use std::time::Duration;

use braid_catalog::extend::Approval;
use braid_catalog::testing::lake::*;
use braid_catalog::{
    NameFilter, PageRequest, RequestContext, SystemScope, UserId, delete_repository, get_commit_at,
    set_read_only,
};
use braid_tree::Strategy;
use braid_types::{Code, PullId, Result, limits};
use braid_wire::{CreatePullRequest, PullRequestFilter, PullRequestStatus, UpdatePullRequest};

use crate::pulls::comments::{insert_comment, remove_comment, scan_comments};
use crate::pulls::merge::{MergePull, publish_pull_merge};
use crate::pulls::numbers::complete_pull_numbers;
use crate::pulls::record::{PullRecord, PullState};
use crate::pulls::reviews::{Review, approve_pull, load_approvals};
use crate::pulls::{create_pull, get_pull, list_pulls, update_pull};
use crate::testing::pulls::{
    create, create_without_numbers, creation, merge, merging, proposed, updating, write_without_number,
};

async fn update(lake: &Lake, update: UpdatePullRequest) -> Result<PullRecord> {
    update_pull(&lake.catalog, &update, &lake.by()).await
}

async fn set_open(lake: &Lake, id: PullId, open: bool) -> Result<PullRecord> {
    let status = if open { PullRequestStatus::Open } else { PullRequestStatus::Closed };
    update(lake, UpdatePullRequest { status: Some(status), ..updating(id) }).await
}

async fn state(lake: &Lake, id: PullId) -> PullState {
    get_pull(&lake.catalog, &repo(), id).await.unwrap().state
}

async fn listed(lake: &Lake, filter: PullRequestFilter) -> Vec<PullId> {
    let page = list_pulls(&lake.catalog, &repo(), filter, "", &PageRequest::default()).await.unwrap();
    page.items.into_iter().map(|record| record.id).collect()
}

#[tokio::test]
async fn a_pull_request_is_edited_closed_opened_and_merged() {
    let (lake, made) = proposed().await;
    assert_eq!(get_pull(&lake.catalog, &repo(), made.id).await.unwrap(), made);
    assert_eq!((made.author.as_str(), made.state), ("ada", PullState::Open));

    let edit = UpdatePullRequest { title: Some("c".into()), ..updating(made.id) };
    let edited = update(&lake, edit).await.unwrap();
    assert_eq!(edited, PullRecord { title: "c".into(), ..made.clone() });
    let at = lake.catalog.now();
    assert_eq!(set_open(&lake, made.id, false).await.unwrap().state, PullState::Closed { at });
    lake.world.clock.advance(Duration::from_secs(1));
    assert_eq!(set_open(&lake, made.id, false).await.unwrap().state, PullState::Closed { at });
    let error = merge(&lake, made.id).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::PullRequestNotOpen, made.id.to_string().as_str()));
    assert_eq!(set_open(&lake, made.id, true).await.unwrap(), edited);

    let (main, side) = (lake.branch_head("main").await, lake.branch_head("side").await);
    let commit = merge(&lake, made.id).await.unwrap();
    let at = lake.catalog.now();
    assert_eq!(state(&lake, made.id).await, PullState::Merged { at, commit });
    let (head, merged) = get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr("main")).await.unwrap();
    assert_eq!((head, merged.parents.clone()), (commit, vec![main, side]));
    assert_eq!((merged.committer.as_str(), merged.message.as_str()), ("grace", "Merge 'side' into 'main'"));
    assert_eq!(merged.metadata["k"], "v");
    assert_eq!(lake.content("main").await, content([("a", "1"), ("b", "1")]));
}

#[tokio::test]
async fn what_was_merged_cannot_be_changed_any_more() {
    let (lake, made) = proposed().await;
    let commit = merge(&lake, made.id).await.unwrap();
    let before = get_pull(&lake.catalog, &repo(), made.id).await.unwrap();
    let title = UpdatePullRequest { title: Some("c".into()), ..updating(made.id) };
    let set = |status| UpdatePullRequest { status: Some(status), ..updating(made.id) };
    for change in [title, set(PullRequestStatus::Open), set(PullRequestStatus::Closed)] {
        let error = update(&lake, change).await.unwrap_err();
        assert_eq!(error.code(), Code::PullRequestNotOpen);
        assert!(error.message().contains(&format!("'{}'", &commit.to_hex()[..12])), "{error}");
    }
    assert_eq!(merge(&lake, made.id).await.unwrap_err().code(), Code::PullRequestNotOpen);
    assert_eq!(get_pull(&lake.catalog, &repo(), made.id).await.unwrap(), before);
}

#[tokio::test]
async fn pull_requests_that_cannot_be_are_refused() {
    let (lake, made) = proposed().await;
    for (source, destination, code) in [
        ("nowhere", "main", Code::BranchNotFound),
        ("side", "nowhere", Code::BranchNotFound),
        ("side", "side", Code::SameBranch),
    ] {
        assert_eq!(create(&lake, source, destination).await.unwrap_err().code(), code);
    }
    let long = |bytes: usize| "x".repeat(bytes + 1);
    let texts = [
        ("title", long(limits::PULL_TITLE_BYTES), String::new()),
        ("description", "b".to_owned(), long(limits::PULL_DESCRIPTION_BYTES)),
    ];
    for (what, title, description) in texts {
        let create = CreatePullRequest {
            title: title.clone(),
            description: description.clone(),
            ..creation("side", "main")
        };
        let error = create_pull(&lake.catalog, &create, &lake.by()).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::LimitExceeded, what));
        let change =
            UpdatePullRequest { title: Some(title), description: Some(description), ..updating(made.id) };
        let error = update(&lake, change).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::LimitExceeded, what));
    }
    let unknown = PullId::from_bytes([7; 12]);
    let error = get_pull(&lake.catalog, &repo(), unknown).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::PullRequestNotFound, unknown.to_string().as_str()));
    assert_eq!(set_open(&lake, unknown, false).await.unwrap_err().code(), Code::PullRequestNotFound);
    assert_eq!(merge(&lake, unknown).await.unwrap_err().code(), Code::PullRequestNotFound);

    set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();
    assert_eq!(create(&lake, "side", "main").await.unwrap_err().code(), Code::ReadOnly);
    assert_eq!(set_open(&lake, made.id, false).await.unwrap_err().code(), Code::ReadOnly);
    assert_eq!(merge(&lake, made.id).await.unwrap_err().code(), Code::ReadOnly);
    assert_eq!(state(&lake, made.id).await, PullState::Open);
}

#[tokio::test]
async fn lists_have_the_newest_first_and_those_that_are_wanted() {
    let (lake, first) = proposed().await;
    let mut ids = vec![first.id];
    for _ in 0..130 {
        ids.insert(0, create(&lake, "side", "main").await.unwrap().id);
    }
    merge(&lake, ids[0]).await.unwrap();
    set_open(&lake, ids[2], false).await.unwrap();
    assert_eq!(listed(&lake, PullRequestFilter::All).await, ids);
    assert_eq!(listed(&lake, PullRequestFilter::Closed).await, [ids[0], ids[2]]);
    let mut open = ids.clone();
    open.remove(2);
    open.remove(0);
    assert_eq!(listed(&lake, PullRequestFilter::Open).await, open);

    let mut seen = Vec::new();
    let mut page = PageRequest { size: 50, ..PageRequest::default() };
    loop {
        let found = list_pulls(&lake.catalog, &repo(), PullRequestFilter::Open, "", &page).await.unwrap();
        assert!(found.items.iter().all(|record| record.description.is_empty() && record.title == "b"));
        seen.extend(found.items.into_iter().map(|record| record.id));
        page.token = found.next_token;
        if page.token.is_empty() {
            break;
        }
        let other = list_pulls(&lake.catalog, &repo(), PullRequestFilter::All, "", &page).await.unwrap_err();
        assert_eq!(other.code(), Code::InvalidPageToken);
    }
    assert_eq!(seen, open);

    let after = ids[9].to_string();
    let names = NameFilter { after: &after, ..NameFilter::default() };
    let page = PageRequest { size: 1, ..PageRequest::default() };
    let found = list_pulls(&lake.catalog, &repo(), PullRequestFilter::All, names, &page).await.unwrap();
    assert_eq!(found.items[0].id, ids[10]);
    let found =
        list_pulls(&lake.catalog, &repo(), PullRequestFilter::All, after.as_str(), &page).await.unwrap();
    assert_eq!((found.items.len(), found.items[0].id), (1, ids[9]));
    assert_eq!(found.next_token, "");
}

#[tokio::test]
async fn a_merge_that_is_refused_leaves_the_pull_request_open() {
    let (lake, made) = proposed().await;
    lake.put("main", "b", "2").await;
    assert_eq!(merge(&lake, made.id).await.unwrap_err().code(), Code::DirtyBranch);
    lake.commit("main").await;
    let head = lake.branch_head("main").await;
    let error = merge(&lake, made.id).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::MergeConflict, "b"));
    assert_eq!((state(&lake, made.id).await, lake.branch_head("main").await), (PullState::Open, head));

    let squash = MergePull { strategy: Strategy::SourceWins, squash: true, ..merging(made.id) };
    let commit = publish_pull_merge(&lake.catalog, &SystemScope, &repo(), &squash, &lake.by()).await.unwrap();
    let (_, merged) =
        get_commit_at(&lake.catalog, &SystemScope, &repo(), &expr(&commit.to_hex())).await.unwrap();
    assert_eq!(merged.parents, [head]);
    assert_eq!(lake.get("main", "b").await.as_deref(), Some("1"));
    let again = create(&lake, "main", "side").await.unwrap();
    merge(&lake, again.id).await.unwrap();
    let empty = create(&lake, "main", "side").await.unwrap();
    assert_eq!(merge(&lake, empty.id).await.unwrap_err().code(), Code::NothingToMerge);
}

#[tokio::test]
async fn of_merges_at_once_one_is_made() {
    let (lake, made) = proposed().await;
    let merges = (0..4).map(|_| merge(&lake, made.id));
    let answers = tokio::task::unconstrained(futures::future::join_all(merges)).await;
    let (merged, refused): (Vec<_>, Vec<_>) = answers.into_iter().partition(Result::is_ok);
    assert_eq!(merged.len(), 1);
    assert!(refused.into_iter().all(|error| error.unwrap_err().code() == Code::PullRequestNotOpen));
    assert_eq!(lake.branch_head("main").await, *merged[0].as_ref().unwrap());
}

#[tokio::test]
async fn one_that_is_closed_while_its_merge_is_under_way_is_not_merged() {
    let (lake, made) = proposed().await;
    let (other, head) = (lake.restarted(), lake.branch_head("main").await);
    lake.world.interrupt_begin(move || async move {
        set_open(&other, made.id, false).await.unwrap();
    });
    assert_eq!(merge(&lake, made.id).await.unwrap_err().code(), Code::PullRequestNotOpen);
    assert_eq!(lake.branch_head("main").await, head);
    assert!(matches!(state(&lake, made.id).await, PullState::Closed { .. }));
}

#[tokio::test]
async fn one_that_is_edited_while_its_merge_is_under_way_keeps_the_edit() {
    let (lake, made) = proposed().await;
    let other = lake.restarted();
    lake.world.interrupt_begin(move || async move {
        let edit = UpdatePullRequest { title: Some("c".into()), ..updating(made.id) };
        update(&other, edit).await.unwrap();
    });
    let commit = merge(&lake, made.id).await.unwrap();
    let found = get_pull(&lake.catalog, &repo(), made.id).await.unwrap();
    assert_eq!(found.title, "c");
    assert!(matches!(found.state, PullState::Merged { commit: by, .. } if by == commit));
}

#[tokio::test]
async fn retries_are_answered_as_the_first_time() {
    let (lake, _) = proposed().await;
    let (by, asked) = (lake.by(), creation("side", "main"));
    let made = create_pull(&lake.catalog, &asked, &by).await.unwrap();
    lake.world.clock.advance(Duration::from_secs(1));
    assert_eq!(create_pull(&lake.catalog, &asked, &by).await.unwrap(), made);
    assert_eq!(listed(&lake, PullRequestFilter::All).await.len(), 2);
    let other = CreatePullRequest { title: "other".into(), ..asked };
    let error = create_pull(&lake.catalog, &other, &by).await.unwrap_err();
    assert_eq!(error.code(), Code::RequestIdReused);

    let by = lake.by();
    let close = UpdatePullRequest { status: Some(PullRequestStatus::Closed), ..updating(made.id) };
    update_pull(&lake.catalog, &close, &by).await.unwrap();
    let opened = set_open(&lake, made.id, true).await.unwrap();
    assert_eq!(update_pull(&lake.catalog, &close, &by).await.unwrap(), opened);

    let by = lake.by();
    let commit =
        publish_pull_merge(&lake.catalog, &SystemScope, &repo(), &merging(made.id), &by).await.unwrap();
    assert_eq!(
        publish_pull_merge(&lake.catalog, &SystemScope, &repo(), &merging(made.id), &by).await.unwrap(),
        commit
    );
    assert_eq!(lake.branch_head("main").await, commit);
}

#[tokio::test]
async fn a_merge_of_a_pull_request_may_die_at_every_step() {
    let mut died = 0;
    for steps in 1.. {
        let (lake, made) = proposed().await;
        let before = lake.branch_head("main").await;
        let by = lake.by();
        lake.world.fuse.set(steps);
        let answer = publish_pull_merge(&lake.catalog, &SystemScope, &repo(), &merging(made.id), &by).await;
        let burnt = lake.world.fuse.is_burnt();
        let next = lake.restarted();
        let (head, state_then) = (next.branch_head("main").await, state(&next, made.id).await);
        match state_then {
            PullState::Merged { commit, .. } => assert_eq!(head, commit, "after {steps} steps"),
            other => assert_eq!((head, other), (before, PullState::Open), "after {steps} steps"),
        }
        let denied = answer.as_ref().is_err_and(|error| !error.may_have_happened());
        assert!(head == before || !denied, "after {steps} steps: {answer:?}");
        assert!(head != before || answer.is_err(), "after {steps} steps: {answer:?}");
        let commit =
            publish_pull_merge(&next.catalog, &SystemScope, &repo(), &merging(made.id), &by).await.unwrap();
        assert_eq!(next.branch_head("main").await, commit);
        assert!(matches!(state(&next, made.id).await, PullState::Merged { commit: by, .. } if by == commit));
        if !burnt {
            break;
        }
        died += 1;
    }
    assert!(died > 10, "a merge has more than {died} steps");
}

#[tokio::test]
async fn none_is_made_in_a_repository_that_is_deleted_meanwhile() {
    let (lake, _) = proposed().await;
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        delete_repository(&other.catalog, &repo(), &other.by()).await.unwrap();
    });
    let error = create(&lake, "side", "main").await.unwrap_err();
    assert_eq!(error.code(), Code::RepositoryNotFound);
}

#[tokio::test]
async fn a_comment_is_not_deleted_by_another_user_with_its_authors_name() {
    let (lake, pull) = proposed().await;
    let by = |number| RequestContext { user_id: Some(UserId { number, ..UserId::default() }), ..lake.by() };
    let id = insert_comment(&lake.catalog, &repo(), pull.id, "fine", &by(1)).await.unwrap().id;
    let refusal = remove_comment(&lake.catalog, &repo(), pull.id, &id, &by(2)).await.unwrap_err();
    assert_eq!(refusal.code(), Code::InvalidArgument);
    remove_comment(&lake.catalog, &repo(), pull.id, &id, &by(1)).await.unwrap();
}

#[tokio::test]
async fn a_comment_that_is_sent_again_is_added_once() {
    let (lake, pull) = proposed().await;
    let by = lake.by();
    let first = insert_comment(&lake.catalog, &repo(), pull.id, "fine", &by).await.unwrap();
    assert_eq!(first.time, lake.catalog.now().seconds);
    lake.world.clock.advance(Duration::from_secs(1));
    assert_eq!(insert_comment(&lake.catalog, &repo(), pull.id, "fine", &by).await.unwrap(), first);
    assert_eq!(
        scan_comments(&lake.catalog, &repo(), pull.id, &PageRequest::default()).await.unwrap().items,
        [first]
    );
}

fn number(number: u32) -> PullId {
    PullId::from_number(number.try_into().unwrap())
}

async fn numbers(lake: &Lake) -> Vec<Option<u32>> {
    let page = list_pulls(&lake.catalog, &repo(), PullRequestFilter::All, "", &PageRequest::default())
        .await
        .unwrap();
    page.items.into_iter().rev().map(|record| record.number).collect()
}

#[tokio::test]
async fn numbers_count_from_1_without_gaps_for_refusals_and_races() {
    let (lake, first) = proposed().await;
    assert_eq!(first.number, Some(1));
    create(&lake, "nowhere", "main").await.unwrap_err();
    let other = lake.restarted();
    lake.world.interrupt(move || async move {
        assert_eq!(create(&other, "main", "side").await.unwrap().number, Some(2));
    });
    let last = create(&lake, "side", "main").await.unwrap();
    assert_eq!(last.number, Some(3));
    assert_eq!(get_pull(&lake.catalog, &repo(), number(3)).await.unwrap(), last);
    let error = get_pull(&lake.catalog, &repo(), number(4)).await.unwrap_err();
    assert_eq!((error.code(), error.subject()), (Code::PullRequestNotFound, "4"));
}

#[tokio::test]
async fn a_number_and_an_id_reach_the_same_rows() {
    let (lake, made) = proposed().await;
    let (catalog, one) = (&lake.catalog, number(1));
    let comments =
        async |id| scan_comments(catalog, &repo(), id, &PageRequest::default()).await.unwrap().items;
    let comment = insert_comment(catalog, &repo(), one, "fine", &lake.by()).await.unwrap();
    assert_eq!([comments(one).await.len(), comments(made.id).await.len()], [1, 1]);
    remove_comment(catalog, &repo(), one, &comment.id, &lake.by()).await.unwrap();
    assert_eq!(comments(made.id).await, []);

    let approval = Approval { commit: lake.branch_head("side").await.to_hex(), ..Approval::default() };
    let by = RequestContext { principal: "grace".into(), ..lake.by() };
    approve_pull(catalog, &repo(), one, None, &Review::Approve(approval), &by).await.unwrap();
    for id in [one, made.id] {
        assert_eq!(load_approvals(catalog, &repo(), id).await.unwrap().len(), 1);
    }

    set_open(&lake, one, false).await.unwrap();
    let error = merge(&lake, made.id).await.unwrap_err();
    assert!(error.message().starts_with("pull request #1 is closed"), "{error}");
    set_open(&lake, one, true).await.unwrap();
    let commit = merge(&lake, one).await.unwrap();
    assert_eq!(state(&lake, made.id).await, PullState::Merged { at: catalog.now(), commit });
    assert_eq!(listed(&lake, PullRequestFilter::All).await, [made.id]);
}

#[tokio::test]
async fn those_of_earlier_releases_are_numbered_by_age_before_the_next() {
    let (lake, first) = proposed().await;
    write_without_number(&lake, &[PullRecord { title: "rewritten".into(), ..first.clone() }]).await;
    create_without_numbers(&lake, &first, 600).await;
    assert_eq!(create(&lake, "side", "main").await.unwrap().number, Some(602));
    assert_eq!(numbers(&lake).await, (1..=602).map(Some).collect::<Vec<_>>());
    assert_eq!(get_pull(&lake.catalog, &repo(), number(1)).await.unwrap().title, "rewritten");
}

#[tokio::test]
async fn those_of_earlier_releases_are_numbered_once_when_two_processes_show_them() {
    let (lake, first) = proposed().await;
    let mut old = create_without_numbers(&lake, &first, 2).await;
    set_read_only(&lake.catalog, &repo(), true, &lake.by()).await.unwrap();
    assert_eq!(numbers(&lake).await, [Some(1), None, None]);
    let (other, mut seen) = (lake.restarted(), old.clone());
    lake.world
        .interrupt(move || async move { complete_pull_numbers(&other.catalog, &repo(), &mut seen).await });
    complete_pull_numbers(&lake.catalog, &repo(), &mut old[1..]).await;
    assert_eq!(old[1].number, Some(3));
    assert_eq!(numbers(&lake).await, [Some(1), Some(2), Some(3)]);
    assert_eq!(
        get_pull(&lake.catalog, &repo(), number(4)).await.unwrap_err().code(),
        Code::PullRequestNotFound
    );
}
