//! What a merge that succeeds warns of.

pub(crate) mod hidden_directories;
pub(crate) mod left_behind;
