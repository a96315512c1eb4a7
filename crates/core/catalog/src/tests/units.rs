//! Tables that cannot be combined, and the directories that a repository names, are merged as one unit.

mod costs;
mod model;

use braid_tree::{Side as MergeSide, Strategy};
use braid_types::Code;

use crate::model::unit::UNITS_KEY;
use crate::operation::heads::merge::MergeRequest;
use crate::operation::heads::pick::PickRequest;
use crate::operation::refs::settings::get_repository_metadata;
use crate::scope::SystemScope;
use crate::testing::choosing::choices;
use crate::testing::lake::*;
use crate::testing::units::{LANCE, forked};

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
