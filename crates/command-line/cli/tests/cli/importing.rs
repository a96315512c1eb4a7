//! `import`.

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

fn import(status: proto::ImportStatus, objects: u64) -> proto::Import {
    proto::Import {
        id: "0a".repeat(16),
        branch: "main".into(),
        status: status.into(),
        objects,
        started_by: "ada".into(),
        started_at: Some(prost_types::Timestamp::default()),
        updated_at: Some(prost_types::Timestamp::default()),
        ..proto::Import::default()
    }
}

fn reply(status: proto::ImportStatus, objects: u64) -> Reply {
    Reply::ok(&import(status, objects))
}

#[tokio::test]
async fn an_import_is_begun_and_waited_for() {
    let lake = Lake::start().await;
    lake.on("ImportService/StartImport", reply(proto::ImportStatus::Running, 0));
    lake.on("ImportService/GetImport", reply(proto::ImportStatus::Running, 500));
    let done = proto::Import {
        commit_id: "1a".repeat(32),
        replaced_objects: Some(7),
        ..import(proto::ImportStatus::Finished, 1200)
    };
    lake.on("ImportService/GetImport", Reply::ok(&done));
    let words = ["import", "s3://b/raw/", "braid://lake/main/raw", "-m", "raw", "--meta", "job=42"];
    let shown = ran(&lake, &words).await;
    let commit = "1a".repeat(32);
    assert_eq!(
        shown.lines(),
        [format!("imported 1200 objects to main in commit {commit:.12}, in place of 7 objects")]
    );
    assert_eq!((shown.exit, shown.stderr.as_str()), (Exit::Done, ""));
    let asked: proto::StartImportRequest = lake.asked("ImportService/StartImport").remove(0);
    let source = &asked.sources[0];
    assert_eq!((source.uri.as_str(), source.destination.as_str()), ("s3://b/raw/", "raw/"));
    let commit = asked.commit.as_ref().unwrap();
    assert_eq!((commit.message.as_str(), commit.metadata["job"].as_str()), ("raw", "42"));
    assert!(!asked.allow_empty);
}

#[tokio::test]
async fn an_import_of_nothing_needs_an_option_of_its_own() {
    let lake = Lake::start().await;
    let failed = proto::Import {
        error_code: "nothing_to_import".into(),
        error_message: "no object has the prefix 's3://b/wra/': nothing was changed".into(),
        ..import(proto::ImportStatus::Failed, 0)
    };
    lake.on("ImportService/StartImport", Reply::ok(&failed));
    let words = ["import", "s3://b/wra/", "braid://lake/main/raw/"];
    let shown = ran(&lake, &words).await;
    assert_eq!(shown.exit, Exit::Refused);
    let expected = "error: no object has the prefix 's3://b/wra/': nothing was changed\nhint: check the URI, or use --allow-empty to empty the destination\n";
    assert_eq!(shown.stderr, expected);

    let emptied = proto::Import { replaced_objects: Some(1), ..import(proto::ImportStatus::Finished, 0) };
    lake.on("ImportService/StartImport", Reply::ok(&emptied));
    let shown = ran(&lake, &[&words[..], &["--allow-empty"]].concat()).await;
    assert_eq!(shown.lines(), ["imported 0 objects to main, uncommitted, in place of 1 object"]);
    assert!(lake.asked::<proto::StartImportRequest>("ImportService/StartImport")[1].allow_empty);
}

#[tokio::test]
async fn what_delays_an_import_is_said_once() {
    let lake = Lake::start().await;
    lake.on("ImportService/StartImport", reply(proto::ImportStatus::Running, 0));
    let delayed = proto::Import {
        error_code: "unavailable".into(),
        error_message: "the object store cannot be reached".into(),
        ..import(proto::ImportStatus::Running, 0)
    };
    for _ in 0..2 {
        lake.on("ImportService/GetImport", Reply::ok(&delayed));
    }
    lake.on("ImportService/GetImport", reply(proto::ImportStatus::Finished, 1));
    let shown = ran(&lake, &["import", "s3://b/raw/", "braid://lake/main/raw/"]).await;
    assert_eq!(
        (shown.exit, shown.stderr.as_str()),
        (Exit::Done, "the object store cannot be reached; the server will retry\n")
    );
}

#[tokio::test]
async fn one_that_is_left_alone_is_named_and_one_that_ends_badly_says_so() {
    let lake = Lake::start().await;
    for _ in 0..2 {
        lake.on("ImportService/StartImport", reply(proto::ImportStatus::Running, 0));
    }
    let words = ["import", "s3://b/raw/", "braid://lake/main/raw/"];
    let begun = ran(&lake, &[&words[..], &["--detach"]].concat()).await;
    assert_eq!(begun.lines(), [format!("import {} is still running", "0a".repeat(16))]);
    let failed = proto::Import {
        error_code: "dirty_branch".into(),
        error_message: "branch 'main' has uncommitted changes: commit or reset them first".into(),
        ..import(proto::ImportStatus::Failed, 7)
    };
    lake.on("ImportService/GetImport", Reply::ok(&failed));
    let shown = ran(&lake, &words).await;
    assert_eq!(shown.exit, Exit::Refused);
    assert!(shown.stderr.starts_with("error: branch 'main' has uncommitted changes"), "{}", shown.stderr);
    let id = "0a".repeat(16);
    lake.on("ImportService/GetImport", reply(proto::ImportStatus::Cancelled, 7));
    let followed = ran(&lake, &["import", "--follow", &id, "braid://lake/main/"]).await;
    assert_eq!(followed.stderr, format!("error: import '{id}' was cancelled: nothing was changed\n"));
}

#[tokio::test]
async fn an_interrupt_cancels_it() {
    let lake = Lake::start().await;
    lake.on("ImportService/StartImport", reply(proto::ImportStatus::Running, 0));
    let over = Error::new(Code::ImportOver, "i", "over");
    lake.on("ImportService/CancelImport", Reply::error(over));
    let began = lake.clone();
    let interrupted = async move {
        while began.asked::<proto::GetImportRequest>("ImportService/GetImport").is_empty() {
            tokio::task::yield_now().await;
        }
    };
    for _ in 0..50 {
        lake.on("ImportService/GetImport", reply(proto::ImportStatus::Running, 1));
    }
    let got = braid(&lake, &["import", "s3://b/raw/", "braid://lake/main/raw/"]).interrupted(interrupted);
    let got = got.run().await;
    assert_eq!((got.exit, got.stderr.as_str()), (Exit::Interrupted, "error: interrupted\n"));
    assert_eq!(lake.asked::<proto::CancelImportRequest>("ImportService/CancelImport").len(), 1);
}

#[tokio::test]
async fn an_import_tells_what_it_kept_dropped_or_skipped() {
    let lake = Lake::start().await;
    let words = ["import", "s3://b/raw/", "braid://lake/main/raw/", "-m", "raw"];
    let changed = proto::Import {
        replaced_objects: Some(3),
        kept_objects: Some(2),
        objects_losing_attributes: 1,
        ..import(proto::ImportStatus::Finished, 3)
    };
    lake.on("ImportService/StartImport", Reply::ok(&changed));
    let said = [
        "imported 3 objects to main, uncommitted, in place of 3 objects (2 unchanged)",
        "the import removed the attributes of 1 changed object",
    ];
    assert_eq!(ran(&lake, &words).await.lines(), said);
    let skipped = proto::Import { is_skipped: true, commit_id: "1a".repeat(32), ..changed };
    lake.on("ImportService/StartImport", Reply::ok(&skipped));
    let said = ["nothing has changed: main already has the 3 objects, so no commit was made"];
    assert_eq!(ran(&lake, &words).await.lines(), said);
}

#[tokio::test]
async fn an_inventory_has_a_request_of_its_own() {
    let lake = Lake::start().await;
    lake.on("ImportService/StartInventoryImport", reply(proto::ImportStatus::Finished, 2));
    let manifest = "s3://reports/daily/today/manifest.json";
    let words = [
        "import",
        "s3://b/raw/",
        "braid://lake/main/raw",
        "--inventory",
        manifest,
        "-m",
        "raw",
        "--allow-empty",
    ];
    assert_eq!(ran(&lake, &words).await.exit, Exit::Done);
    let asked: proto::StartInventoryImportRequest =
        lake.asked("ImportService/StartInventoryImport").remove(0);
    assert_eq!((asked.manifest.as_str(), asked.allow_empty), (manifest, true));
    assert_eq!(
        (asked.source.unwrap().destination, asked.commit.unwrap().message),
        ("raw/".into(), "raw".into())
    );
}
