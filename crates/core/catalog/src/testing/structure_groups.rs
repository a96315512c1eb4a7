//! Concurrent moves and deletions of directories share transactions, and nothing else.

use braid_types::{Code, Result};
use futures::future::join_all;
use tokio::task::unconstrained;

use super::world::World;
use crate::model::request_context::RequestContext;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// A move, or a deletion if it has no destination.
pub struct Change {
    pub from: String,
    pub to: String,
    pub by: RequestContext,
}

impl Lake {
    pub fn directory_change(&self, from: &str, to: &str) -> Change {
        Change { from: from.into(), to: to.into(), by: self.by() }
    }

    /// Returns the moves of the directories `FROM0/` and so on to `TO0/`.
    pub fn moves(&self, from: &str, to: &str, count: usize) -> Vec<Change> {
        (0..count).map(|at| self.directory_change(&format!("{from}{at}/"), &format!("{to}{at}/"))).collect()
    }

    /// Queues all changes before anything else runs. Returns whether each changed anything.
    pub async fn change_at_once(&self, changes: &[Change]) -> Vec<Result<bool, Code>> {
        let each = changes.iter().map(async |Change { from, to, by }| {
            let result = match to.as_str() {
                "" => self.catalog.delete_prefix(&repo(), &branch("main"), &prefix(from), by).await,
                _ => self
                    .catalog
                    .move_directory(&SystemScope, &repo(), &move_directory("main", from, to, false), by)
                    .await
                    .map(|()| true),
            };
            result.map_err(|error| error.code())
        });
        unconstrained(join_all(each)).await
    }

    pub async fn change_all(&self, changes: &[Change]) {
        assert_eq!(self.change_at_once(changes).await, vec![Ok(true); changes.len()]);
    }
}

pub const SMALL: usize = 1;
pub const LARGE: usize = 2;

/// `main` with committed directories `a0/` and so on, of these sizes.
pub async fn directories(sizes: &[usize], is_optimistic: bool) -> Lake {
    let mut world = World::new().await;
    (world.small_directory, world.is_optimistic) = (SMALL, is_optimistic);
    let lake = Lake::over(world).await;
    for (at, size) in sizes.iter().enumerate() {
        lake.fill("main", &format!("a{at}/"), *size).await;
    }
    lake.commit("main").await;
    lake.commits();
    lake
}

/// Applies a change to plain content, in which it must be possible.
pub fn apply(content: &mut Content, from: &str, to: &str) {
    assert!(to.is_empty() || !content.keys().any(|path| path.starts_with(to)), "'{to}' is taken");
    let taken: Vec<_> = content.extract_if(.., |path, _| path.starts_with(from)).collect();
    assert!(!taken.is_empty(), "'{from}' is empty");
    if !to.is_empty() {
        content.extend(taken.into_iter().map(|(path, value)| (path.replacen(from, to, 1), value)));
    }
}

/// Returns the number of moves in each layer of `main`.
pub async fn moves_by_layer(lake: &Lake) -> Vec<usize> {
    lake.record_of("main").await.sealed.iter().map(|sealed| sealed.layer.moves()).collect()
}
