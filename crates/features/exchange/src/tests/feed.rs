//! The change feed of restored repositories.

mod watched_lanes;
