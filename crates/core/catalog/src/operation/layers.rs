//! Sealing a branch's layers and folding them into its tree.

pub(crate) mod compact;
pub(crate) mod deferred_seal;
pub(crate) mod flatten;
pub(crate) mod fold;
pub(crate) mod join;
pub(crate) mod replace;
pub(crate) mod seal;
pub(crate) mod seal_all;
