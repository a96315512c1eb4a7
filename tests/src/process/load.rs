//! End-to-end tests of `braid-bench` against a server process.

use braid_types::{BranchName, ObjectPath, RepositoryName};

use super::server::{Key, Server};
use crate::tcp_proxy::TcpProxy;

/// Runs the harness with the same key for all targets. Returns its output or its error.
async fn bench(key: &Key, arguments: &[&str]) -> Result<String, String> {
    let variable = |name: &str| match name {
        "BRAID_ACCESS_KEY_ID" | "REST_ACCESS_KEY_ID" | "S3_ACCESS_KEY_ID" => Some(key.id.clone()),
        "BRAID_SECRET_ACCESS_KEY" | "REST_SECRET_ACCESS_KEY" | "S3_SECRET_ACCESS_KEY" => {
            Some(key.secret.clone())
        }
        _ => None,
    };
    let mut out = Vec::new();
    let arguments = ["braid-bench"].iter().chain(arguments);
    match braid_bench::run(arguments, &variable, &mut out).await {
        Ok(()) => Ok(String::from_utf8(out).unwrap()),
        Err(error) => Err(format!("{error:#}")),
    }
}

/// Short turns, on a small lake.
const QUICK: [&str; 12] = [
    "--objects",
    "300",
    "--clients",
    "2",
    "--rounds",
    "2",
    "--seconds",
    "0.05",
    "--warm-up",
    "0.02",
    "--changes",
    "20",
];

#[tokio::test(flavor = "multi_thread")]
async fn a_load_is_measured_by_every_api_and_compared() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let grpc = format!("grpc://{}", server.grpc);
    let rest = format!("rest=lakefs+http://{}", server.http);
    let file = data.path().join("results.json");
    let file = file.to_str().unwrap();

    let targets = ["--target", &grpc, "--target", &rest, "--json", file];
    let workloads = "stat,stat-staged,stat-mixed,put,put-presigned,list,list-full,list-directories,branch,commit,merge,merge-train,diff,rename,log,spotify,lakefs";
    let printed = bench(&key, &[&["run", workloads], &targets[..], &QUICK].concat()).await.unwrap();
    for part in
        ["stat: 2 clients, medians of 2 rounds", "braid", "rest", "times the calls of rest", "list directory"]
    {
        assert!(printed.contains(part), "'{part}' is missing: {printed}");
    }
    assert!(!printed.contains("failed"), "{printed}");

    let gateway = format!("s3+http://{}/bench-300/main", server.http);
    let targets = ["--target", &gateway];
    let printed = bench(&key, &[&["run", "stat,put,list"], &targets[..], &QUICK].concat()).await.unwrap();
    assert!(printed.contains("put: 2 clients") && !printed.contains("failed"), "{printed}");

    let compared = bench(&key, &["compare", file, file]).await.unwrap();
    assert_eq!(compared.matches("noise").count(), 34, "{compared}");
    assert!(bench(&key, &["report", file]).await.unwrap().contains("<svg"));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lake_is_extended_and_measured_at_a_fixed_rate() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let grpc = format!("grpc://{}", server.grpc);
    let target = ["--target", &grpc, "--repository", "grown"];
    for objects in ["100", "300"] {
        bench(&key, &[&["load", "--objects", objects], &target[..]].concat()).await.unwrap();
    }

    let (page, process) = (data.path().join("page.html"), format!("braid={}", server.id()));
    let options = ["--rate", "200", "--process", &process, "--html", page.to_str().unwrap()];
    let printed =
        bench(&key, &[&["run", "cold,list-full"], &target[..], &options, &QUICK].concat()).await.unwrap();
    assert!(printed.contains(" MiB") && !printed.contains("failed"), "{printed}");
    assert!(std::fs::read_to_string(page).unwrap().contains("<svg"));
}

#[tokio::test(flavor = "multi_thread")]
async fn clients_share_connections_if_asked_to() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    bench(&key, &["load", "--target", &format!("grpc://{}", server.grpc), "--objects", "300"]).await.unwrap();
    for (option, connections, title) in [
        (&[][..], 5, "stat: 5 clients, "),
        (&["--connections", "2"], 2, "stat: 5 clients on 2 gRPC connections, "),
        (&["--connections", "9"], 5, "stat: 5 clients, "),
    ] {
        let proxy = TcpProxy::open().await;
        proxy.set_target(server.grpc);
        let grpc = format!("grpc://{}", proxy.address());
        let run = ["run", "stat", "--target", &grpc, "--objects", "300", "--clients", "5"];
        let printed = bench(&key, &[&run, option, &QUICK[4..]].concat()).await.unwrap();
        assert!(printed.contains(title) && !printed.contains("failed"), "{printed}");
        // One more checks that the lake is there.
        assert_eq!(proxy.connections(), connections + 1, "{option:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_missing_object_is_a_wrong_answer_by_every_api() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let grpc = format!("grpc://{}", server.grpc);
    bench(&key, &["load", "--target", &grpc, "--objects", "2"]).await.unwrap();
    let (repository, branch) = (RepositoryName::new("bench-2").unwrap(), BranchName::new("main").unwrap());
    let lost = ObjectPath::new("lake/region-0000/table-0/2024/01/01/part-000.parquet").unwrap();
    key.client(&server).delete_object(&repository, &branch, &lost).await.unwrap();

    let http = server.http;
    for target in [grpc, format!("rest=lakefs+http://{http}"), format!("s3+http://{http}/bench-2/main")] {
        let refused = bench(&key, &["run", "stat", "--target", &target, "--objects", "2"]).await.unwrap_err();
        assert!(refused.contains("wrong answer") && refused.contains("stat"), "{target}: {refused}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn wrong_answers_end_a_measurement() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let grpc = format!("grpc://{}", server.grpc);
    let run = |objects: &'static str| {
        let arguments =
            ["run", "list-full", "--target", &grpc, "--repository", "shared", "--objects", objects];
        let arguments = arguments.map(str::to_owned);
        let key = key.clone();
        async move {
            let arguments: Vec<&str> =
                arguments.iter().map(String::as_str).chain(QUICK[2..].iter().copied()).collect();
            bench(&key, &arguments).await
        }
    };
    run("300").await.unwrap();
    let refused = run("200").await.unwrap_err();
    assert!(refused.contains("already has more than 200 objects"), "{refused}");

    let (repository, branch) = (RepositoryName::new("shared").unwrap(), BranchName::new("main").unwrap());
    let lost = ObjectPath::new("lake/region-0000/table-0/2024/01/01/part-007.parquet").unwrap();
    key.client(&server).delete_object(&repository, &branch, &lost).await.unwrap();
    let refused = run("300").await.unwrap_err();
    assert!(refused.contains("wrong answer: expected Page { items: 300"), "{refused}");
}

#[tokio::test]
async fn what_cannot_be_measured_is_refused_before_anything_is_called() {
    let key = Key { id: "id".to_owned(), secret: "secret".to_owned() };
    for (arguments, reason) in [
        (&["stat", "--target", "grpc://a:1", "--target", "grpc://b:1"][..], "two targets are named 'braid'"),
        (&["merge", "--target", "s3+http://a:1/lake"], "not supported by the S3 API"),
        (&["stat", "--target", "s3+http://a:1/lake", "--connections", "1"], "needs a grpc:// target"),
        (&["import", "--target", "grpc://a:1"], "--import-from"),
        (&["stat", "--target", "grpc://a:1", "--process", "lakefs=1"], "there is no target 'lakefs'"),
        (&["stat", "--target", "lakefs+http://a:1"], "LAKEFS_ACCESS_KEY_ID"),
        (&["stats", "--target", "grpc://a:1"], "invalid value 'stats'"),
        (&["stat"], "--target"),
    ] {
        let refused = bench(&key, &[&["run"], arguments].concat()).await.unwrap_err();
        assert!(refused.contains(reason), "{arguments:?}: {refused}");
    }
}
