//! Deleting everything under a prefix.

use braid_boxed::boxed;
use braid_types::{PathPrefix, Result};

use super::change::{BranchSnapshot, StructuralChange, StructuralDecision};
use super::small_directory::Contents;
use crate::operation::forwarding::message::ForwardedChange;
use crate::record::Layer;

/// Deletes everything under a prefix.
pub(crate) struct Erase(pub(crate) PathPrefix);

#[boxed]
impl StructuralChange for Erase {
    fn directories(&self) -> Option<Vec<&[u8]>> {
        Some(vec![self.0.as_bytes()])
    }

    fn forwarded(&self) -> Option<ForwardedChange> {
        Some(ForwardedChange::Erase(self.0.to_string()))
    }

    async fn decide(&self, scene: &BranchSnapshot<'_>) -> Result<StructuralDecision> {
        Ok(match scene.contents(self.0.as_bytes()).await? {
            Contents::Few(entries) if entries.is_empty() => StructuralDecision::Nothing,
            Contents::Few(entries) => {
                StructuralDecision::Rewrite(entries.into_iter().map(|entry| (entry.key, None)).collect())
            }
            Contents::Many(_) => StructuralDecision::Push(Layer::Erased(self.0.clone())),
        })
    }
}
