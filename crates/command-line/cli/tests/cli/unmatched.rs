//! Notes on names and patterns that match nothing.

use braid_types::{Code, Error};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::ran;

#[tokio::test]
async fn a_take_that_misses_its_conflict_is_noted_where_something_else_would_resolve_it() {
    let lake = Lake::start().await;
    let conflicts = vec![proto::MergeConflict { path: "models/a".into(), ..Default::default() }];
    for (words, method) in [
        (["merge", "braid://lake/x", "main"], "CommitService/Merge"),
        (["revert", "braid://lake/main", "x"], "CommitService/Revert"),
        (["cherry-pick", "braid://lake/main", "x"], "CommitService/CherryPick"),
    ] {
        let listed = proto::ListMergeConflictsResponse { conflicts: conflicts.clone() };
        lake.on("CommitService/ListConflicts", Reply::ok(&listed));
        lake.on(method, Reply::error(Error::new(Code::NothingToMerge, "x", "nothing")));
        let options = ["--strategy", "theirs", "--take", "ours:modles/", "--take", "ours:**/a"];
        let said = ran(&lake, &[&words[..], &options].concat()).await.stderr;
        assert!(said.starts_with("no conflict matches 'modles/' of --take\nerror"), "{said}");
    }
    let asked = lake.asked::<proto::ListConflictsRequest>("CommitService/ListConflicts").remove(0);
    let Some(proto::list_conflicts_request::Operation::Merge(merge)) = asked.operation else { panic!() };
    assert!(merge.choices.is_empty() && merge.strategy() != proto::MergeStrategy::SourceWins);
}
