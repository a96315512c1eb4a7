//! Deltas: when they are made, what they cost, and who sees them.

use braid_tree::TreeFormat;

use crate::catalog::Catalog;
use crate::context::Settings;
use crate::operation::layers::flatten::fold_if_needed;
use crate::testing::lake::*;

pub const BATCH: usize = 20;

/// A lake with 1,000 committed objects, which folds each batch.
pub async fn folding(has_pages: bool) -> Lake {
    let lake = Lake::new().await;
    lake.fill("main", "a/", 1000).await;
    lake.commit("main").await;
    let mut settings =
        Settings { fold_entries: BATCH as u64, flatten_entries: 80, ..(*lake.catalog.settings).clone() };
    settings.tree_format.as_mut().unwrap().pages =
        TreeFormat::version(2).unwrap().pages.filter(|_| has_pages);
    Lake { catalog: Catalog::new(lake.catalog.parts.clone(), settings), ..lake }
}

/// Uploads a batch whose names are spread over a directory, and folds it.
pub async fn upload(lake: &Lake, directory: &str, batch: usize) {
    let puts: Vec<_> =
        (0..BATCH).map(|at| put(&format!("{directory}{}-{batch}", at * 47 + batch), "2")).collect();
    lake.stage("main", &puts).await.unwrap();
    assert!(fold_if_needed(&lake.catalog, &repo(), &branch("main")).await.unwrap());
}

/// `main` with `a` and `b` committed, and a delta that deletes `a` and adds `c`.
pub async fn with_delta() -> Lake {
    let lake = Lake::new().await;
    lake.stage("main", &[put("a", "1"), put("b", "1")]).await.unwrap();
    lake.commit("main").await;
    lake.stage("main", &[delete("a"), put("c", "2")]).await.unwrap();
    assert!(lake.compact("main").await);
    lake
}
