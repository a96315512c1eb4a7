//! Merging again after a merge, a squash or a cherry-pick was undone.

use std::time::Duration;

use braid_tree::Strategy;
use braid_types::CommitId;

use crate::model::commit_text::CommitText;
use crate::operation::heads::pick::PickRequest;
use crate::operation::heads::rollback::RollbackRequest;
use crate::operation::read::stat::load_created_commit;
use crate::scope::SystemScope;
use crate::testing::lake::*;

/// The ways to take a branch back to an earlier commit.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Undo {
    Revert,
    Reset,
    Rollback,
}

impl Undo {
    pub const ALL: [Self; 3] = [Self::Revert, Self::Reset, Self::Rollback];
}

impl Lake {
    /// Takes a branch back. Reverts cannot reach a commit that a reset has dropped, so a rollback does.
    pub async fn undo(&self, how: Undo, on: &str, to: CommitId) {
        self.world.clock.advance(Duration::from_secs(1));
        let (mut line, mut next) = (Vec::new(), Some(self.branch_head(on).await));
        while let Some(id) = next.filter(|id| *id != to) {
            line.push(id);
            next = load_created_commit(&self.catalog, &repo(), id).await.unwrap().parents.first().copied();
        }
        match how {
            Undo::Reset => self.move_back(on, &to.to_hex()).await,
            Undo::Revert if next.is_some() => {
                for id in line {
                    let request = self.pick_request(on, &id.to_hex());
                    let request = PickRequest { allow_empty: true, parent_number: 1, ..request };
                    self.catalog.revert(&SystemScope, &repo(), &request, &self.by()).await.unwrap();
                }
            }
            _ => {
                let (target, text) = (expr(&to.to_hex()), CommitText::new("tester", ""));
                let request =
                    RollbackRequest { branch: branch(on), target, text, strategy: Strategy::Refuse };
                self.catalog.rollback(&SystemScope, &repo(), &request, &self.by()).await.unwrap();
            }
        }
    }
}
