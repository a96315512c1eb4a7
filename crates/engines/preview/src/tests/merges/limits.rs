//! Passes, and little memory.

use std::sync::Arc;

use super::*;
use crate::FromDecoder;

/// Returns rows in an order that `stride` shuffles. It must have no factor in common with `rows`.
fn write(rows: usize, stride: usize, cells: impl Fn(usize) -> String) -> String {
    let ids = (0..rows).map(|row| row * stride % rows);
    ids.fold("id,a,b\n".to_owned(), |text, id| text + &format!("{id},{}\n", cells(id)))
}

#[test]
fn shuffled_rows_that_all_changed_give_the_same_file_in_little_memory() {
    let versions = [(1, "x,x"), (7, "d,x"), (1999, "x,s")]
        .map(|(stride, cells)| write(2500, stride, |_| cells.to_owned()));
    let run = |memory_bytes, max_passes| {
        merge_with("a.csv", versions.each_ref(), |job| {
            (job.memory_bytes, job.max_passes) = (memory_bytes, max_passes);
        })
    };
    let roomy = run(64 << 20, 1);
    assert_eq!(expect_text(roomy.clone()), write(2500, 7, |_| "d,s".to_owned()));
    assert_eq!(run(200 << 10, 64), roomy);
    for refused in [run(200 << 10, 2), run(20 << 10, 1), run(20 << 10, 256)] {
        assert!(refused.unwrap_err().contains("too many rows"));
    }
}

#[test]
fn keys_that_outgrow_the_memory_are_matched_in_further_passes() {
    let versions =
        [(900, "x,x"), (1000, "d,x"), (900, "x,x")].map(|(rows, cells)| write(rows, 1, |_| cells.to_owned()));
    let run = |max_passes| {
        merge_with("a.csv", versions.each_ref(), |job| {
            (job.memory_bytes, job.max_passes) = (8 << 10, max_passes);
        })
    };
    assert_eq!(expect_text(run(8)), versions[1]);
    assert!(run(2).unwrap_err().contains("too many rows"));
}

/// Returns how often the end of the destination, of the base and of the source was read.
fn count_passes(files: &Arc<Files>, job: &MergeJob) -> [usize; 3] {
    let messages = files.messages.lock().unwrap();
    [&job.destination, job.base.as_ref().unwrap(), &job.source].map(|version| {
        let is_end = |message: &&FromDecoder| {
            matches!(message, FromDecoder::Read { blob, start, length } if *blob == version.id && start + length == version.size)
        };
        messages.iter().filter(is_end).count()
    })
}

#[test]
fn a_side_is_read_twice_even_if_it_is_sorted_and_the_base_once() {
    let filler = "x".repeat(8000);
    let edit = |edited: usize| {
        let filler = &filler;
        move |id| format!("{},{filler}", u8::from(id % 7 == edited))
    };
    let versions = [write(200, 1, edit(7)), write(200, 1, edit(3)), write(200, 199, edit(0))];
    let files = Files::new();
    let mut job = files.add_merge("a.csv", versions.each_ref().map(String::as_bytes), &["id"]);
    let options = CsvOptions { delimiter: Some(b','), ..CsvOptions::default() };
    (job.format, job.memory_bytes) = (Format::Csv(options), 1 << 20);
    let expected = write(200, 199, |id| format!("{},{filler}", u8::from([0, 3].contains(&(id % 7)))));
    assert!(expect_text(files.merge(&job)) == expected);
    assert_eq!(count_passes(&files, &job), [2, 1, 2]);
    let is_batch = |message: &&FromDecoder| matches!(message, FromDecoder::Batch { .. });
    assert!(files.messages.lock().unwrap().iter().filter(is_batch).count() > 5);
}
