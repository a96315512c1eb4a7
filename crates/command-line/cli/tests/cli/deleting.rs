//! Deleting a repository with its data.

use braid_cli::Exit;
use braid_types::{Code, Error};
use braid_wire::proto;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

const DELETE: &[&str] = &["repo", "delete", "lake", "--data"];

fn progress(of: &[(u64, u64)]) -> Reply {
    let progress = of.iter().map(|&(objects, bytes)| proto::RepositoryDataProgress {
        searched_files: 0,
        objects,
        bytes,
    });
    Reply::ok(&proto::RepositoryDataResponse { progress: progress.collect() })
}

#[tokio::test]
async fn what_is_deleted_is_said_before_and_after() {
    let lake = Lake::start().await;
    lake.on("RepositoryService/MeasureRepositoryData", progress(&[(1, 1), (3, 2048)]));
    let declined = Box::pin(braid(&lake, DELETE).answering("n\n").run()).await;
    assert_eq!(declined.exit, Exit::Refused);
    let question = "Delete braid://lake with all its history and 3 stored objects (2.0 KiB)? [y/N] ";
    assert!(declined.stderr.starts_with(question), "{}", declined.stderr);
    assert_eq!(lake.calls(), 1);

    lake.on("RepositoryService/MeasureRepositoryData", progress(&[(3, 2048)]));
    lake.on("RepositoryService/DeleteRepositoryData", progress(&[(0, 0), (4, 4096)]));
    lake.on("RepositoryService/DeleteRepository", Reply::ok(&proto::DeleteRepositoryResponse::default()));
    let deleted = ran(&lake, &[DELETE, &["--yes"]].concat()).await;
    assert_eq!(deleted.stdout, "deleted braid://lake and 4 stored objects (4.0 KiB)\n");
    assert!(deleted.stderr.contains("3 stored objects"), "{}", deleted.stderr);
}

#[tokio::test]
async fn a_repository_that_another_has_deleted_is_success_and_one_that_is_still_marked_is_not() {
    let not_found = |code| Reply::error(Error::new(code, "lake", "it is not found"));
    let marked = Reply::ok(&proto::Job::default());
    for (job, exit) in [(not_found(Code::SettingNotFound), Exit::Done), (marked, Exit::Refused)] {
        let lake = Lake::start().await;
        lake.on("RepositoryService/MeasureRepositoryData", progress(&[(3, 2048)]));
        lake.on("RepositoryService/DeleteRepositoryData", progress(&[(3, 2048)]));
        lake.on("RepositoryService/DeleteRepository", not_found(Code::RepositoryNotFound));
        lake.on("JobService/GetJob", job);
        assert_eq!(ran(&lake, &[DELETE, &["--yes"]].concat()).await.exit, exit);
        let asked: Vec<proto::DeleteRepositoryRequest> = lake.asked("RepositoryService/DeleteRepository");
        assert!(asked[0].only_if_data_deleted);
    }
}

#[tokio::test]
async fn a_repository_whose_data_is_in_use_stays() {
    let lake = Lake::start().await;
    let refused = Error::new(Code::PreconditionFailed, "other", "it is used");
    lake.on("RepositoryService/MeasureRepositoryData", progress(&[(3, 2048)]));
    lake.on("RepositoryService/DeleteRepositoryData", Reply::error(refused));
    let failed = ran(&lake, &[DELETE, &["--yes"]].concat()).await;
    assert_eq!(failed.exit, Exit::Refused);
    assert!(failed.stderr.ends_with("error: it is used\n"), "{}", failed.stderr);
    assert_eq!(lake.asked::<proto::DeleteRepositoryRequest>("RepositoryService/DeleteRepository").len(), 0);
}

#[tokio::test]
async fn nothing_is_counted_where_nobody_can_answer() {
    let lake = Lake::start().await;
    let unasked = ran(&lake, DELETE).await;
    assert_eq!((unasked.exit, lake.calls()), (Exit::Usage, 0));
}
