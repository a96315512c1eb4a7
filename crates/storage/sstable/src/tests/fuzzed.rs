//! The fuzzing corpus: inputs that together give the full coverage found, and inputs that once violated an
//! invariant.

use braid_test_inputs::replay;

use crate::testing;

#[test]
fn any_file_is_read_or_refused() {
    replay("file", testing::any_file);
}

#[test]
fn any_tail_is_read_or_refused() {
    replay("tail", testing::any_tail);
}

#[test]
fn any_footer_is_read_or_refused() {
    replay("footer", testing::any_footer);
}

#[test]
fn any_stored_block_is_read_or_refused() {
    replay("stored_block", testing::any_stored_block);
}

#[test]
fn any_flipped_bit_is_noticed() {
    replay("flipped_bit", testing::any_flipped_bit);
}
