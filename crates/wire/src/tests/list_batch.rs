//! Batches of a listing are compared with the messages of the generated code.

use braid_types::{Code, Error};
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::Index;
use prost::Message;

use super::samples;
use crate::field::Field;
use crate::{EncodedListItem, ListBatch, ListItem, proto};

fn items() -> impl Strategy<Value = Vec<ListItem>> {
    let item = prop_oneof![
        samples::object().prop_map(ListItem::Object),
        samples::prefix().prop_map(ListItem::CommonPrefix)
    ];
    vec(item, 1..5)
}

fn generated(items: &[ListItem]) -> proto::StreamObjectsResponse {
    proto::StreamObjectsResponse { items: items.to_vec().write() }
}

fn batches(items: &[ListItem], full_bytes: usize) -> Vec<ListBatch> {
    ListBatch::encode_all(&Vec::<EncodedListItem>::read(generated(items).items).unwrap(), full_bytes).unwrap()
}

fn read(message: &[u8]) -> Result<Vec<ListItem>, Error> {
    ListBatch::decode(message).unwrap().try_into()
}

proptest! {
    #[test]
    fn both_write_the_same_bytes(items in items()) {
        let [batch] = &batches(&items, usize::MAX)[..] else { panic!("all items fit one batch") };
        prop_assert_eq!(batch.encode_to_vec(), generated(&items).encode_to_vec());
        prop_assert_eq!(read(&batch.encode_to_vec()).unwrap(), items);
    }

    #[test]
    fn a_batch_ends_with_the_item_that_fills_it(items in items(), full_bytes in 1_usize..500) {
        let batches = batches(&items, full_bytes);
        prop_assert!(batches.iter().rev().skip(1).all(|batch| batch.encoded_len() >= full_bytes));
        let batches: Vec<Vec<ListItem>> = batches.into_iter().map(|batch| batch.try_into().unwrap()).collect();
        for batch in &batches {
            let (_, earlier) = batch.split_last().expect("no batch is empty");
            prop_assert!(generated(earlier).encoded_len() < full_bytes);
        }
        prop_assert_eq!(batches.concat(), items);
    }

    #[test]
    fn both_read_the_same_from_altered_messages(items in items(), edits in vec(any::<(Index, u8)>(), 0..3), cut in any::<Option<Index>>()) {
        let mut message = generated(&items).encode_to_vec();
        for (at, byte) in edits {
            *at.get_mut(&mut message) = byte;
        }
        message.truncate(cut.map_or(usize::MAX, |cut| cut.index(message.len())));
        let expected = proto::StreamObjectsResponse::decode(&message[..]).ok();
        prop_assert_eq!(read(&message).ok(), expected.and_then(|expected| Field::read(expected.items).ok()));
    }

    #[test]
    fn a_batch_with_a_length_in_front_is_read(items in items()) {
        let message = generated(&items).encode_length_delimited_to_vec();
        let batch = ListBatch::decode_length_delimited(&message[..]).unwrap();
        prop_assert_eq!(Vec::<ListItem>::try_from(batch).unwrap(), items);
    }
}

#[test]
fn no_items_make_no_batch() {
    assert_eq!(batches(&[], 1), []);
}

#[test]
fn an_item_without_content_is_refused_by_its_position() {
    let error = read(b"\x0a\x03\x12\x01a\x0a\x00").unwrap_err();
    assert_eq!(error.code(), Code::InvalidArgument);
    assert!(error.message().starts_with("items: item 1: "), "{error}");
}
