use std::time::Duration;

use braid_types::{Code, Error, PathPrefix};
use braid_wire::{CommitInfo, StreamDownloads, proto, status_from_error};
use bytes::Bytes;
use futures::StreamExt;
use prost::Message;

use super::fake::{Fake, Reply};
use super::routes::{log, repository};
use crate::{ClientConfig, RetryPolicy, Timeouts};

pub(super) const LOG: &str = "CommitService/Log";

/// A batch of commits, told apart by their generation.
pub(super) fn batch(generations: &[u32]) -> Bytes {
    let commit = |&generation| proto::Commit {
        id: "a5".repeat(32),
        created_at: Some(prost_types::Timestamp { seconds: 1, nanos: 0 }),
        generation,
        ..Default::default()
    };
    proto::LogResponse { commits: generations.iter().map(commit).collect() }.encode_to_vec().into()
}

async fn read(fake: &Fake) -> Vec<Result<u32, Code>> {
    let entries = fake.client().log(log());
    let short =
        |entry: Result<CommitInfo, Error>| entry.map(|info| info.commit.generation).map_err(|e| e.code());
    entries.map(short).collect().await
}

#[tokio::test]
async fn batches_become_one_stream() {
    let fake = Fake::start().await;
    fake.on(LOG, Reply::Messages(vec![batch(&[5, 4]), batch(&[3]), batch(&[2, 1])], None));
    assert_eq!(read(&fake).await, [Ok(5), Ok(4), Ok(3), Ok(2), Ok(1)]);
    fake.on(LOG, Reply::Messages(vec![], None));
    assert_eq!(read(&fake).await, []);
}

#[tokio::test]
async fn opening_is_tried_again() {
    let fake = Fake::start().await;
    let busy = Error::new(Code::Busy, "r", "too much is waiting");
    fake.on(LOG, Reply::Lost).on(LOG, Reply::error(&busy)).on(LOG, Reply::Messages(vec![batch(&[1])], None));
    assert_eq!(read(&fake).await, [Ok(1)]);
    assert_eq!(fake.asked().len(), 3);
}

#[tokio::test]
async fn a_stream_outlasts_any_number_of_snapshots_while_it_gets_further() {
    let fake = Fake::start().await;
    let all = [6, 5, 4, 3, 2, 1];
    for count in 1..all.len() {
        fake.on(LOG, expired_after(batch(&all[..count])));
    }
    fake.on(LOG, Reply::Messages(vec![batch(&all)], None));
    assert_eq!(read(&fake).await, all.map(Ok));

    fake.on(LOG, expired_after(batch(&[2]))).on(LOG, expired_after(batch(&[2])));
    assert_eq!(read(&fake).await, [Ok(2), Err(Code::SnapshotExpired)]);
}

#[tokio::test]
async fn a_stream_goes_on_after_a_busy_server_but_not_after_a_refusal() {
    let fake = Fake::start().await;
    let broken =
        |code| Reply::Messages(vec![batch(&[2])], Some(status_from_error(&Error::new(code, "r", "no"))));
    fake.on(LOG, broken(Code::Busy)).on(LOG, Reply::Messages(vec![batch(&[2, 1])], None));
    assert_eq!(read(&fake).await, [Ok(2), Ok(1)]);
    fake.on(LOG, broken(Code::Corrupt));
    assert_eq!(read(&fake).await, [Ok(2), Err(Code::Corrupt)]);
    assert_eq!(fake.asked().len(), 3);
}

fn expired_after(message: Bytes) -> Reply {
    let expired = Error::new(Code::SnapshotExpired, "r", "the snapshot is no longer held");
    Reply::Messages(vec![message], Some(status_from_error(&expired)))
}

/// A batch of downloads, each with a path and a checksum.
fn downloads(url: &str, objects: &[(&str, &str)]) -> Bytes {
    let download = |(path, checksum): &(&str, &str)| proto::Download {
        object: Some(proto::Object {
            path: (*path).to_owned(),
            physical_address: url.to_owned(),
            checksum: (*checksum).to_owned(),
            mtime: Some(prost_types::Timestamp::default()),
            ..Default::default()
        }),
        url: url.to_owned(),
        expires_at: Some(prost_types::Timestamp::default()),
        origin: None,
    };
    proto::StreamDownloadsResponse { downloads: objects.iter().map(download).collect() }
        .encode_to_vec()
        .into()
}

/// Reads the downloads of a ref, whose stream expires after `a` and `b` and is then answered with `later`.
async fn read_downloads(
    reference: &str,
    kind: proto::RefKind,
    later: &[(&str, &str)],
) -> (Vec<Result<String, Code>>, String) {
    const METHOD: &str = "ObjectService/StreamDownloads";
    let fake = Fake::start().await;
    let resolved =
        proto::ResolvedRef { commit_id: "a5".repeat(32), kind: kind.into(), can_pin: false, erasure_tag: 0 };
    fake.on("RefService/ResolveRef", Reply::ok(&resolved));
    fake.on(METHOD, expired_after(downloads("first", &[("a", "1"), ("b", "1")])));
    fake.on(METHOD, Reply::Messages(vec![downloads("second", later)], None));
    let (reference, prefix) = (reference.parse().unwrap(), PathPrefix::default());
    let entries = fake.client().stream_downloads(StreamDownloads {
        repository: repository(),
        reference,
        prefix,
        after: None,
    });
    let paths =
        entries.map(|entry| entry.map(|found| found.object.path.into()).map_err(|error| error.code()));
    (paths.collect().await, fake.asked_of(METHOD)[1].decode::<proto::StreamDownloadsRequest>().after)
}

#[tokio::test]
async fn downloads_of_a_branch_never_mix_two_states() {
    let paths = |last| vec![Ok("a".to_owned()), Ok("b".to_owned()), last];
    let (id, branch) = ("a5".repeat(32), proto::RefKind::Branch);
    for name in ["main", &id] {
        let same_start = read_downloads(name, branch, &[("a", "1"), ("b", "1"), ("c", "2")]).await;
        assert_eq!(same_start, (paths(Ok("c".into())), String::new()));
        for other_start in
            [&[("a", "2"), ("b", "1"), ("c", "2")][..], &[("b", "1"), ("c", "2")], &[("a", "1")]]
        {
            assert_eq!(read_downloads(name, branch, other_start).await.0, paths(Err(Code::SnapshotExpired)));
        }
    }
    let of_commit = read_downloads(&id, proto::RefKind::Commit, &[("c", "1")]).await;
    assert_eq!(of_commit, (paths(Ok("c".into())), "b".to_owned()));
}

#[tokio::test]
async fn unread_streams_block_no_other_call() {
    let fake = Fake::start().await;
    let client = fake.client();
    let commit = proto::Commit { message: "m".repeat(1 << 20), ..Default::default() };
    let large = Bytes::from(proto::LogResponse { commits: vec![commit] }.encode_to_vec());
    let mut unread = Vec::new();
    for _ in 0..12 {
        fake.on(LOG, Reply::Messages([vec![batch(&[1])], vec![large.clone(); 4]].concat(), None));
        let mut stream = client.log(log());
        let first = tokio::time::timeout(Duration::from_secs(60), stream.next()).await;
        first.expect("a call hangs").unwrap().unwrap();
        unread.push(stream);
        // Each exchange gives the unread data time to arrive.
        for _ in 0..10 {
            fake.on(LOG, Reply::Messages(vec![batch(&[1])], None));
            let other = tokio::time::timeout(Duration::from_secs(60), client.log(log()).count()).await;
            assert_eq!(other.expect("a call hangs"), 1);
        }
    }
}

fn stopped_after(generations: &[u32]) -> Reply {
    let stopping = Error::new(Code::Unavailable, "server", "the server is stopping");
    Reply::Messages(vec![batch(generations)], Some(status_from_error(&stopping)))
}

#[tokio::test]
async fn a_replayed_stream_has_no_gap_or_repeat_however_it_is_batched() {
    let fake = Fake::start().await;
    fake.on(LOG, stopped_after(&[5, 4])).on(LOG, stopped_after(&[5])).on(LOG, stopped_after(&[5, 4, 3]));
    fake.on(LOG, Reply::Messages(vec![batch(&[5]), batch(&[4, 3]), batch(&[2, 1])], None));
    assert_eq!(read(&fake).await, [Ok(5), Ok(4), Ok(3), Ok(2), Ok(1)]);
}

#[tokio::test]
async fn a_replay_that_begins_differently_is_an_error() {
    for changed in [&[6, 5, 4, 3][..], &[5]] {
        let fake = Fake::start().await;
        fake.on(LOG, stopped_after(&[5, 4])).on(LOG, Reply::Messages(vec![batch(changed)], None));
        assert_eq!(read(&fake).await, [Ok(5), Ok(4), Err(Code::Unavailable)]);
    }
}

#[tokio::test]
async fn a_stream_that_gets_no_further_is_given_up() {
    let fake = Fake::start().await;
    for _ in 0..9 {
        fake.on(LOG, stopped_after(&[5]));
    }
    assert_eq!(read(&fake).await, [Ok(5), Err(Code::Unavailable)]);
    assert_eq!(fake.asked().len(), 3);
}

#[tokio::test]
async fn a_refused_stream_is_one_error() {
    let fake = Fake::start().await;
    fake.on(LOG, Reply::error(&Error::new(Code::RefNotFound, "r", "'r' names nothing")));
    assert_eq!(read(&fake).await, [Err(Code::RefNotFound)]);
    assert_eq!(fake.asked().len(), 1);
}

#[tokio::test]
async fn nonsense_in_a_batch_ends_the_stream() {
    let fake = Fake::start().await;
    let nonsense = proto::LogResponse { commits: vec![proto::Commit::default()] };
    fake.on(LOG, Reply::Messages(vec![batch(&[2]), nonsense.encode_to_vec().into(), batch(&[1])], None));
    assert_eq!(read(&fake).await, [Ok(2), Err(Code::Internal)]);
}

#[tokio::test]
async fn a_silent_stream_is_given_up() {
    let fake = Fake::start().await;
    fake.on(LOG, Reply::Silence);
    let timeouts = Timeouts { idle: Duration::from_millis(20), ..Timeouts::default() };
    let retry = RetryPolicy { attempts: 1, ..fake.config().retry };
    let client = fake.client_with(&ClientConfig { timeouts, retry, ..fake.config() });
    let error = client.log(log()).next().await.unwrap().unwrap_err();
    assert_eq!(error.code(), Code::DeadlineExceeded);
}

#[tokio::test]
async fn a_list_outlasts_its_page_token_unless_what_it_has_given_has_changed() {
    const METHOD: &str = "RefService/ListTags";
    let page = |names: &str, next_page_token: &str| {
        let tags = names.chars().map(|name| proto::Tag { name: name.into(), commit_id: "a5".repeat(32) });
        Reply::ok(&proto::ListTagsResponse { tags: tags.collect(), next_page_token: next_page_token.into() })
    };
    for (again, rest) in [(["a", "bcd"], "cd"), (["ab", "c"], "c"), (["a", "cd"], "!"), (["", "a"], "!")] {
        let fake = Fake::start().await;
        fake.on(METHOD, page("ab", "old"))
            .on(METHOD, Reply::error(&Error::new(Code::SnapshotExpired, "", "old")));
        fake.on(METHOD, page(again[0], "new")).on(METHOD, page(again[1], ""));
        let names = fake
            .client()
            .tags(&repository(), "")
            .map(|tag| tag.map_or("!".into(), |tag| tag.name.to_string()));
        assert_eq!(names.collect::<String>().await, format!("ab{rest}"));
    }
}
