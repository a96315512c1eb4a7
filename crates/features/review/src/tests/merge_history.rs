//! Merges whose result depends on the history of their branches.

mod bases;
mod promotion;
