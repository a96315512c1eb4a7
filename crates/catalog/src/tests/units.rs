//! Tables that cannot be combined, and the directories that a repository names, are merged as one unit.

mod costs;
mod model;

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_types::{Code, CommitId, Error, Result};

use super::choosing::{choices, listed};
use super::lake::*;
use super::observer::Recorder;
use crate::features::preview::prepare_preview;
use crate::model::unit::UNITS_KEY;
use crate::operation::heads::conflicts::{
    list_cherry_pick_conflicts, list_merge_conflicts, list_revert_conflicts,
};
use crate::operation::refs::settings::{get_repository_metadata, update_repository_metadata};
use crate::scope::SystemScope;
use crate::*;

/// The name in errors, and the file of a version.
type Format = (&'static str, fn(usize) -> String);

const FORMATS: [Format; 5] = [
    ("Hudi table", |number| format!(".hoodie/timeline/{number}.commit")),
    ("Iceberg table", |number| format!("metadata/v{number}.metadata.json")),
    ("Lance table", |number| format!("_versions/{number}.manifest")),
    ("Paimon table", |number| format!("snapshot/snapshot-{number}")),
    ("directory", |number| format!("c/{number}")),
];

/// With a store of tables, the search for Delta tables feeds the one for units.
async fn lake(has_store: bool) -> Lake {
    let mut lake = Lake::new().await;
    if has_store {
        lake.catalog = lake.catalog_with(|parts| parts.tables = Some(Arc::new(Recorder::default())));
    }
    lake
}

/// Returns a lake whose branches `main` and `job` have these files.
async fn forked(files: &[&str]) -> Lake {
    let lake = lake(true).await;
    lake.edit("main", files).await;
    lake.branch("job", "main").await;
    lake
}

const LANCE: &[&str] = &["t/_versions/1.manifest=0", "t/data/1=0", "readme=0"];

impl Lake {
    async fn name_units(&self, value: &str) -> Result<()> {
        let set = BTreeMap::from([(UNITS_KEY.to_owned(), value.to_owned())]);
        update_repository_metadata(&self.catalog, &repo(), &set, &[], &self.by()).await.map(drop)
    }

    /// Commits a version of the Lance table `t/`.
    async fn append(&self, on: &str, version: usize) -> CommitId {
        self.edit(on, &[&format!("t/_versions/{version}.manifest=0"), &format!("t/data/{version}=0")]).await
    }

    async fn under(&self, at: &str, directory: &str) -> Content {
        self.content(at).await.into_iter().filter(|(path, _)| path.starts_with(directory)).collect()
    }

    /// Asserts that a merge into `main` fails because of a unit, and lists conflicts in it.
    async fn assert_refused(&self, source: &str, directory: &str) -> Error {
        let paths = self.conflicting_paths(source, "main").await;
        assert!(paths.iter().any(|path| path.starts_with(directory)), "{paths:?}");
        assert_eq!(self.preview(source, "main").await.0, paths);
        let error = self.try_merge(source, "main", Strategy::Refuse).await.unwrap_err();
        assert_eq!((error.code(), error.subject()), (Code::MergeConflict, directory), "{error}");
        error
    }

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
async fn a_side_that_has_the_others_changes_is_no_conflict() {
    for ahead in [None, Some("main"), Some("job")] {
        let lake = forked(LANCE).await;
        lake.edit("main", &["readme=1"]).await;
        let shared = lake.append("job", 2).await;
        lake.pick_onto("main", shared).await;
        if let Some(ahead) = ahead {
            lake.append(ahead, 3).await;
        }
        let expected = lake.under(ahead.unwrap_or("job"), "t/").await;
        lake.merge("job", "main").await;
        assert_eq!(lake.under("main", "t/").await, expected);
    }
}

#[tokio::test]
async fn folders_that_only_look_like_tables_are_merged_by_path() {
    for [base, ours, theirs] in [
        ["d/schema/users.json=0", "d/snapshot/monday=0", "d/snapshot/tuesday=0"],
        ["d/readme=0", "d/snapshot/snapshot-1=0", "d/snapshot/snapshot-2=0"],
        ["d/readme=0", "d/schema/schema-1=0", "d/schema/schema-2=0"],
        ["d/schema/schema-0=0", "d/snapshot/snapshot-1.tar=0", "d/snapshot/snapshot-2.tar=0"],
        ["d/readme=0", "d/metadata/a.metadata.json=0", "d/_versions/app.manifest=0"],
        ["d/_delta_log/0.json=0", "d/metadata/v1.metadata.json=0", "d/metadata/v2.metadata.json=0"],
        ["d/.hoodie/1.commit=0", "d/.hoodie/2.commit=0", "d/empty/=0"],
        ["d/.hoodie/1.commit=0", "d/.hoodie/2.commit=0", "d.csv=0"],
        ["d/.hoodie/1.commit=0", "d/a=0", "d/b=0"],
    ] {
        let lake = forked(&[base]).await;
        lake.edit("main", &[ours]).await;
        lake.edit("job", &[theirs]).await;
        lake.merge("job", "main").await;
        assert_eq!(lake.files("main").await.len(), 3, "{theirs}");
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
async fn choices_that_name_both_sides_or_only_some_files_are_refused() {
    let lake = forked(&["z/0=0"]).await;
    lake.name_units(r#"["z"]"#).await.unwrap();
    lake.fill("main", "z/a/", 150).await;
    lake.commit("main").await;
    lake.edit("job", &["z/b=0"]).await;
    for chosen in [&[("z/a/", MergeSide::Dest)][..], &[("z/", MergeSide::Dest), ("z/b", MergeSide::Source)]] {
        let merge =
            MergeRequest { choices: choices(chosen), ..lake.merge_request("job", "main", Strategy::Refuse) };
        assert_eq!(
            lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap_err().subject(),
            "z/"
        );
    }
}

#[tokio::test]
async fn a_job_goes_on_after_a_merge_or_a_squash_unless_its_table_lost() {
    let lake = forked(LANCE).await;
    for version in 2..6 {
        lake.append("job", version).await;
        lake.edit("main", &[&format!("readme={version}")]).await;
        match version % 2 {
            0 => lake.try_squash("job", "main").await.unwrap(),
            _ => lake.merge("job", "main").await,
        };
        assert_eq!(lake.under("main", "t/").await, lake.under("job", "t/").await);
    }
    lake.append("main", 6).await;
    lake.append("job", 7).await;
    assert_eq!(lake.try_squash("job", "main").await.unwrap_err().subject(), "t/");
    lake.try_merge("job", "main", Strategy::DestWins).await.unwrap();
    lake.append("job", 8).await;
    lake.assert_refused("job", "t/").await;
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

#[tokio::test]
async fn a_list_of_units_is_refused_if_it_is_wrong_or_given_to_one_merge() {
    let lake = forked(LANCE).await;
    assert_eq!(lake.name_units("*.zarr").await.unwrap_err().code(), Code::InvalidArgument);
    assert!(get_repository_metadata(&lake.catalog, &repo()).await.unwrap().is_empty());
    lake.append("job", 2).await;
    let mut merge = lake.merge_request("job", "main", Strategy::Refuse);
    merge.text.metadata.insert(UNITS_KEY.to_owned(), "[]".to_owned());
    let pick = PickRequest { text: merge.text.clone(), ..lake.pick_request("main", "job") };
    assert_eq!(
        lake.catalog.merge(&SystemScope, &repo(), &merge, &lake.by()).await.unwrap_err().subject(),
        UNITS_KEY
    );
    assert_eq!(
        lake.catalog.cherry_pick(&SystemScope, &repo(), &pick, &lake.by()).await.unwrap_err().subject(),
        UNITS_KEY
    );
}
