//! Changes of single objects.

pub(crate) mod apply;
pub(crate) mod reset;
pub(crate) mod stage;
