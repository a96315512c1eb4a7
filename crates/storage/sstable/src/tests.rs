//! Tests of whole tables: round trips and rejection of corruption.

mod craft;
mod support;

mod by_block;
mod content_ends;
mod corruption;
mod damage;
mod fuzzed;
mod kept_blocks;
mod referee;
mod reuse;
mod round_trip;
mod skip;
mod verify;
mod writing;
