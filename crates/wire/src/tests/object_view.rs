//! Objects in place are compared with those of the generated code.

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use prost::Message;

use super::samples;
use crate::{Object, ObjectView, proto};

fn generated(message: &[u8]) -> Option<Object> {
    proto::Object::decode(message).ok()?.try_into().ok()
}

fn in_place(message: &[u8]) -> Option<Object> {
    ObjectView::decode(message).ok()?.to_object().ok()
}

proptest! {
    #[test]
    fn both_write_the_same_bytes(mut object in samples::object(), long in 0_usize..300) {
        object.entry.metadata.insert("k".repeat(long % 2), "v".repeat(long));
        let mut written = Vec::new();
        ObjectView::of(&object).encode(&mut written);
        prop_assert_eq!(&written, &proto::Object::from(object.clone()).encode_to_vec());
        prop_assert_eq!(ObjectView::of(&object).encoded_len(), written.len());
        prop_assert_eq!(in_place(&written), Some(object));
    }

    #[test]
    fn both_read_the_same_from_altered_messages(objects in vec(samples::object(), 1..3), edits in vec(any::<(Index, u8)>(), 0..3)) {
        let mut message: Vec<u8> = objects.into_iter().flat_map(|object| proto::Object::from(object).encode_to_vec()).collect();
        for (at, byte) in edits {
            *at.get_mut(&mut message) = byte;
        }
        // The generated code does not check the wire type of a map's entry.
        if let Some(read) = in_place(&message) {
            prop_assert_eq!(Some(read), generated(&message));
        }
    }

    #[test]
    fn fields_of_later_versions_are_skipped(object in samples::object()) {
        let later = [&[9 << 3, 1][..], &[10 << 3 | 2, 1, 0xff], &[11 << 3 | 5, 1, 2, 3, 4], &[12 << 3 | 1, 1, 2, 3, 4, 5, 6, 7, 8]];
        let message = [later.concat(), proto::Object::from(object.clone()).encode_to_vec()].concat();
        prop_assert_eq!(in_place(&message), Some(object));
    }
}
