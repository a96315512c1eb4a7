//! Commits of only some paths.

use braid_tree::Strategy;
use braid_types::{Code, DiffMode, Random, SeededRandom};

use crate::scope::SystemScope;
use crate::testing::lake::*;

#[tokio::test]
async fn only_the_named_objects_and_directories_are_committed() {
    let lake = Lake::with_layers().await;
    lake.put_all(&["erased/1", "erased/2", "from/1", "from/2", "gone"]).await;
    lake.commit("main").await;
    lake.put_all(&["a", "a.csv", "a/1", "ab", "b", "b/1"]).await;
    lake.delete("main", "gone").await;
    lake.erase("main", "erased/").await;
    lake.rename("main", "from/", "to/").await;
    let seen = lake.content("main").await;

    lake.commit_paths(&["a", "b/", "gone", "to/1", "erased/2"]).await.unwrap();
    assert_eq!(
        lake.diff("main~1", "main@", DiffMode::TwoDot).await,
        ["+a", "+a/1", "+b/1", "-erased/2", "-gone", "+to/1"]
    );
    assert_eq!(
        lake.uncommitted("main").await,
        ["+a.csv", "+ab", "+b", "-erased/1", "-from/1", "-from/2", "+to/2"]
    );
    assert_eq!(lake.content("main").await, seen);
    lake.commit("main").await;
    assert_eq!(lake.content("main@").await, seen);
}

#[tokio::test]
async fn the_branch_is_clean_only_after_its_last_change_was_committed() {
    let lake = Lake::new().await;
    lake.branch("side", "main").await;
    lake.put("side", "c", "1").await;
    lake.commit("side").await;
    lake.put_all(&["a", "b"]).await;
    lake.commit_paths(&["a"]).await.unwrap();
    assert_eq!(lake.try_merge("side", "main", Strategy::Refuse).await.unwrap_err().code(), Code::DirtyBranch);
    lake.commit_paths(&["b"]).await.unwrap();
    lake.merge("side", "main").await;
}

#[tokio::test]
async fn a_refused_commit_changes_nothing() {
    let lake = Lake::new().await;
    lake.put("main", "old", "1").await;
    let head = lake.commit("main").await;
    lake.put("main", "new", "1").await;
    let long = "a".repeat(1000);
    for (paths, code) in [
        (vec![], Code::InvalidArgument),
        (vec!["new", ""], Code::InvalidArgument),
        (vec!["new"; 1001], Code::LimitExceeded),
        (vec![long.as_str(); 300], Code::LimitExceeded),
        (vec!["new", "ne"], Code::ObjectNotFound),
        (vec!["new/"], Code::ObjectNotFound),
        (vec!["old"], Code::NothingToCommit),
    ] {
        assert_eq!(lake.commit_paths(&paths).await.unwrap_err().code(), code, "{:?}", paths.last());
    }
    assert_eq!((lake.branch_head("main").await, lake.uncommitted("main").await), (head, vec!["+new".into()]));

    let mut empty = lake.paths_request(&["old"]);
    empty.commit.allow_empty = true;
    assert_ne!(lake.catalog.commit_paths(&SystemScope, &repo(), &empty, &lake.by()).await.unwrap(), head);
    assert_eq!(lake.uncommitted("main").await, ["+new"]);
}

#[tokio::test]
async fn a_retry_gets_the_same_commit_and_other_paths_are_another_request() {
    let (lake, paths) = (Lake::new().await, ["a", "b"]);
    lake.put_all(&paths).await;
    let (by, [one, other]) = (lake.by(), paths.map(|at| lake.paths_request(&[at])));
    let made = lake.catalog.commit_paths(&SystemScope, &repo(), &one, &by).await.unwrap();
    assert_eq!(lake.catalog.commit_paths(&SystemScope, &repo(), &one, &by).await.unwrap(), made);
    assert_eq!(
        lake.catalog.commit_paths(&SystemScope, &repo(), &other, &by).await.unwrap_err().code(),
        Code::RequestIdReused
    );
}

#[tokio::test]
async fn what_others_do_before_it_is_published_stays() {
    for flattens in [false, true] {
        let lake = Lake::with_layers().await;
        lake.put_all(&["a/1", "a/2", "b"]).await;
        let other = lake.restarted();
        lake.world.interrupt_optimistic(move || async move {
            other.put("main", "b", "2").await;
            other.rename("main", "a/", "c/").await;
            assert!(!flattens || other.flatten("main").await);
        });
        lake.commit_paths(&["b"]).await.unwrap();
        assert_eq!(lake.content("main").await, content([("b", "2"), ("c/1", "1"), ("c/2", "1")]));
        assert_eq!(lake.content("main@").await, content([("b", if flattens { "2" } else { "1" })]));
    }
}

#[tokio::test]
async fn a_crash_at_any_step_commits_all_named_paths_or_none() {
    for step in 1.. {
        let lake = Lake::new().await;
        lake.put_all(&["a", "b", "c"]).await;
        let seen = lake.content("main").await;
        lake.world.fuse.set(step);
        let is_done = lake.commit_paths(&["a", "c"]).await.is_ok();
        let lake = lake.restarted();
        assert_eq!(lake.content("main").await, seen, "step {step}");
        let left = lake.uncommitted("main").await;
        assert!(left == ["+b"] || !is_done && left.len() == 3, "step {step}: {left:?}");
        if is_done {
            return;
        }
    }
}

#[tokio::test]
async fn random_histories_equal_a_model() {
    let (lake, random): (_, &dyn Random) = (Lake::with_layers().await, &SeededRandom::new(1));
    for directory in ["0/", "1/", "2/"] {
        lake.fill("main", directory, 60).await;
    }
    lake.commit("main").await;
    let mut committed = 0;
    for round in 0..120 {
        let [kind, one, other, file] = random.bytes().map(|byte| usize::from(byte) % 60);
        let ([from, to], file) =
            ([one, other].map(|number| format!("{}/", number % 4)), format!("{}/{file:02}", one % 4));
        match kind % 10 {
            0..4 => lake.put("main", &file, &round.to_string()).await,
            4 => lake.delete("main", &file).await,
            5 => drop(lake.try_move("main", &from, &to).await),
            6 => _ = lake.erase("main", &file[..3]).await,
            _ => {
                let (seen, mut head) = (lake.content("main").await, lake.content("main@").await);
                let named =
                    if kind % 10 == 7 { vec![file.as_str(), to.as_str()] } else { vec![from.as_str()] };
                if lake.commit_paths(&named).await.is_ok() {
                    let is_named = |at: &String| named.iter().any(|name| at.starts_with(name));
                    head.retain(|at, _| !is_named(at));
                    head.extend(seen.clone().into_iter().filter(|(at, _)| is_named(at)));
                    committed += 1;
                }
                assert_eq!(
                    (lake.content("main").await, lake.content("main@").await),
                    (seen, head),
                    "round {round}"
                );
            }
        }
    }
    assert!(committed > 10, "{committed}");
}
