//! Addresses in place of refs, and other spellings that users try.

use super::server::{Key, Server};
use crate::lake::{commit, create_lake, write};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn users_see_their_own_roles_and_a_revocation_names_the_limits_that_it_lacks() {
    let data = tempfile::tempdir().unwrap();
    let (server, key) = Server::first(data.path()).await;
    let client = key.client(&server);
    create_lake(&client).await;
    let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
    let user = |name: &str, role: &str| {
        run(&format!("user create {name} --role {role}")).ok();
        let made = run(&format!("user key create {name} -o json")).json().remove(0);
        let text = |field: &str| made[field].as_str().unwrap().to_owned();
        Key { id: text("access_key_id"), secret: text("secret_access_key") }
    };
    let ada = user("ada", "writer --repo lake --path ml/");
    let bo = user("bo", "admin --repo lake");
    assert!(ada.run(&server, &["user", "show", "ada"]).ok().contains("writer --repo lake --path ml/"));
    ada.run(&server, &["user", "show", "bo"]).refused(1, &["auth:ReadUser"]);

    for admin in [&key, &bo] {
        let refused = admin.run(&server, &["revoke", "writer", "--user", "ada", "--repo", "lake"]);
        refused.refused(1, &["nothing was revoked", "`writer --repo lake --path ml/`"]);
    }
    run("revoke reader --user ada --repo lake").refused(1, &["does not have the role"]);
}

mod long {
    use super::*;

    #[tokio::test(flavor = "multi_thread", worker_threads = 2)]
    async fn an_address_works_wherever_a_ref_does_but_only_in_its_repository() {
        let data = tempfile::tempdir().unwrap();
        let (server, key) = Server::first(data.path()).await;
        let client = key.client(&server);
        create_lake(&client).await;
        let run = |line: &str| key.run(&server, &line.split(' ').collect::<Vec<_>>());
        run("branch create braid://lake/dev").ok();
        for (branch, path) in [("main", "a"), ("dev", "d/b")] {
            write(&client, branch, path, path).await;
            commit(&client, branch).await.unwrap();
        }
        for line in [
            "branch create braid://lake/one @/main",
            "branch create braid://lake/two --from @/main",
            "tag create braid://lake/v1 @/main",
            "tag create braid://lake/v2 --from @/main",
            "diff braid://lake/main @/dev",
            "merge-base braid://lake/main @/dev",
            "log braid://lake/dev --stop-at @/dev~1",
            "fsck lake @/main",
            "pr create braid://lake/dev @/main --title t",
            "check run braid://lake/main --merge @/dev",
            "check list lake --branch @/main",
            "check list lake --commit @/main",
            "cherry-pick braid://lake/one @/dev",
            "revert braid://lake/one @/one",
            "merge braid://lake/dev @/main",
            "branch rollback braid://lake/main @/v1",
            "branch reset braid://lake/two --yes --hard @/dev",
            "watch lake --until-now --ref @/main",
            "gc rules lake --days 1 --branch @/main=9",
            "token reader --repo braid://lake --ref @/dev",
            "repo protect lake @/main",
            "repo set-default-branch lake @/dev",
        ] {
            run(&line.replace('@', "braid://pond"))
                .refused(2, &["is in repository 'pond', but a ref of 'lake'"]);
            run(&line.replace('@', "braid://lake")).ok();
        }
        assert_eq!(run("repo protection lake").ok(), "protected: main\n");
        assert_eq!(run("cat braid://lake/v2/a").ok(), "a");

        let commits = |address: &str| run(&format!("log braid://lake/{address} -o json")).json().len();
        assert_eq!(
            ["dev", "dev -n 1", "dev/d", "dev/d/", "dev/d/b", "dev/a"].map(commits),
            [2, 1, 1, 1, 1, 0]
        );
    }
}
