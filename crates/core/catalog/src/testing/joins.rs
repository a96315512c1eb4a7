//! Changes of directories on a branch whose fold takes long.

use crate::testing::lake::*;

/// `main` with this many committed directories `a0/` and so on, which do not count as small.
pub async fn directories(count: usize) -> Lake {
    let lake = Lake::with_layers().await;
    for at in 0..count {
        lake.fill("main", &format!("a{at}/"), 2).await;
    }
    lake.commit("main").await;
    lake
}

/// Moves the directory `a{from}/` to the next name, and so on up to `a{to}/`.
pub async fn chain(lake: &Lake, from: usize, to: usize) {
    for at in from..to {
        lake.rename("main", &format!("a{at}/"), &format!("a{}/", at + 1)).await;
    }
}

pub async fn paths(lake: &Lake, at: &str) -> Vec<String> {
    lake.content(at).await.into_keys().collect()
}
