//! Decoder processes: what a file can do to them, and how long they live.

use std::time::Duration;

use braid_checks::ChildMemory;
use braid_decoders::{CheckpointReader, DecoderPool, Ended, Step};
use braid_preview::{Blob, Contents, DataFile, DiffJob, FromDecoder, Job, RowSet};
use braid_resources::shares::Tenant;
use braid_tables::delta::{Checkpoints, write_checkpoint};
use braid_tables::is_in_files;
use braid_types::{Code, Error, Result};
use bytes::Bytes;
use rustix::process::{Pid, Signal, kill_process, test_kill_process};
use serde_json::{Value, json};

const BINARY: &str = env!("CARGO_BIN_EXE_braid-under-test");
/// The start of a footer whose schema has only its root.
const EMPTY_SCHEMA: Bytes = Bytes::from_static(b"\x29\x1c\x48\x01m\x00");

fn pool() -> DecoderPool {
    DecoderPool::new(Some(BINARY.into()))
}

/// Returns the one process that waits after a job.
async fn process_after_a_job(pool: &DecoderPool) -> Pid {
    assert_eq!(pool.read_schema(EMPTY_SCHEMA).await, Ok(Vec::new()));
    Pid::from_raw(*pool.idle_processes().last().unwrap() as i32).unwrap()
}

async fn wait_for_end(process: Pid) {
    let ended = async {
        while test_kill_process(process).is_ok() {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), ended).await.expect("the process ends");
}

fn checkpoint(files: usize) -> Bytes {
    let mut adds = (0..files).map(|number| ("add", json!({"path": format!("{number:0100}")})));
    write_checkpoint(&mut adds).unwrap().into()
}

async fn adds(reader: &CheckpointReader, address: &str, file: &Bytes) -> Result<Vec<Value>> {
    let mut all = Vec::new();
    let mut take = |_: &str, action| {
        all.push(action);
        Ok(())
    };
    reader.read_actions(address, file.clone(), &["add"], &|_| true, &mut take).await?;
    Ok(all)
}

/// Returns a number as Thrift encodes it.
fn number(value: u32) -> Vec<u8> {
    (0..5).map(|index| ((u64::from(value) << 1) >> (7 * index)) as u8 | 0x80).chain([0]).collect()
}

/// Returns the start of a footer with groups that each hold the next, and then with these columns.
fn nested_schema(groups: u32, columns: u32) -> Bytes {
    let elements = u64::from(groups + 1 + columns);
    let count = (0..5).map(|index| (elements >> (7 * index)) as u8 | 0x80).chain([0]).collect();
    let group = |fields| [b"\x35\x02\x18\x01g\x15".to_vec(), number(fields), vec![0]].concat();
    let column = b"\x15\x02\x25\x02\x18\x01a\x00";
    [
        b"\x29\xfc".to_vec(),
        count,
        group(1).repeat(groups as usize),
        group(columns),
        column.repeat(columns as usize),
    ]
    .concat()
    .into()
}

#[tokio::test]
async fn one_process_takes_the_jobs_of_a_user_and_those_of_no_other() {
    let pool = pool();
    let first = process_after_a_job(&pool).await;
    assert_eq!(
        pool.read_schema(Bytes::from_static(b"damaged")).await.unwrap_err().code(),
        Code::InvalidArgument
    );
    assert_eq!((process_after_a_job(&pool).await, pool.idle_processes().len()), (first, 1));
    for user in ["ada", "bo"] {
        assert_ne!(Tenant::new(user, None).scope(process_after_a_job(&pool)).await, first);
    }
    assert_eq!(pool.idle_processes().len(), 2);
    wait_for_end(first).await;
}

#[tokio::test]
async fn a_process_without_a_job_ends_and_leaves_a_spare_for_any_user() {
    let pool = pool();
    let process = process_after_a_job(&pool).await;
    tokio::time::pause();
    tokio::time::sleep(Duration::from_secs(11)).await;
    tokio::time::resume();
    assert!(pool.idle_processes().is_empty());
    wait_for_end(process).await;
    let spare = pool.spare_process().unwrap();
    Tenant::new("ada", None).scope(process_after_a_job(&pool)).await;
    assert_eq!((pool.idle_processes(), pool.spare_process()), (vec![spare], None));
}

#[tokio::test]
async fn a_job_that_is_dropped_ends_its_process() {
    let pool = pool();
    let process = process_after_a_job(&pool).await;
    let mut job = pool.start_records(Contents::Inventory, 100, 0).await.unwrap();
    assert!(matches!(job.next_step().await, Ok(Some(Step::Read(_)))));
    drop(job);
    wait_for_end(process).await;
    assert!(pool.idle_processes().is_empty());
}

#[tokio::test]
async fn a_process_that_something_else_ends_does_not_blame_its_file() {
    let pool = pool();
    let process = process_after_a_job(&pool).await;
    let mut job = pool.start_records(Contents::Inventory, 100, 0).await.unwrap();
    kill_process(process, Signal::KILL).unwrap();
    let error = job.next_step().await.map(drop).unwrap_err();
    assert!(error.is_retryable() && !is_in_files(&error), "{error}");
    assert!([Ended::Budget, Ended::Pool(1)].into_iter().all(|ended| !is_in_files(&ended.into())));
}

#[tokio::test]
async fn a_schema_that_overflows_the_stack_is_an_error() {
    let pool = pool();
    assert_eq!(pool.read_schema(nested_schema(3, 2)).await.unwrap().len(), 5);
    assert_eq!(pool.read_schema(nested_schema(300_000, 1)).await, Err(Ended::Crashed.into()));
    process_after_a_job(&pool).await;
}

#[tokio::test]
async fn short_results_are_kept_by_address_and_content() {
    let folder = tempfile::tempdir().unwrap();
    let program = folder.path().join("braid");
    std::os::unix::fs::symlink(BINARY, &program).unwrap();
    let pool = DecoderPool::new(Some(program.clone()));
    let reader = CheckpointReader::new(pool.clone(), 8 << 20);
    let (short, long) = (checkpoint(2), checkpoint(3_000));
    let first = adds(&reader, "a", &short).await.unwrap();
    assert_eq!(first[1], json!({"path": format!("{:0100}", 1)}));
    assert_eq!(adds(&reader, "c", &long).await.unwrap().len(), 3_000);

    // This takes the process that waits, and no other can start.
    drop(pool.start_records(Contents::Footer, 0, 0).await.unwrap());
    std::fs::remove_file(program).unwrap();
    assert_eq!(adds(&reader, "a", &short).await, Ok(first));
    for (address, file) in [("b", short), ("a", checkpoint(3)), ("c", long)] {
        assert_eq!(adds(&reader, address, &file).await.unwrap_err().code(), Code::Unavailable);
    }
}

#[tokio::test]
async fn a_result_that_its_reader_refused_is_not_kept() {
    let (reader, file) = (CheckpointReader::new(pool(), 8 << 20), checkpoint(1_000));
    let refusal = Error::new(Code::LimitExceeded, "", "enough");
    assert_eq!(
        reader.read_actions("a", file.clone(), &["add"], &|_| true, &mut |_, _| Err(refusal.clone())).await,
        Err(refusal.clone())
    );
    assert_eq!(adds(&reader, "a", &file).await.unwrap().len(), 1_000);
}

mod long {
    use super::*;

    /// The library keeps the whole path of each column, so this footer of 2 MB would take gigabytes.
    #[cfg(target_os = "linux")]
    #[tokio::test]
    async fn a_process_that_outgrows_its_memory_is_ended() {
        assert_eq!(pool().read_schema(nested_schema(300, 250_000)).await, Err(Ended::Memory.into()));
    }

    #[tokio::test]
    async fn a_job_ends_when_it_has_used_its_processor_time() {
        let file = checkpoint(20_000);
        let rows = RowSet { files: vec![data_file(&file); 10_000], ..Default::default() };
        let diff = DiffJob {
            before: rows.clone(),
            after: rows,
            memory_bytes: 64 << 20,
            max_passes: 1,
            ..Default::default()
        };
        let mut decoder = pool().start(Job::Diff(diff), 1, ChildMemory::reserve().await.unwrap()).unwrap();
        let ended = loop {
            match decoder.receive().await {
                Ok(FromDecoder::Read { start, length, .. }) => {
                    decoder.reply(file.slice(start as usize..(start + length) as usize));
                }
                Ok(message) => assert!(!matches!(message, FromDecoder::Diff(_) | FromDecoder::Failed(_))),
                Err(ended) => break ended,
            }
        };
        assert_eq!(ended, Ended::Time);
    }

    fn data_file(file: &Bytes) -> DataFile {
        DataFile { blob: Blob { size: file.len() as u64, ..Blob::default() }, ..DataFile::default() }
    }
}
