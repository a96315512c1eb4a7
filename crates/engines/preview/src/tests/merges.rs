//! Merges of rows: what combines, and which bytes the result has.

mod conflicts;
mod json_lines;
mod limits;
mod model;
mod refusals;

use std::io::{Read, Write};

use flate2::read::GzDecoder;
use flate2::write::GzEncoder;
use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::assert_says;
use crate::testing::{Files, any_rows};
use crate::{Contribution, CsvOptions, Format, MergeJob, MergeOutcome, MergeSide, RowConflict, RowMerge};

type Outcome = Result<(RowMerge, Vec<u8>), String>;

/// Merges a base, a destination and a source by the key `id`, unless `adjust` names another.
fn merge_with(name: &str, versions: [impl AsRef<[u8]>; 3], adjust: impl FnOnce(&mut MergeJob)) -> Outcome {
    let versions = versions.map(|version| version.as_ref().to_vec());
    let files = Files::new();
    let mut job = files.add_merge(name, versions.each_ref().map(Vec::as_slice), &["id"]);
    adjust(&mut job);
    files.merge(&job)
}

fn merge(name: &str, versions: [impl AsRef<[u8]>; 3]) -> Outcome {
    merge_with(name, versions, |_| {})
}

#[track_caller]
fn expect_bytes(outcome: Outcome) -> Vec<u8> {
    let (merge, bytes) = outcome.unwrap();
    assert!(matches!(merge.outcome, MergeOutcome::Merged { .. }), "{merge:?}");
    bytes
}

#[track_caller]
fn expect_text(outcome: Outcome) -> String {
    String::from_utf8(expect_bytes(outcome)).unwrap()
}

#[track_caller]
fn expect_conflicts(outcome: Outcome) -> Vec<RowConflict> {
    match outcome.unwrap().0.outcome {
        MergeOutcome::Conflicts { first, .. } => first,
        merged => panic!("{merged:?}"),
    }
}

/// Checks a merge, and the one with the sides swapped.
#[track_caller]
fn assert_merges(name: &str, [base, one, other]: [&str; 3], expected: &str) {
    assert_eq!(expect_text(merge(name, [base, one, other])), expected);
    assert_eq!(expect_text(merge(name, [base, other, one])), expected);
}

#[test]
fn changes_of_different_cells_combine_and_are_counted() {
    let versions = [
        "id,a,b\n1,x,x\n2,x,x\n3,x,x\n4,x,x\n5,x,x\n6,x,x\n",
        "id,a,b\n1,d,x\n2,e,x\n5,x,x\n6,x,x\n7,d,d\n8,e,e\n",
        "id,a,b,c\n1,x,s,\n2,e,x,\n4,x,x,\n6,x,x,s\n8,e,e,\n9,s,s,s\n",
    ];
    let (merge, bytes) = merge("a.csv", versions).unwrap();
    assert_eq!(bytes, b"id,a,b,c\n1,d,s,\n2,e,x,\n6,x,x,s\n7,d,d,\n8,e,e,\n9,s,s,s\n");
    let destination = Contribution { added: 2, removed: 2, changed: 2, ..Contribution::default() };
    let source = Contribution { added: 1, removed: 1, changed: 2, added_columns: 1, removed_columns: 0 };
    assert_eq!(merge.outcome, MergeOutcome::Merged { rows: 6, destination, source });

    let dry = merge_with("a.csv", versions, |job| job.sends_bytes = false);
    assert_eq!(dry, Ok((merge, Vec::new())));
}

#[test]
fn added_rows_stay_where_their_side_put_them() {
    let versions = ["id\nb\nd\n", "id\nb\nc1\nd\ne1\n", "id\na\nb\nc2\nd\ne2\n"];
    assert_eq!(expect_text(merge("a.csv", versions)), "id\na\nb\nc1\nc2\nd\ne1\ne2\n");
    assert_merges("a.csv", ["id\na\nb\nc\n", "id\na\nc\n", "id\na\nb\nx\nc\n"], "id\na\nx\nc\n");
}

#[test]
fn a_side_that_sorted_the_rows_gives_the_order() {
    let base = "id,a\n3,x\n1,x\n2,x\n";
    let sorted = "id,a\n1,x\n2,x\n3,x\n";
    assert_merges(
        "a.csv",
        [base, sorted, "id,a\n3,y\n1,x\n5,y\n2,x\n4,y\n"],
        "id,a\n1,x\n5,y\n2,x\n3,y\n4,y\n",
    );

    let (both, bytes) = merge("a.csv", [base, sorted, "id,a\n3,x\n2,y\n1,x\n"]).unwrap();
    assert_eq!(bytes, b"id,a\n1,x\n2,y\n3,x\n");
    assert_says(&both.notes, "Both sides changed the order");
    assert!(merge("a.csv", [base, sorted, sorted]).unwrap().0.notes.is_empty());
}

#[test]
fn columns_are_matched_by_name() {
    let base = "id,a,b\n1,x,y\n";
    assert_merges("a.csv", [base, "b,id,a\ny,1,x\n", "id,a,b\n1,z,y\n2,p,q\n"], "b,id,a\ny,1,z\nq,2,p\n");
    assert_merges("a.csv", [base, "id,A,b\n1,x,y\n", "id,a,b\n1,x,z\n"], "id,A,b\n1,x,z\n");
    // The row has the same bytes under another header.
    assert_merges("a.csv", [base, "id,b,a\n1,x,y\n", "id,a,b\n1,x,y\n2,p,q\n"], "id,b,a\n1,x,y\n2,q,p\n");
    assert_merges(
        "a.csv",
        [",id,a,a\n0,1,x,x\n", ",id,a,a\n0,1,y,x\n", ",id,n,a,a\n0,1,n,x,z\n"],
        ",id,n,a,a\n0,1,n,y,z\n",
    );
    assert_merges("a.csv", ["id\n1\n", "id\n1\n2\n", "id;a\n1;x\n"], "id;a\n1;x\n2;\n");
}

#[test]
fn both_sides_can_fill_in_the_same_new_column() {
    let versions = ["id,a\n1,x\n2,x\n", "id,a,label\n1,x,cat\n2,x,\n", "id,a,label\n1,x,\n2,x,dog\n"];
    assert_merges("a.csv", versions, "id,a,label\n1,x,cat\n2,x,dog\n");
}

#[test]
fn files_that_both_sides_added_are_united() {
    let versions = ["", "id,a\n1,x\n2,x\n", "id,a,b\n2,x,y\n3,x,y\n"];
    let expected = "id,a,b\n1,x,\n2,x,y\n3,x,y\n";
    assert_eq!(expect_text(merge_with("a.csv", versions, |job| job.base = None)), expected);
    assert_eq!(expect_text(merge("a.csv", versions)), expected);
}

#[test]
fn each_cell_keeps_its_own_bytes() {
    let base = "id,a,b\n1,x,\"p\"\"\r\nq\"\n2,x,y\n";
    let requoted = "\"id\",\"a\",\"b\"\n\"1\",\"x\",\"p\"\"\r\nq\"\n";
    let edited = "id,a,b\n1, z ,\"p\"\"\r\nq\"\n2,\"x\",y\n";
    assert_merges("a.csv", [base, requoted, edited], "\"id\",\"a\",\"b\"\n\"1\", z ,\"p\"\"\r\nq\"\n");
    assert_merges(
        "a.tsv",
        ["id\ta\n1\t5\"\n", "id\ta\n1\t\"5\"\"\"\n", "id\ta\n1\t6\"\n"],
        "id\ta\n1\t6\"\n",
    );
}

#[test]
fn line_ends_and_a_missing_last_one_are_kept() {
    assert_merges("a.csv", ["id,a\r\n1,x", "id,a\r\n1,y", "id,a\r\n1,x\r\n2,x"], "id,a\r\n1,y\r\n2,x");
    assert_merges("a.csv", ["id,a\r1,x", "id,a\r1,y\r", "id,a\r1,x"], "id,a\r1,y\r");
    assert_merges(
        "a.csv",
        ["id,a\r\n1,x\r\n", "id,a\r\n1,y\r\n", "id,a\r\n1,x\r\n2,x\n"],
        "id,a\r\n1,y\r\n2,x\n",
    );
    let appended = ["id,a\r\n1,x", "id,a\r\n1,x\r\n2,x", "id,a\r\n1,x\r\n3,x"];
    assert_eq!(expect_text(merge("a.csv", appended)), "id,a\r\n1,x\r\n2,x\r\n3,x");
    // Both sides have left the dialect of the base.
    assert_merges(
        "a.csv",
        ["id,a,b\n1,x,x\n", "id;a;b\r\n1;y;x\r\n", "id;a;b\r\n1;x;y\r\n"],
        "id;a;b\r\n1;y;y\r\n",
    );
}

#[test]
fn titles_blank_lines_and_empty_rows_are_no_rows() {
    let base = "\u{feff}# May\n\nid,a\n1,x\n\n2,x\n,\n,\n";
    let one = "\u{feff}# June\n\nid,a\n1,y\n\n2,x\n3,x\n,\n,\n";
    let other = "\u{feff}# May\n\nid,a,b\n1,x,\n\n2,x,z\n,,\n,,\n";
    assert_merges("a.csv", [base, one, other], "\u{feff}# June\n\nid,a,b\n1,y,\n\n2,x,z\n3,x,\n,,\n,,\n");
    assert_merges("a.csv", ["id,a\n1,x\n", "id,a\n,\r\n1,x\n", "id,a,b\n1,x,y\n"], "id,a,b\n,,\r\n1,x,y\n");
    assert_merges("a.csv", ["id,a\n1,x\n", "id,a\n1,x\n  \n", "id,a\n1,y\n"], "id,a\n1,y\n  \n");
}

#[test]
fn the_key_tells_whether_there_is_a_header() {
    let numbers = ["id,7,3\na,1,1\n", "id,7,3\na,2,1\n", "id,3,7\na,5,1\n"];
    assert_merges("a.csv", numbers, "id,3,7\na,5,2\n");
    let headerless = ["1,x,x\n2,x,x\n", "1,y,x\n2,x,x\n", "0,x,x\n1,x,y\n"];
    let by_place = merge_with("a.csv", headerless, |job| job.key = vec!["column1".to_owned()]);
    assert_eq!(expect_text(by_place), "0,x,x\n1,y,y\n");
}

#[test]
fn the_columns_of_a_key_are_not_joined() {
    let versions = ["id,n,a\n", "id,n,a\n1,23,x\n,1,x\n", "id,n,a\n12,3,y\n23,1,y\n1,,y\n"];
    let merged = merge_with("a.csv", versions, |job| job.key.push("n".to_owned()));
    assert_eq!(expect_text(merged), "id,n,a\n1,23,x\n,1,x\n12,3,y\n23,1,y\n1,,y\n");
}

#[test]
fn the_encoding_and_the_compression_are_kept() {
    let texts = ["id,a,b\né,x,x\n", "id,a,b\né,ü,x\n", "id,a,b\né,x,ß\n", "id,a,b\né,ü,ß\n"];
    let run = |write: &dyn Fn(&str) -> Vec<u8>, encoding: Option<&str>| {
        let options = CsvOptions { encoding: encoding.map(str::to_owned), ..CsvOptions::default() };
        expect_bytes(merge_with("a.csv", [0, 1, 2].map(|index| write(texts[index])), |job| {
            job.format = Format::Csv(options);
        }))
    };
    for order in [u16::to_le_bytes, u16::to_be_bytes] {
        let wide = |text: &str| format!("\u{feff}{text}").encode_utf16().flat_map(order).collect::<Vec<_>>();
        assert_eq!(run(&wide, None), wide(texts[3]));
    }
    let latin = |text: &str| text.chars().map(|character| character as u8).collect::<Vec<_>>();
    assert_eq!(run(&latin, None), latin(texts[3]));
    assert_eq!(run(&latin, Some("latin1")), latin(texts[3]));

    let mut unpacked = String::new();
    GzDecoder::new(&run(&gzip, None)[..]).read_to_string(&mut unpacked).unwrap();
    assert_eq!(unpacked, texts[3]);
    let packed = run(&|text| zstd::encode_all(text.as_bytes(), 1).unwrap(), None);
    assert_eq!(zstd::decode_all(&packed[..]).unwrap(), texts[3].as_bytes());
}

fn gzip(text: &str) -> Vec<u8> {
    let mut encoder = GzEncoder::new(Vec::new(), flate2::Compression::fast());
    encoder.write_all(text.as_bytes()).unwrap();
    encoder.finish().unwrap()
}

#[test]
fn a_doubt_about_the_dialect_is_told() {
    let text = "id,a\n1,\"x\n2,y\"\n";
    assert_says(&merge("a.csv", [text; 3]).unwrap().0.notes, "spans lines that look like rows. If that");
    let titled = merge("a.csv", ["# May\n\nid,a\n1,x\n2,x\n"; 3]).unwrap().0.notes;
    assert_says(&titled, "is not read as rows. If that misreads the file, check the merged rows");
}

const ANY_CSV: &str =
    r#"(a,b|b,a,"c")\n(([1-4]|"[12]"),(x|y||"x"|"\n")(,z)?(\n|\n|\n|\r\n|\n\n|\n,\n)){0,4}"#;
const ANY_JSON: &str = r#"(\{"a": ?[1-4](, ?"b":(1|1\.0|2|null))?(,"c":\[1?\])? ?\}\n\n?){0,4}"#;

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), cases: 40, ..ProptestConfig::default() })]

    #[test]
    fn any_versions_are_merged_or_refused(csv in [ANY_CSV; 3], json in [ANY_JSON; 3]) {
        for versions in [csv, json] {
            any_rows(versions[0].as_bytes());
            any_rows(versions.join("\0").as_bytes());
        }
    }
}
