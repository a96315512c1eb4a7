//! Damaged input, and the saved inputs of the fuzz targets.

use proptest::collection::vec;
use proptest::prelude::*;

use super::Lake;
use crate::testing::{any_json, any_manifest, write};

fn damaged(mut file: Vec<u8>, damage: &[(usize, u8)]) -> Vec<u8> {
    for (index, byte) in damage {
        let index = index % file.len();
        file[index] = *byte;
    }
    file
}

proptest! {
    #[test]
    fn what_is_accepted_of_a_damaged_file_can_be_written_and_read(damage in vec((any::<usize>(), prop_oneof![any::<u8>(), b'0'..=b'9']), 0..3)) {
        let (lake, empty) = Lake::new(3);
        let (commit, files) = write(&empty, None, "append", &["a", "b"], &lake.stamp());
        files.into_values().for_each(|file| any_manifest(&damaged(file, &damage)));
        any_json(&damaged(commit.to_string().into(), &damage));
        any_json(&damaged(lake.append(&empty, &["a"]).to_file().unwrap(), &damage));
    }
}

#[test]
fn the_saved_inputs_of_the_fuzz_targets_pass() {
    braid_test_inputs::replay("manifest", any_manifest);
    braid_test_inputs::replay("table_json", any_json);
}
