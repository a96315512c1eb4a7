use std::ops::Bound;

use bytes::Bytes;
use futures::executor::block_on;
use proptest::collection::vec;
use proptest::prelude::*;

use super::support::*;
use crate::{Cursor, Record, TreeFormat, Wanted, lookup};

/// A cursor action: seek, or take a number of records, one by one or as far as they are ready.
#[derive(Debug, Clone)]
enum Act {
    Seek(Bytes),
    Take(usize),
    TakeReady(usize),
}

fn acts() -> impl Strategy<Value = Vec<Act>> {
    let act = prop_oneof![
        keys().prop_map(Act::Seek),
        (0_usize..20).prop_map(Act::Take),
        (0_usize..5).prop_map(Act::TakeReady)
    ];
    vec(act, 0..30)
}

fn take_ready(cursor: &mut dyn Cursor, count: usize) -> Vec<Record> {
    let mut found = Vec::new();
    cursor.take_ready(&mut |key, value| {
        let has_room = found.len() < count;
        if has_room {
            found.push(Record::from_stored(key.to_vec().into(), value.to_vec().into()).unwrap());
        }
        has_room
    });
    found
}

#[test]
fn the_rest_of_a_block_is_ready_up_to_the_wanted_end() {
    let (stored, model) = (Stored::new(), numbered(10));
    let mut cursor = stored.cursor(stored.build(&TreeFormat::version(TreeFormat::LATEST).unwrap(), &model));
    assert_eq!(take_ready(&mut cursor, 10), [], "nothing is read yet");
    cursor.expect(Wanted { end: Some(path(7)), ..Wanted::default() });
    block_on(cursor.next()).unwrap();
    assert_eq!(take_ready(&mut cursor, 10), records(&model)[1..7]);
    assert_eq!(block_on(cursor.next()), Ok(None));
}

proptest! {
    #[test]
    fn a_cursor_walks_as_a_map_does(format in formats(), model in models(), acts in acts()) {
        let stored = Stored::new();
        let mut cursor = stored.cursor(stored.build(&format, &model));
        let mut from = Bound::Unbounded;
        for act in acts {
            match act {
                Act::Seek(key) => {
                    block_on(cursor.seek(&key)).unwrap();
                    from = Bound::Included(key);
                }
                Act::Take(count) => {
                    for _ in 0..count {
                        let expected = model.range((from.clone(), Bound::Unbounded)).next();
                        let found = block_on(cursor.next()).unwrap();
                        prop_assert_eq!(&found, &expected.map(|(key, item)| record(key, *item)));
                        if let Some(found) = found {
                            from = Bound::Excluded(found.key);
                        }
                    }
                }
                Act::TakeReady(count) => {
                    let found = take_ready(&mut cursor, count);
                    let expected = model.range((from.clone(), Bound::Unbounded)).take(found.len());
                    prop_assert_eq!(&found, &expected.map(|(key, item)| record(key, *item)).collect::<Vec<_>>());
                    from = found.last().map_or(from, |last| Bound::Excluded(last.key.clone()));
                }
            }
        }
    }

    #[test]
    fn a_lookup_finds_what_a_map_has(format in formats(), model in models(), keys in vec(keys(), 1..20)) {
        let stored = Stored::new();
        let tree = stored.build(&format, &model);
        for key in keys {
            let found = block_on(lookup(&*stored.store, tree, &key)).unwrap();
            prop_assert_eq!(found, model.get(&key).map(|item| record(&key, *item)));
        }
    }
}
