//! Sets of rules on a real server: a replacement names what goes, and edits lose nothing.

use std::fs;

use serde_json::json;

use super::server::Server;
use crate::lake::create_lake;

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn each_set_names_what_a_replacement_removes_and_keeps_it_in_an_edit() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());

    run("gc rules lake --add --branch main=90").refused(1, &["give --days"]);
    run("gc rules lake --days 7 --branch main=90 --expire-idle job-*=14").ok();
    let rules = run("gc rules lake --add --days 14 --branch dev=1 --expire-idle tmp-*=2 -o json").json();
    let idle = json!({"job-*": 14, "tmp-*": 2});
    assert_eq!(
        rules,
        [json!({"default_days": 14, "branches": {"dev": 1, "main": 90}, "idle_branches": idle})]
    );
    let rules = run("gc rules lake --remove-branch dev --expire-idle old-*=9 -o json").json().remove(0);
    assert_eq!((&rules["branches"], &rules["removed"]), (&json!({"main": 90}), &json!(["--branch dev=1"])));
    run("gc rules lake --remove-idle x").refused(1, &["which are: --expire-idle job-*=14"]);
    run("gc rules lake --days 3").refused(2, &["use --yes to remove --branch main=90"]);
    run("gc rules lake --keep-idle").refused(2, &["use --yes"]);
    run("gc rules lake --days 3 --keep-idle --yes").refused(0, &["--branch main=90", "job-*=14", "old-*=9"]);
    run("gc rules lake --add").refused(2, &["--add needs"]);

    run("repo protect lake main").ok();
    assert_eq!(run("repo protect lake --add v*").ok(), "protected: main v*\n");
    run("repo protect lake v*").refused(2, &["use --yes"]);
    run("repo protect lake v* --yes").refused(0, &["removed from the protected branches of 'lake': main"]);
    assert_eq!(run("repo protect lake --remove v*").ok(), "no branch is protected\n");

    run("repo options lake --unit a").ok();
    let options = run("repo options lake --add --unit b --tables combine -o json").json().remove(0);
    assert_eq!((&options["units"], &options["tables"]), (&json!(["a", "b"]), &json!("combine")));
    run("repo options lake --add --unit /c").refused(1, &["cannot have '/c'"]);
    run("repo options lake --remove-unit a").ok();
    run("repo options lake --unit c").refused(2, &["use --yes"]);
    assert_eq!(run("repo options lake --unit c --yes -o json").json()[0]["removed"], json!(["b"]));

    let files = tempfile::tempdir().unwrap();
    let file = |content: &str| {
        fs::write(files.path().join("file"), content).unwrap();
        files.path().join("file").display().to_string()
    };
    let check = |name: &str| {
        file(&format!("checks:\n  # About {name}.\n  - {{name: {name}, branches: [main], type: frozen}}\n"))
    };
    run(&format!("check set lake {}", check("one"))).ok();
    run(&format!("check set lake --add {}", check("two"))).ok();
    run(&format!("check set lake --add {}", file("checks: ["))).refused(1, &["not valid YAML"]);
    run("check set lake --remove one --if-revision 00").refused(1, &["have changed since"]);
    let left = run("check set lake --remove one").ok();
    assert!(left.contains("# About two.") && !left.contains("About one"), "{left}");
    run(&format!("check set lake {}", check("three"))).refused(2, &["use --yes"]);
    run(&format!("check set lake --yes {}", check("three"))).refused(0, &["required checks of 'lake': two"]);

    let allow = json!({"effect": "allow", "action": ["fs:*"], "resource": "*"});
    let deny = json!({"effect": "deny", "action": ["fs:DeleteObject"], "resource": "*"});
    run(&format!("policy create p {}", file(&json!({"statement": [allow, deny]}).to_string()))).ok();
    let update = format!("policy update p {}", file(&format!("{:#}", json!({"statement": [allow]}))));
    run(&update).refused(2, &["use --yes"]);
    let updated = run(&format!("{update} --yes"));
    updated.refused(0, &["removed from the statements of policy 'p'", "fs:DeleteObject"]);
    assert_eq!(updated.stderr.lines().count(), 1, "{updated:?}");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn concurrent_edits_all_land() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    run("gc rules lake --days 7").ok();
    let files = tempfile::tempdir().unwrap();
    let names = ["alpha", "beta", "gamma", "delta"];
    let file = |name: &str| files.path().join(name).display().to_string();
    for name in names {
        fs::write(file(name), format!("checks: [{{name: {name}, branches: [main], type: frozen}}]")).unwrap();
    }
    for (edit, show) in [
        ("gc rules lake --add --branch NAME=1", "gc rules lake"),
        ("gc rules lake --add --expire-idle NAME*=1", "gc rules lake"),
        ("repo protect lake --add NAME", "repo protection lake"),
        ("repo options lake --add --unit NAME", "repo options lake"),
        ("check set lake --add FILE", "check get lake"),
    ] {
        std::thread::scope(|scope| {
            for name in names {
                let line = edit.replace("NAME", name).replace("FILE", &file(name));
                scope.spawn(move || run(&line).ok());
            }
        });
        let shown = run(show).ok();
        let ending = if edit.contains('*') { "*" } else { "" };
        assert!(names.iter().all(|name| shown.contains(&format!("{name}{ending}"))), "{edit}: {shown}");
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_read_only_repository_and_its_data_are_deleted_only_by_force() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    for (name, option) in [("lake", ""), ("pond", " --data")] {
        run(&format!("repo create {name}")).ok();
        run(&format!("repo read-only {name}")).ok();
        run(&format!("repo delete {name} --yes{option}")).refused(1, &["is read-only", "--force"]);
        assert!(run(&format!("repo show {name}")).ok().contains("read-only"));
        run(&format!("repo delete {name} --yes --force{option}")).ok();
    }
    assert_eq!(run("repo list").ok(), "");
}
