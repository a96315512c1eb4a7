//! Layers: the steps of a branch's uncommitted change, as its record holds them.

use braid_types::{LayerId, MetarangeId, PathPrefix, Result, StagingToken};
use prost::Message;

use super::moves::{Moves, StoredMoves};
use super::stager::Stager;
use super::value;

/// One step of a branch's uncommitted change, applied to the layers below it.
///
/// Prefixes of `Moved` are whole directories, which end in `/`, and neither contains the other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Layer {
    /// Puts and deletes: an entry or a tombstone for each path that this token has.
    Staged(StagingToken),
    /// Puts and deletes of consecutive staged layers, in a tree of their own. No staged layer is below it.
    Delta {
        /// The tree, with an entry or a tombstone for each path.
        tree: MetarangeId,
        /// The id of the oldest staged layer that it replaces. Its own id is that of the newest.
        oldest: LayerId,
    },
    /// Paths under `from` are seen under `to`. Nothing is left under `from`, and what was under `to` is hidden.
    Moved {
        /// The directory that was renamed.
        from: PathPrefix,
        /// Its new name.
        to: PathPrefix,
    },
    /// Several `Moved` of one transaction. Only branches have it: the change log has each move alone.
    Moves(Moves),
    /// Hides everything below it under the prefix. The empty prefix covers all paths.
    Erased(PathPrefix),
    /// Replaces the content under `prefix` with the tree's entries under the same prefix.
    Grafted {
        /// The directory. A reset may use any prefix. The empty prefix covers all paths: the tree then holds
        /// the folded layers that were below.
        prefix: PathPrefix,
        /// The tree.
        tree: MetarangeId,
    },
}

impl Layer {
    /// Returns its staging token, if it has entries of its own.
    pub(crate) fn token(&self) -> Option<StagingToken> {
        match self {
            Self::Staged(token) => Some(*token),
            Self::Delta { .. }
            | Self::Moved { .. }
            | Self::Moves(_)
            | Self::Erased(_)
            | Self::Grafted { .. } => None,
        }
    }

    /// Returns its tree, if it is a graft or a delta.
    pub fn tree(&self) -> Option<MetarangeId> {
        match self {
            Self::Grafted { tree, .. } | Self::Delta { tree, .. } => Some(*tree),
            Self::Staged(_) | Self::Moved { .. } | Self::Moves(_) | Self::Erased(_) => None,
        }
    }

    /// Returns the number of directories that it moves.
    pub fn moves(&self) -> usize {
        match self {
            Self::Moves(moves) => moves.count(),
            other => usize::from(matches!(other, Self::Moved { .. })),
        }
    }

    /// Returns one layer with the effect of this one and then `next`, if both are moves that can share one.
    pub(crate) fn followed_by(&self, next: &Self) -> Option<Self> {
        let Self::Moved { from, to } = next else { return None };
        let moves = match self {
            Self::Moved { from, to } => Moves::default().with(from, to)?,
            Self::Moves(moves) => moves.clone(),
            _ => return None,
        };
        moves.with(from, to).map(Self::Moves)
    }

    /// Returns whether this is a [`Layer::Delta`], whose changes are in tree files.
    pub fn is_delta(&self) -> bool {
        matches!(self, Self::Delta { .. })
    }
}

/// An immutable layer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SealedLayer {
    /// Its globally unique id.
    pub id: LayerId,
    /// The layer.
    pub layer: Layer,
    /// Who made its changes, apart from the stagers that are stored under its token.
    pub stagers: Vec<Stager>,
}

impl SealedLayer {
    pub(crate) fn new(id: LayerId, layer: Layer) -> Self {
        Self { id, layer, stagers: Vec::new() }
    }

    /// Returns the id of the oldest layer that is part of it.
    pub(crate) fn oldest(&self) -> LayerId {
        match self.layer {
            Layer::Delta { oldest, .. } => oldest,
            _ => self.id,
        }
    }
}

/// Exactly one of the layer kinds is set.
#[derive(Clone, PartialEq, Message)]
pub(super) struct StoredLayer {
    #[prost(bytes = "vec", tag = "1")]
    id: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    staged_token: Vec<u8>,
    #[prost(message, optional, tag = "3")]
    moved: Option<StoredMove>,
    #[prost(string, optional, tag = "4")]
    erased: Option<String>,
    #[prost(message, optional, tag = "5")]
    grafted: Option<StoredGraft>,
    #[prost(message, optional, tag = "6")]
    delta: Option<StoredDelta>,
    #[prost(message, repeated, tag = "7")]
    stagers: Vec<Stager>,
    #[prost(message, optional, tag = "8")]
    moves: Option<StoredMoves>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredDelta {
    #[prost(bytes = "vec", tag = "1")]
    tree: Vec<u8>,
    #[prost(bytes = "vec", tag = "2")]
    oldest: Vec<u8>,
}

#[derive(Clone, PartialEq, Message)]
struct StoredMove {
    #[prost(string, tag = "1")]
    from: String,
    #[prost(string, tag = "2")]
    to: String,
}

#[derive(Clone, PartialEq, Message)]
struct StoredGraft {
    #[prost(string, tag = "1")]
    prefix: String,
    #[prost(bytes = "vec", tag = "2")]
    tree: Vec<u8>,
}

impl From<&Layer> for StoredLayer {
    fn from(layer: &Layer) -> Self {
        let mut stored = Self::default();
        match layer {
            Layer::Staged(token) => stored.staged_token = token.as_bytes().to_vec(),
            Layer::Delta { tree, oldest } => {
                let (tree, oldest) = (tree.as_bytes().to_vec(), oldest.as_bytes().to_vec());
                stored.delta = Some(StoredDelta { tree, oldest });
            }
            Layer::Moved { from, to } => {
                stored.moved = Some(StoredMove { from: from.to_string(), to: to.to_string() });
            }
            Layer::Moves(moves) => stored.moves = Some(moves.stored()),
            Layer::Erased(prefix) => stored.erased = Some(prefix.to_string()),
            Layer::Grafted { prefix, tree } => {
                let tree = tree.as_bytes().to_vec();
                stored.grafted = Some(StoredGraft { prefix: prefix.to_string(), tree });
            }
        }
        stored
    }
}

impl From<&SealedLayer> for StoredLayer {
    fn from(sealed: &SealedLayer) -> Self {
        Self {
            id: sealed.id.as_bytes().to_vec(),
            stagers: sealed.stagers.clone(),
            ..Self::from(&sealed.layer)
        }
    }
}

impl StoredLayer {
    pub(super) fn sealed(&self, what: &str) -> Result<SealedLayer> {
        Ok(SealedLayer {
            id: layer_id(&self.id, what)?,
            layer: self.layer(what)?,
            stagers: self.stagers.clone(),
        })
    }

    pub(super) fn layer(&self, what: &str) -> Result<Layer> {
        let prefix =
            |text: &str| PathPrefix::new(text).map_err(|error| value::corrupt(what, error.message()));
        if let Some(StoredMove { from, to }) = &self.moved {
            return Ok(Layer::Moved { from: prefix(from)?, to: prefix(to)? });
        }
        if let Some(moves) = &self.moves {
            return Moves::from_stored(moves.clone(), what).map(Layer::Moves);
        }
        if let Some(erased) = &self.erased {
            return Ok(Layer::Erased(prefix(erased)?));
        }
        if let Some(StoredGraft { prefix: at, tree }) = &self.grafted {
            return Ok(Layer::Grafted { prefix: prefix(at)?, tree: tree_id(tree, what)? });
        }
        if let Some(StoredDelta { tree, oldest }) = &self.delta {
            return Ok(Layer::Delta { tree: tree_id(tree, what)?, oldest: layer_id(oldest, what)? });
        }
        value::token(&self.staged_token, what).map(Layer::Staged)
    }
}

fn layer_id(bytes: &[u8], what: &str) -> Result<LayerId> {
    LayerId::from_slice(bytes).ok_or_else(|| value::corrupt(what, "a layer id must be 16 bytes"))
}

pub(super) fn tree_id(bytes: &[u8], what: &str) -> Result<MetarangeId> {
    MetarangeId::from_slice(bytes).ok_or_else(|| value::corrupt(what, "a metarange id must be 32 bytes"))
}
