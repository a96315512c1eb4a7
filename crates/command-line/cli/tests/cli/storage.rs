//! `du`, `warm`, `diff --directories` and `fsck`.

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

fn usage(prefix: &str, objects: u64, bytes: u64) -> proto::PrefixUsage {
    proto::PrefixUsage { prefix: prefix.into(), usage: Some(proto::Usage { objects, bytes }) }
}

#[tokio::test]
async fn how_much_there_is_is_asked_once_and_shown_by_address() {
    let lake = Lake::start().await;
    for _ in 0..2 {
        lake.on("ObjectService/GetUsage", Reply::ok(&proto::Usage { objects: 1, bytes: 1_572_864 }));
    }
    let shown = ran(&lake, &["du", "braid://lake/v1~2/a/b"]).await;
    assert_eq!(shown.stdout, "     1.5 MiB          1 object  braid://lake/v1~2/a/b\n");
    let json = ran(&lake, &["du", "braid://lake/main", "-o", "json"]).await.json();
    assert_eq!(json, [serde_json::json!({"prefix": "", "objects": 1, "bytes": 1_572_864})]);
    let asked: Vec<proto::GetUsageRequest> = lake.asked("ObjectService/GetUsage");
    assert_eq!((asked[0].reference.as_str(), asked[0].prefix.as_str()), ("v1~2", "a/b"));
    // The third call asks whether the prefix is the name of a directory.
    assert_eq!((lake.calls(), asked.len(), asked[1].prefix.as_str()), (3, 2, ""));
}

fn reply_with_space(change: impl FnOnce(&mut proto::RepositorySpace)) -> Reply {
    let amount = |objects, bytes| Some(proto::SpaceAmount { objects, bytes });
    let mut space = proto::RepositorySpace {
        total: amount(10, 1920),
        current: amount(1, 1024),
        history: amount(2, 512),
        garbage: amount(3, 256),
        own_files: amount(4, 128),
        imported: amount(5, 64),
        ..braid_client::RepositorySpace::default().into()
    };
    change(&mut space);
    let progress = braid_client::RepositorySpace::default().into();
    Reply::ok(&proto::MeasureSpaceResponse { items: vec![progress, space] })
}

#[tokio::test]
async fn the_space_of_a_repository_is_shown_by_its_parts_with_the_next_steps() {
    let lake = Lake::start().await;
    lake.on("GcService/MeasureSpace", reply_with_space(|space| space.keeps_all_commits = true));
    assert_eq!(
        ran(&lake, &["du", "braid://lake", "--bytes"]).await.lines(),
        [
            "        1024          1 object  current data, in the heads of branches",
            "         512         2 objects  history, only in older commits",
            "           0         0 objects  uncommitted data",
            "         256         3 objects  waits for GC",
            "         128         4 objects  Braid's own files, such as trees",
            "        1920        10 objects  in the bucket for braid://lake",
            "",
            "          64         5 objects  imported data, stored elsewhere",
            "",
            "there are no retention rules, so history is kept for ever: try one with `braid gc plan lake --days 30`",
            "`braid gc run lake` puts what waits for GC into quarantine; a run a day later deletes what no backup needs",
        ]
    );
    lake.on("GcService/MeasureSpace", reply_with_space(|space| space.is_held = true));
    let held = ran(&lake, &["du", "braid://lake/"]).await.stdout;
    assert!(held.contains("legal hold") && !held.contains("braid gc"), "{held}");
    let refused = ran(&lake, &["du", "braid://lake", "--directories"]).await;
    assert!(refused.stderr.contains("--directories needs a ref"), "{}", refused.stderr);
}

#[tokio::test]
async fn a_plan_that_has_ignored_the_tried_rules_is_not_shown() {
    let lake = Lake::start().await;
    let items = vec![braid_client::GcPlan::default().into()];
    lake.on("GcService/PlanGc", Reply::ok(&proto::PlanGcResponse { items }));
    let refused = ran(&lake, &["gc", "plan", "lake", "--days", "7"]).await;
    assert!(refused.stdout.is_empty() && refused.stderr.contains("cannot try rules"), "{}", refused.stderr);
}

#[tokio::test]
async fn what_is_warmed_is_counted() {
    let lake = Lake::start().await;
    for ranges in [1, 12] {
        lake.on("ObjectService/Warm", Reply::ok(&proto::WarmResponse { ranges }));
    }
    assert_eq!(ran(&lake, &["warm", "braid://lake/v1/a/"]).await.stdout, "1 range in the cache\n");
    let json = ran(&lake, &["warm", "braid://lake/main", "-o", "json"]).await.json();
    assert_eq!(json, [serde_json::json!({"ranges": 12})]);
    let asked: Vec<proto::WarmRequest> = lake.asked("ObjectService/Warm");
    assert_eq!((asked[0].reference.as_str(), asked[0].prefix.as_str()), ("v1", "a/"));
}

#[tokio::test]
async fn directories_come_before_their_sum() {
    let lake = Lake::start().await;
    let prefixes = vec![usage("d/a/", 2, 10), usage("d/b/", 12, 2000), usage("d/", 15, 2011)];
    lake.on("ObjectService/StreamUsage", Reply::ok(&proto::StreamUsageResponse { prefixes }));
    let shown = ran(&lake, &["du", "-d", "braid://lake/main/d/", "--bytes"]).await;
    assert_eq!(
        shown.lines(),
        [
            "          10         2 objects  braid://lake/main/d/a/",
            "        2000        12 objects  braid://lake/main/d/b/",
            "        2011        15 objects  braid://lake/main/d/",
        ]
    );
    let asked = lake.asked::<proto::StreamUsageRequest>("ObjectService/StreamUsage").remove(0);
    assert_eq!((asked.prefix.as_str(), asked.delimiter.as_str()), ("d/", "/"));
    lake.on("ObjectService/StreamUsage", Reply::error(Error::new(Code::RefNotFound, "x", "no 'x'")));
    let refused = ran(&lake, &["du", "-d", "braid://lake/x/"]).await;
    assert_eq!((refused.exit, refused.stderr.as_str()), (Exit::Refused, "error: no 'x'\n"));
}

#[tokio::test]
async fn differences_are_counted_by_directory() {
    use proto::diff_item::Item;
    let lake = Lake::start().await;
    let rolled = |prefix: &str, [added, removed, changed]: [u64; 3]| {
        let prefix = prefix.into();
        Item::CommonPrefix(proto::PrefixChanges { prefix, added, removed, changed, conflicts: 0 })
    };
    let entry = proto::DiffEntry {
        path: "p/x".into(),
        kind: proto::DiffKind::Removed.into(),
        ..proto::DiffEntry::default()
    };
    let items =
        [rolled("p/a/", [3, 0, 0]), rolled("p/b/", [0, 1, 0]), rolled("p/c/", [1, 1, 0]), Item::Entry(entry)];
    let items = items.map(|item| proto::DiffItem { item: Some(item) });
    for method in ["CommitService/Diff", "CommitService/DiffBranch"] {
        lake.on(method, Reply::ok(&proto::DiffResponse { items: items.clone().into() }));
    }
    let shown = ran(&lake, &["diff", "braid://lake/main", "x", "-d", "--prefix", "p/"]).await;
    assert_eq!(
        shown.lines(),
        [
            "+ p/a/  (3 added, 0 removed, 0 changed)",
            "- p/b/  (0 added, 1 removed, 0 changed)",
            "~ p/c/  (1 added, 1 removed, 0 changed)",
            "- p/x",
        ]
    );
    let asked = lake.asked::<proto::DiffRequest>("CommitService/Diff").remove(0);
    assert_eq!((asked.delimiter.as_str(), asked.after.as_str()), ("/", ""));
    let json = ran(&lake, &["diff", "braid://lake/main", "--directories", "-o", "json"]).await.json();
    let first =
        serde_json::json!({"common_prefix": "p/a/", "added": 3, "removed": 0, "changed": 0, "conflicts": 0});
    assert_eq!((&json[0], json[3]["kind"].as_str()), (&first, Some("removed")));
    let asked = lake.asked::<proto::DiffBranchRequest>("CommitService/DiffBranch").remove(0);
    assert_eq!(asked.delimiter, "/");
}

fn progress(files: u64, faults: u64) -> proto::FsckEvent {
    let progress = proto::FsckProgress {
        commits: 2,
        trees: 1,
        files,
        files_total: 3,
        bytes: 2048,
        entries: 100,
        faults,
    };
    proto::FsckEvent { event: Some(proto::fsck_event::Event::Progress(progress)), checked_objects: None }
}

fn fault(kind: proto::FaultSubject, subject: &str, offset: Option<u64>) -> proto::FsckEvent {
    let fault = proto::FsckFault {
        kind: kind.into(),
        subject: subject.into(),
        offset,
        what: "it is b\u{1b}ad".into(),
    };
    proto::FsckEvent { event: Some(proto::fsck_event::Event::Fault(fault)), checked_objects: None }
}

fn found(events: Vec<proto::FsckEvent>) -> Reply {
    Reply::ok(&proto::FsckResponse { events })
}

#[tokio::test]
async fn a_sound_repository_is_said_to_be() {
    let lake = Lake::start().await;
    for _ in 0..2 {
        lake.on("RepositoryService/Fsck", found(vec![progress(1, 0), progress(3, 0)]));
    }
    let sound = ran(&lake, &["fsck", "lake"]).await;
    let said = "checked 2 commits, 1 tree, 3 files (2.0 KiB, entries: 100), but not the data of objects (see --data): no fault\n";
    assert_eq!((sound.exit, sound.stdout.as_str(), sound.stderr.as_str()), (Exit::Done, said, ""));
    let quiet = ran(&lake, &["fsck", "braid://lake", "main~1", "--history", "-q"]).await;
    assert_eq!((quiet.exit, quiet.stdout.as_str()), (Exit::Done, ""));
    let asked: Vec<proto::FsckRequest> = lake.asked("RepositoryService/Fsck");
    assert_eq!((asked[0].reference.as_str(), asked[0].history), ("", false));
    assert_eq!((asked[1].reference.as_str(), asked[1].history), ("main~1", true));
}

#[tokio::test]
async fn a_check_of_data_counts_objects() {
    let lake = Lake::start().await;
    lake.on(
        "RepositoryService/Fsck",
        found(vec![proto::FsckEvent { checked_objects: Some(7), ..progress(3, 0) }]),
    );
    let sound = ran(&lake, &["fsck", "lake", "--data"]).await;
    assert!(sound.stdout.ends_with(", and the data of 7 objects: no fault\n"), "{}", sound.stdout);
    assert!(lake.asked::<proto::FsckRequest>("RepositoryService/Fsck")[0].data);
}

#[tokio::test]
async fn faults_are_named_and_change_the_exit_code() {
    use proto::FaultSubject::{Branch, Commit, File, Tag};
    let lake = Lake::start().await;
    let events = || {
        vec![
            fault(Branch, "main", None),
            fault(File, "s3://b/_lakefs/aa", Some(17)),
            progress(3, 2),
            fault(Commit, "cc", None),
            fault(Tag, "v1", None),
        ]
    };
    for _ in 0..2 {
        lake.on("RepositoryService/Fsck", found(events()));
    }
    let faulty = ran(&lake, &["fsck", "lake", "-q"]).await;
    assert_eq!((faulty.exit, faulty.exit.code()), (Exit::Faulty, 4));
    assert_eq!(
        faulty.lines(),
        [
            "fault: branch main: it is b\\u{1b}ad",
            "fault: file s3://b/_lakefs/aa at byte 17: it is b\\u{1b}ad",
            "fault: commit cc: it is b\\u{1b}ad",
            "fault: tag v1: it is b\\u{1b}ad",
        ]
    );
    let json = ran(&lake, &["fsck", "lake", "-o", "json"]).await.json();
    let expected = serde_json::json!({"fault": {
        "kind": "file", "subject": "s3://b/_lakefs/aa", "offset": 17, "what": "it is b\u{1b}ad",
    }});
    assert_eq!((json.len(), &json[1]), (5, &expected));
    assert_eq!(
        (&json[0]["fault"]["offset"], &json[4]["summary"]["faults"]),
        (&serde_json::Value::Null, &4.into())
    );
}

#[tokio::test]
async fn a_check_that_breaks_off_is_no_sound_one() {
    let lake = Lake::start().await;
    let broken = Error::new(Code::Unavailable, "server", "the server is shutting down");
    lake.on("RepositoryService/Fsck", found(vec![fault(proto::FaultSubject::Tag, "v1", None)]).then(broken));
    let failed = Error::new(Code::Internal, "server", "the second run has failed");
    lake.on("RepositoryService/Fsck", found(vec![fault(proto::FaultSubject::Tag, "v1", None)]).then(failed));
    let ended = ran(&lake, &["fsck", "lake"]).await;
    assert_eq!((ended.exit, ended.lines().len()), (Exit::Refused, 1));
    assert!(ended.stderr.contains("the second run has failed"), "{}", ended.stderr);
    lake.on("RepositoryService/Fsck", found(vec![fault(proto::FaultSubject::Tag, "v1", None)]));
    let watched = Box::pin(braid(&lake, &["fsck", "lake"]).answering("").run()).await;
    assert_eq!((watched.exit, watched.lines().len()), (Exit::Faulty, 2));
}

#[tokio::test]
async fn warmed_data_is_summed_up() {
    let lake = Lake::start().await;
    let last = proto::WarmDataProgress {
        objects: 2,
        bytes: 3 << 20,
        fetched_bytes: 1 << 20,
        limit_bytes: 2 << 20,
        ..Default::default()
    };
    let progress = vec![proto::WarmDataProgress::default(), last];
    lake.on("ObjectService/WarmData", Reply::ok(&proto::WarmDataResponse { progress }));
    lake.on("ObjectService/Warm", Reply::ok(&proto::WarmResponse { ranges: 1 }));
    let shown = ran(&lake, &["warm", "braid://lake/main", "--data"]).await;
    assert_eq!(
        shown.lines(),
        ["1 range in the cache", "2 objects with 3.0 MiB in the data cache, 1.0 MiB of it new"]
    );
    assert!(shown.stderr.contains("at most 2.0 MiB"), "{}", shown.stderr);
    let progress = vec![proto::WarmDataProgress { unkept_bytes: 1, ..Default::default() }];
    lake.on("ObjectService/WarmData", Reply::ok(&proto::WarmDataResponse { progress }));
    lake.on("ObjectService/Warm", Reply::ok(&proto::WarmResponse { ranges: 1 }));
    assert_eq!(ran(&lake, &["warm", "braid://lake/main", "--data"]).await.exit, Exit::Partial);
}
