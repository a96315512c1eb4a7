//! The operations of the catalog. The submodules have no cyclic dependencies.

pub(crate) mod checks;
pub(crate) mod exchange;
pub(crate) mod feed;
pub(crate) mod gc;
pub(crate) mod heads;
pub(crate) mod history;
pub(crate) mod layers;
pub(crate) mod maintenance;
pub(crate) mod parts;
pub(crate) mod read;
pub(crate) mod refs;
pub(crate) mod staging;
pub(crate) mod structure;
