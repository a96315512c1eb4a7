//! The diff beside a naive model, and at its limits.

use parquet::file::properties::WriterProperties;
use proptest::collection::vec;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::writer::{flat, parquet, parquet_with};
use super::*;
use crate::{DataFile, DiffJob, FromDecoder};

/// For each column, an index into its values, which ascend after null.
type Row = [usize; 3];
const VALUES: [&[&str]; 3] = [
    &["null", "-1", "2", "3", "10", "11", "9007199254740992", "9007199254740993"],
    &["null", "-0.5", "0.0", "NaN"],
    &["null", " a", "a", "b,\"\r\né"],
];

fn cells(row: &Row) -> [&'static str; 3] {
    [0, 1, 2].map(|column| VALUES[column][row[column]])
}

fn write(files: &Files, format: &str, rows: &[Row]) -> DataFile {
    let texts = rows.iter().map(cells);
    let bytes = match format {
        "csv" => {
            let quoted = |cell: &str| format!("\"{}\"", cell.replace('"', "\"\"").replace("null", ""));
            texts.fold("id,x,s\n".to_owned(), |all, row| all + &row.map(quoted).join(",") + "\n").into_bytes()
        }
        "jsonl" => {
            let line = |[id, x, s]: [&str; 3]| format!("{{\"id\":{id},\"x\":{x},\"s\":{s:?}}}\n");
            texts.map(line).collect::<String>().replace("\"null\"", "null").into_bytes()
        }
        _ => {
            let group =
                |rows: &[Row]| (0..3).map(|column| flat(rows.iter().map(|row| cells(row)[column]))).collect();
            let pages = WriterProperties::builder().set_write_batch_size(2).set_data_page_row_count_limit(2);
            let fields = "optional int64 id; optional double x; optional binary s (STRING);";
            parquet_with(fields, rows.chunks(5).map(group), pages.build())
        }
    };
    files.add(&format!("a.{format}"), bytes)
}

fn except_all(rows: &[Row], others: &[Row]) -> Vec<Row> {
    let mut left = rows.to_vec();
    for other in others {
        if let Some(index) = left.iter().position(|row| row == other) {
            left.remove(index);
        }
    }
    left
}

/// Returns each difference, with the first `keys` columns as the key.
fn model(before: &[Row], after: &[Row], keys: usize) -> Vec<[Option<Row>; 2]> {
    let (old, new) = (except_all(before, after), except_all(after, before));
    let only = |rows: &[Row], like: &Row| {
        let found: Vec<_> = rows.iter().filter(|row| keys > 0 && row[..keys] == like[..keys]).collect();
        (found.len() == 1).then(|| *found[0])
    };
    let changed_to = |row: &Row| only(&old, row).and(only(&new, row));
    let added = new.iter().filter(|row| changed_to(row).is_none()).map(|row| [None, Some(*row)]);
    old.iter().map(|row| [Some(*row), changed_to(row)]).chain(added).collect()
}

fn edited(rows: &[Row], edits: &[(usize, usize, Row)]) -> Vec<Row> {
    let mut rows = rows.to_vec();
    for &(kind, place, new) in edits {
        let place = place % rows.len().max(1);
        match kind {
            0..3 if !rows.is_empty() => rows[place][kind] = new[kind],
            3 if !rows.is_empty() => _ = rows.remove(place),
            4 => rows[place..].reverse(),
            _ => rows.insert(place, new),
        }
    }
    rows
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    #[test]
    fn random_edits_give_the_differences_of_the_model(
        before in vec(VALUES.map(|values| 0..values.len()), 1..40),
        edits in vec((0..6_usize, 0..40_usize, VALUES.map(|values| 0..values.len())), 0..15),
        format in "csv|jsonl|parquet",
        keys in 0..3_usize,
        seed: u64,
    ) {
        let (files, after) = (Files::new(), edited(&before, &edits));
        let sides = [before.chunks(30), after.chunks(11)].map(|parts| set(parts.map(|rows| write(&files, &format, rows))));
        let diff = files.diff(&DiffJob { examples: 100, seed, ..job(sides, &["id", "x"][..keys]) }).unwrap();

        let expected = model(&before, &after, keys);
        let changed: Vec<_> = expected.iter().filter_map(|[old, new]| old.zip(*new)).collect();
        let [added, removed] = [0, 1].map(|side| expected.iter().filter(|rows| rows[side].is_none()).count());
        let unchanged = after.len() - added - changed.len();
        prop_assert_eq!(counts(&diff), [added, removed, changed.len(), unchanged].map(|count| count as u64));
        let tells_order = diff.other_differences.iter().any(|text| text.contains("another order"));
        prop_assert_eq!(tells_order, expected.is_empty() && before != after);

        for (index, column) in diff.columns.iter().enumerate() {
            let cells = changed.iter().filter(|(old, new)| old[index] != new[index]).count();
            prop_assert_eq!(column.changed_cells, cells as u64);
            let values = before.iter().map(|row| row[index]).filter(|value| *value > 0);
            let found = column.before.as_ref().unwrap();
            prop_assert_eq!(found.nulls, Some((before.len() - values.clone().count()) as u64));
            let bounds = [values.clone().min(), values.max()].map(|bound| bound.map_or("", |value| VALUES[index][value]));
            prop_assert_eq!([found.min.as_str(), found.max.as_str()], bounds);
        }

        let mut shown: Vec<_> = diff.examples.iter().map(|row| [&row.before, &row.after].map(|side| side.as_deref().map(line))).collect();
        let mut expected: Vec<_> = expected.iter().map(|rows| rows.map(|side| side.map(|row| cells(&row).join("/")))).collect();
        shown.sort();
        expected.sort();
        prop_assert_eq!(shown, expected);
    }
}

const ROWS: u64 = 20_000;

/// Compares rows of which each hundredth is changed, with memory for a few thousand. Returns the number of passes too.
fn with_little_memory(ids: impl Iterator<Item = u64> + Clone, key: &str, max_passes: u32) -> (RowDiff, u32) {
    let (files, fields) = (Files::new(), "required int64 id; required int64 zero;");
    let before = parquet(fields, &[flat(0..ROWS), flat((0..ROWS).map(|_| 0))]);
    let after = parquet(fields, &[flat(ids.clone()), flat(ids.map(|id| u8::from(id % 100 == 0)))]);
    let sides = [before, after].map(|bytes| set([files.add("a", bytes)]));
    let diff = files.diff(&DiffJob { memory_bytes: 400_000, max_passes, ..job(sides, &[key]) }).unwrap();
    let mut passes = 0;
    for message in files.messages.lock().unwrap().iter() {
        match message {
            FromDecoder::Progress(progress) => passes = progress.pass,
            FromDecoder::Partial(partial) => assert!(!partial.not_compared.is_empty()),
            _ => {}
        }
    }
    (diff, passes)
}

#[test]
fn rows_in_the_same_order_take_one_pass_also_after_a_gap() {
    let (diff, passes) = with_little_memory((0..5000).chain(6000..ROWS), "id", 100);
    assert_eq!((counts(&diff), passes), ([0, 1000, 190, 18_810], 1));
}

#[test]
fn further_passes_give_the_same_result() {
    let (in_order, _) = with_little_memory(0..ROWS, "id", 1);
    let (diff, passes) = with_little_memory((0..ROWS).rev(), "id", 100);
    assert!((2..10).contains(&passes), "{passes}");
    assert_says(&diff.notes, "order");
    assert_eq!(RowDiff { notes: Vec::new(), ..diff }, in_order);
}

#[test]
fn at_the_last_pass_the_counts_cover_a_stated_share() {
    let (diff, _) = with_little_memory((0..ROWS).rev(), "id", 1);
    assert_eq!([diff.added, diff.removed, diff.columns[1].changed_cells], [0, 0, diff.changed]);
    assert!((1..200).contains(&diff.changed));
    assert_says(&diff.not_compared, &format!("Only {} of 20000 rows before", diff.changed + diff.unchanged));
}

#[test]
fn a_key_whose_rows_do_not_fit_is_named() {
    let (diff, passes) = with_little_memory((0..ROWS).rev(), "zero", 100);
    assert_eq!(passes, 1);
    assert_says(&diff.not_compared, "Only 0 of 20000");
    assert_says(&diff.notes, "Choose a key");
}

mod long {
    use super::*;

    #[test]
    fn large_files_have_examples_before_half_is_read() {
        let padding = "x".repeat(1000);
        for name in ["a.csv", "a.parquet"] {
            let files = Files::new();
            let sides = [(1..9000, "old"), (0..9000, "new")].map(|(ids, fifth)| {
                let text = |id| if id == 5 { fifth } else { &padding };
                let bytes = if name == "a.csv" {
                    ids.fold("id,s\n".to_owned(), |all, id| all + &format!("{id},{}\n", text(id)))
                        .into_bytes()
                } else {
                    let plain = WriterProperties::builder()
                        .set_dictionary_enabled(false)
                        .set_data_page_size_limit(1 << 16);
                    let group = vec![flat(ids.clone()), flat(ids.map(text))];
                    parquet_with("required int64 id; required binary s (STRING);", [group], plain.build())
                };
                set([files.add(name, bytes)])
            });
            let whole = files.diff(&DiffJob { memory_bytes: 16 << 20, ..job(sides, &["id"]) }).unwrap();
            assert_eq!((counts(&whole), whole.not_compared.len()), ([1, 0, 1, 8998], 0));

            let (mut read, mut first) = (0, None);
            for message in files.messages.lock().unwrap().iter() {
                match message {
                    FromDecoder::Read { length, .. } => read += length,
                    FromDecoder::Partial(partial) if !partial.examples.is_empty() => {
                        first.get_or_insert((read, partial.clone()));
                    }
                    FromDecoder::Partial(_) => {
                        assert!(first.is_none(), "{name}: the examples were withdrawn");
                    }
                    _ => {}
                }
            }
            let (read_by_then, partial) = first.unwrap();
            assert!(read_by_then < read / 2, "{name}: {read_by_then} of {read}");
            assert_eq!((counts(&partial), partial.examples), ([0; 4], whole.examples));
            assert_says(&partial.not_compared, "first rows of each side");
        }
    }
}
