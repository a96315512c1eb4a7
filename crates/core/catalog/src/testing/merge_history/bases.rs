//! Several merge bases.

use crate::testing::lake::*;

/// Each job adds a file among many, and is merged into `staging` and into `main`. `staging` then deletes those files.
pub async fn promoted(jobs: usize) -> Lake {
    let lake = Lake::new().await;
    lake.fill("main", "f", 60).await;
    let root = lake.commit("main").await.to_hex();
    lake.branch("staging", "main").await;
    let files: Vec<_> = (0..jobs).map(|job| format!("f{:02}-{job}", job % 60)).collect();
    for file in &files {
        lake.branch(file, &root).await;
        lake.edit(file, &[&format!("{file}=1")]).await;
        lake.merge(file, "staging").await;
        lake.merge(file, "main").await;
    }
    lake.edit("staging", &files.iter().map(String::as_str).collect::<Vec<_>>()).await;
    lake
}
