//! Tables that cannot be combined, and the directories that a repository names, are merged as one unit.

use braid_catalog::testing::choosing::{choices, listed};
use braid_catalog::testing::lake::*;
use braid_catalog::testing::units::{FORMATS, LANCE, forked};
use braid_catalog::{
    CommitText, PickRequest, RollbackRequest, SystemScope, list_cherry_pick_conflicts, list_merge_conflicts,
    list_revert_conflicts,
};
use braid_tree::{Side as MergeSide, Strategy};
use easy_ext::ext;

use crate::publish::{Preview, prepare_preview};

#[ext(LakeWithUnits)]
pub(crate) impl Lake {
    /// Asserts that a strategy gives `main` the directory of one side. Then `main` is as before.
    async fn assert_taken_whole(&self, source: &str, directory: &str) {
        for (strategy, winner) in [(Strategy::SourceWins, source), (Strategy::DestWins, "main")] {
            let merge = Preview::Merge(self.merge_request(source, "main", strategy));
            let merged = prepare_preview(&self.catalog, &SystemScope, &repo(), merge, &self.by())
                .await
                .unwrap()
                .to_hex();
            assert_eq!(self.under(&merged, directory).await, self.under(winner, directory).await);
        }
    }
}

#[tokio::test]
async fn changes_on_both_sides_conflict_in_every_format_and_the_error_gives_the_way_out() {
    for (kind, version) in FORMATS {
        let file = |number| format!("a/t/{}=0", version(number));
        let lake = forked(&[&file(1), "a/t/schema/schema-0=0"]).await;
        if kind == "directory" {
            lake.name_units(r#"["**/t"]"#).await.unwrap();
        }
        lake.edit("main", &[&file(2), "a/t/2=0", "a/ours=0"]).await;
        lake.edit("job", &[&file(3), "a/t/3=0", "a/theirs=0"]).await;
        let error = lake.assert_refused("job", "a/t/").await;
        assert!(error.message().starts_with(&format!("the {kind} 'a/t/' conflicts")), "{error}");
        lake.assert_taken_whole("job", "a/t/").await;

        let mut merge = lake.merge_request("job", "main", Strategy::Refuse);
        merge.text.metadata.insert(braid_types::TABLES_KEY.to_owned(), "combine".to_owned());
        assert_eq!(
            lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap_err().subject(),
            "a/t/"
        );
        merge.choices = choices(&[(error.message().rsplit('\'').nth(1).unwrap(), MergeSide::Source)]);
        assert!(
            listed(list_merge_conflicts(&lake.catalog, &SystemScope, &repo(), &merge).await.unwrap())
                .await
                .is_empty()
        );
        lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap();
        let mut expected = lake.content("job").await;
        expected.insert("a/ours".to_owned(), "a/ours=0".to_owned());
        assert_eq!(lake.content("main").await, expected);
    }
}

#[tokio::test]
async fn a_change_of_other_files_conflicts_with_a_new_version() {
    for change in ["t/data/1", "t/data/1=1", "t/_refs/tags/old.json=0"] {
        for [writer, other] in [["main", "job"], ["job", "main"]] {
            let lake = forked(LANCE).await;
            lake.append(writer, 2).await;
            lake.edit(other, &[change]).await;
            lake.assert_refused("job", "t/").await;
            lake.assert_taken_whole("job", "t/").await;
        }
    }
}

#[tokio::test]
async fn a_table_that_both_sides_created_or_one_dropped_conflicts() {
    let lake = forked(&["readme=0"]).await;
    lake.append("main", 1).await;
    lake.append("job", 2).await;
    lake.assert_refused("job", "t/").await;
    for change in [&["t/data/2=0"][..], &["t/_versions/1.manifest", "t/data/1", "t/_versions/2.manifest=0"]] {
        for [dropper, other] in [["main", "job"], ["job", "main"]] {
            let lake = forked(LANCE).await;
            lake.edit(dropper, &["t/_versions/1.manifest", "t/data/1"]).await;
            lake.edit(other, change).await;
            lake.assert_refused("job", "t/").await;
            lake.assert_taken_whole("job", "t/").await;
        }
    }
}

#[tokio::test]
async fn a_table_at_the_top_is_the_whole_repository() {
    let lake = forked(&[".hoodie/1.commit=0"]).await;
    lake.edit("main", &[".hoodie/2.commit=0"]).await;
    lake.edit("job", &["z/1=0"]).await;
    let error = lake.try_merge("job", "main", Strategy::Refuse).await.unwrap_err();
    assert!(error.subject() == "/" && error.message().contains("'**'"), "{error}");
    lake.assert_taken_whole("job", "").await;
}

#[tokio::test]
async fn the_outermost_unit_decides_for_the_tables_inside_it() {
    let lake = forked(&["t/.hoodie/1.commit=0", "t/in/_delta_log/0.json=0"]).await;
    lake.edit("main", &["t/.hoodie/metadata/.hoodie/2.deltacommit=0", "t/in/_delta_log/1.json=0"]).await;
    lake.edit("job", &["t/.hoodie/metadata/.hoodie/3.deltacommit=0", "t/in/_delta_log/1.json=1"]).await;
    lake.assert_refused("job", "t/").await;
    lake.assert_taken_whole("job", "t/").await;
    assert_eq!(lake.conflicting_paths("job", "main").await, ["t/in/_delta_log/1.json"]);
}

#[tokio::test]
async fn a_revert_or_a_cherry_pick_takes_no_version_out_of_the_middle_and_a_rollback_is_whole() {
    let lake = forked(LANCE).await;
    let second = lake.append("main", 2).await.to_hex();
    let third = lake.append("main", 3).await.to_hex();
    let revert = lake.pick_request("main", &second);
    let pick = lake.pick_request("job", &third);
    for conflicts in [
        list_revert_conflicts(&lake.catalog, &SystemScope, &repo(), &revert).await,
        list_cherry_pick_conflicts(&lake.catalog, &SystemScope, &repo(), &pick).await,
    ] {
        assert_eq!(listed(conflicts.unwrap()).await, ["t/_versions/2.manifest", "t/_versions/3.manifest"]);
    }
    assert_eq!(
        lake.catalog.revert(&SystemScope, &repo(), &revert, &lake.by()).await.unwrap_err().subject(),
        "t/"
    );
    assert_eq!(
        lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err().subject(),
        "t/"
    );

    let first = lake.content("job").await;
    let [revert, pick] = [revert, pick].map(|pick| PickRequest { strategy: Strategy::SourceWins, ..pick });
    lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap();
    lake.catalog.revert(&SystemScope, &repo(), &revert, &lake.by()).await.unwrap();
    assert_eq!([lake.content("main").await, lake.content("job").await], [first, lake.content(&third).await]);

    let text = CommitText::new("tester", "");
    let rollback =
        RollbackRequest { branch: branch("main"), target: expr(&second), text, strategy: Strategy::Refuse };
    let back = prepare_preview(&lake.catalog, &SystemScope, &repo(), Preview::Rollback(rollback), &lake.by())
        .await
        .unwrap();
    assert_eq!(lake.content(&back.to_hex()).await, lake.content(&second).await);
}

#[tokio::test]
async fn a_picked_version_that_one_side_took_back_disputes_the_whole_table() {
    for undoer in ["main", "job"] {
        let lake = forked(LANCE).await;
        let picked = lake.edit("job", &["t/_versions/2.manifest=0"]).await;
        lake.pick_onto("main", picked).await;
        lake.edit(undoer, &["t/_versions/2.manifest"]).await;
        lake.append(if undoer == "main" { "job" } else { "main" }, 3).await;
        lake.assert_refused("job", "t/").await;
        lake.assert_taken_whole("job", "t/").await;
    }
}

#[tokio::test]
async fn a_table_that_moved_while_the_other_side_changed_it_is_whole_at_both_places() {
    let lake = forked(LANCE).await;
    lake.rename("main", "t/", "u/").await;
    lake.commit("main").await;
    lake.edit("job", &["t/data/1", "t/data/2=0", "t/_versions/2.manifest=0"]).await;
    lake.assert_refused("job", "t/").await;
    lake.assert_taken_whole("job", "t/").await;
    let moved = lake.under("main", "u/").await;
    lake.try_merge("job", "main", Strategy::SourceWins).await.unwrap();
    assert_eq!(lake.under("main", "u/").await, moved);
}

#[tokio::test]
async fn merge_bases_that_disagree_about_a_unit_leave_it_to_sides_that_agree() {
    for agree in [true, false] {
        let lake = forked(LANCE).await;
        lake.branch("other", "main").await;
        lake.append("job", 2).await;
        lake.append("other", 3).await;
        lake.branch("staging", "main").await;
        for (on, strategy) in [
            ("main", Strategy::DestWins),
            ("staging", if agree { Strategy::DestWins } else { Strategy::SourceWins }),
        ] {
            lake.edit(on, &[&format!("{on}=0")]).await;
            lake.merge("job", on).await;
            lake.try_merge("other", on, strategy).await.unwrap();
        }
        if agree {
            lake.append("staging", 4).await;
            lake.merge("staging", "main").await;
            assert_eq!(lake.under("main", "t/").await, lake.under("staging", "t/").await);
        } else {
            lake.assert_refused("staging", "t/").await;
            lake.assert_taken_whole("staging", "t/").await;
        }
    }
}
