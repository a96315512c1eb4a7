//! Batches of a diff, compared with the generated code.

use braid_types::PrefixChanges;
use proptest::option;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use prost::Message;

use super::samples;
use crate::{DiffBatch, DiffEntry, DiffItem, DiffItemEncoder, DiffKind, EncodedDiffItem, ObjectView, proto};

fn entry() -> impl Strategy<Value = DiffEntry> {
    let kind = select(vec![DiffKind::Added, DiffKind::Removed, DiffKind::Changed]);
    (samples::path(), kind, option::of(samples::object()), option::of(samples::object()), any::<bool>())
        .prop_map(|(path, kind, left, right, conflict)| DiffEntry { path, kind, left, right, conflict })
}

proptest! {
    #[test]
    fn a_batch_has_the_generated_bytes_and_reads_back(entry in entry(), prefix in samples::prefix()) {
        let changes = PrefixChanges { prefix, added: 1, removed: 2, changed: 3, conflicts: 0 };
        let sides = [&entry.left, &entry.right].map(|side| side.as_ref().map(ObjectView::of));
        let encoded = DiffItemEncoder::default().entry(entry.path.as_str(), entry.kind, &sides, entry.conflict);
        let batch = DiffBatch::from(vec![encoded, EncodedDiffItem::common_prefix(changes.clone())]);
        let items = [DiffItem::Entry(entry.clone()), DiffItem::CommonPrefix(changes)];
        let generated = proto::DiffResponse { items: items.clone().map(proto::DiffItem::from).into() };
        prop_assert_eq!(batch.encode_to_vec(), generated.encode_to_vec());
        prop_assert_eq!(Vec::<DiffItem>::try_from(batch).unwrap(), items);
    }

    #[test]
    fn a_changed_item_is_read_as_the_generated_code_reads_it(entry in entry(), at: Index, byte: u8) {
        let mut item = proto::DiffItem::from(DiffItem::Entry(entry)).encode_to_vec();
        *at.get_mut(&mut item) = byte;
        let generated = proto::DiffItem::decode(&item[..]).ok().and_then(|item| DiffItem::try_from(item).ok());
        let read = Vec::<DiffItem>::try_from(DiffBatch { items: vec![item.into()] });
        prop_assert_eq!(read.ok(), generated.map(|item| vec![item]));
    }
}
