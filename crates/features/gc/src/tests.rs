//! The tests of collections, and of how other parts behave during and after them.

mod arrivals;
mod backups;
mod beside;
mod bucket;
mod data;
mod doubts;
mod dry_runs;
mod former_heads;
mod gc;
mod idle_branches;
mod imports;
mod jobs;
mod large;
mod leases;
mod pages;
mod prefix_model;
mod prefix_rows;
mod prepared;
mod races;
mod ref_shares;
mod restores;
mod roots;
mod squashes;
mod taken_back;
