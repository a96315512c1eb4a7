//! Tests that compare trees with plain maps.

mod check;
mod corruption;
mod cost;
mod cursor;
mod diff;
mod directories;
mod directory_diff;
mod fold;
mod history;
mod intervals;
mod jumps;
mod kept_changes;
mod labelled;
mod list;
mod merge;
mod merge_diff;
mod pages;
mod parts;
mod pending;
mod prefix_probe;
mod reads;
mod referee;
mod splice;
mod support;
mod three;
mod usage;
