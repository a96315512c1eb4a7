//! End-to-end tests of `braid-bench` against a server process.

use std::io::{BufRead, BufReader};

use braid_tls::testing::Authority;
use braid_types::{BranchName, ObjectPath, RepositoryName};
use futures::StreamExt;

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
        (&["put", "--target", "grpc://127.0.0.1:1", "--at", "tag"], "--at applies to none"),
        (&["stat", "--target", "grpc://127.0.0.1:1", "--calls", "1"], "--calls applies to none"),
        (&["put", "--target", "s3+http://127.0.0.1:1/lake", "--branches", "2"], "not apply to an S3 target"),
        (&["put", "--target", "grpc://127.0.0.1:1", "--branches", "33"], "has only 32 clients"),
        (&["stat", "--target", "grpcs://127.0.0.1:1", "--ca-file", "/dev/null"], "has no certificate"),
        (&["stat"], "--target"),
    ] {
        let refused = bench(&key, &[&["run"], arguments].concat()).await.unwrap_err();
        assert!(refused.contains(reason), "{arguments:?}: {refused}");
    }
}

mod long {
    use super::*;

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
        for part in ["stat: 2 clients, medians of 2 rounds", "braid", "rest", "times the calls of rest"] {
            assert!(printed.contains(part), "'{part}' is missing: {printed}");
        }
        assert!(!printed.contains("failed"), "{printed}");

        // On a slow machine, each client makes only one call in a turn. It takes many to draw several kinds.
        let mix = ["run", "spotify", "--target", &grpc, "--objects", "300", "--clients", "64"];
        let printed = bench(&key, &[&mix, &QUICK[4..]].concat()).await.unwrap();
        assert!(printed.contains("list directory") && !printed.contains("failed"), "{printed}");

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
        bench(&key, &["load", "--target", &format!("grpc://{}", server.grpc), "--objects", "300"])
            .await
            .unwrap();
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
    async fn reads_at_a_tag_or_a_commit_do_not_see_the_branch() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let (grpc, rest) = (format!("grpc://{}", server.grpc), format!("rest=lakefs+http://{}", server.http));
        bench(&key, &["load", "--target", &grpc, "--objects", "300"]).await.unwrap();
        let (repository, branch) =
            (RepositoryName::new("bench-300").unwrap(), BranchName::new("main").unwrap());
        let lost = ObjectPath::new("lake/region-0000/table-0/2024/01/01/part-000.parquet").unwrap();
        key.client(&server).delete_object(&repository, &branch, &lost).await.unwrap();

        for at in ["tag", "commit"] {
            let run = ["run", "stat,list-full", "--target", &grpc, "--target", &rest, "--at", at];
            let printed = bench(&key, &[&run[..], &QUICK].concat()).await.unwrap();
            assert!(
                printed.contains(&format!("2 clients, at a {at}")) && !printed.contains("failed"),
                "{printed}"
            );
        }
        assert_eq!(key.client(&server).tags(&repository, "").count().await, 0);
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn every_api_is_measured_over_tls_if_its_authority_is_trusted() {
        let (data, folder) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
        let authority = Authority::new(folder.path());
        let (files, ca) = (authority.issue("server"), authority.file("ca.pem"));
        let [chain, private, ca] = [&files.certificates, &files.key, &ca].map(|file| file.to_str().unwrap());
        let tls =
            ["--tls-cert", chain, "--tls-key", private, "--http-tls-cert", chain, "--http-tls-key", private];
        let mut server = Server::start_with(data.path(), &tls, &[]).await;
        let key = server.key().await;

        for (workloads, target) in [
            ("stat,put", format!("grpcs://{}", server.grpc)),
            ("stat,put-presigned", format!("rest=lakefs+https://{}", server.http)),
            ("stat,put", format!("s3+https://{}/bench-300/main", server.http)),
        ] {
            let run = [&["run", workloads, "--target", &target][..], &QUICK].concat();
            let refused = bench(&key, &run).await.unwrap_err();
            assert!(refused.contains("certificate"), "{target}: {refused}");
            let printed = bench(&key, &[&run[..], &["--ca-file", ca]].concat()).await.unwrap();
            assert!(printed.contains("stat: 2 clients") && !printed.contains("failed"), "{printed}");
        }
    }

    #[tokio::test(flavor = "multi_thread")]
    async fn generators_share_branches_and_report_the_same_totals() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let (output, mut out) = std::io::pipe().unwrap();
        let rendezvous = async move {
            let arguments = ["braid-bench", "rendezvous", "--generators=2", "--listen=127.0.0.1:0"];
            braid_bench::run(arguments, &|_| None, &mut out).await
        };
        let generate = async |address: &str, name: &str| {
            let (grpc, file) = (format!("grpc://{}", server.grpc), data.path().join(name));
            let run = ["run", "commit,put,rename,merge-train,spotify", "--target", &grpc, "--join", address];
            let options = ["--branches=2", "--calls=1", "--json", file.to_str().unwrap()];
            let printed = bench(&key, &[&run[..], &options, &QUICK].concat()).await.unwrap();
            assert!(
                printed.contains("put: 4 clients, 2 generators, 2 branches") && !printed.contains("failed"),
                "{printed}"
            );
            let results: serde_json::Value = serde_json::from_slice(&std::fs::read(file).unwrap()).unwrap();
            results["workloads"][0]["targets"][0]["rounds"].clone()
        };
        let generators = async {
            let line = tokio::task::spawn_blocking(|| BufReader::new(output).lines().next()).await;
            let line = line.unwrap().unwrap().unwrap();
            let address = line.rsplit(' ').next().unwrap();
            tokio::join!(generate(address, "one.json"), generate(address, "other.json"))
        };
        let (served, (one, other)) = tokio::join!(rendezvous, generators);
        served.unwrap();
        assert_eq!(one, other);
        assert_eq!(one[0]["calls"], 4);
    }
}
