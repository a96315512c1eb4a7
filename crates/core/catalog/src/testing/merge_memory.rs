//! Merges within a memory budget.

use braid_resources::memory_budget::Budget;
use braid_types::{Code, Error};

use super::lake::{Lake, put};

/// With it, a merge of more than about 20 KiB is large.
pub const TINY_BUDGET: u64 = 2 << 20;

pub fn within(lake: &Lake, bytes: u64) -> (Lake, &'static Budget) {
    let budget: &Budget = Box::leak(Box::new(Budget::new(bytes, None)));
    let lake = lake.restarted_with(|settings| {
        settings.merge_budget = budget;
        settings.compute_threads = 0;
    });
    (lake, budget)
}

pub fn used(budget: &Budget) -> u64 {
    budget.pools().iter().map(|pool| pool.usage().used).sum()
}

/// Commits `count` files, whose names are their numbers followed by `suffix`.
pub async fn write_all(lake: &Lake, on: &str, count: usize, suffix: &str, text: &str) {
    let puts: Vec<_> = (0..count).map(|number| put(&format!("{number:04}{suffix}"), text)).collect();
    for puts in puts.chunks(500) {
        lake.stage(on, puts).await.unwrap();
    }
    lake.commit(on).await;
}

/// Makes `main` and `side` add the same paths with different content.
pub async fn diverge(lake: &Lake, count: usize, suffix: &str) {
    lake.branch("side", "main").await;
    write_all(lake, "main", count, suffix, "ours").await;
    write_all(lake, "side", count, suffix, "theirs").await;
}

pub fn assert_names_budget(error: &Error, code: Code) {
    assert!(error.code() == code && error.message().contains("--memory-budget"), "{error}");
}
