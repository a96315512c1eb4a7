//! Imports, dumps and restores.

pub(crate) mod dumps;
pub(crate) mod imports;
