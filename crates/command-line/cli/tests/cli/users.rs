//! `user`.

use braid_cli::{Cli, Exit};
use braid_types::{Code, Error};
use braid_wire::proto;
use clap::Parser;

use super::lake::{Lake, Reply};
use super::running::{braid, ran};

fn user(name: &str) -> proto::User {
    let created_at = Some(prost_types::Timestamp { seconds: 0, nanos: 0 });
    proto::User { name: name.to_owned(), created_at, ..Default::default() }
}

fn key(id: &str) -> proto::AccessKey {
    let created_at = Some(prost_types::Timestamp { seconds: 0, nanos: 0 });
    proto::AccessKey { id: id.to_owned(), user: "ada".to_owned(), created_at, ..Default::default() }
}

#[tokio::test]
async fn users_are_listed_page_by_page() {
    let lake = Lake::start().await;
    let page = |users: &[&str], more| {
        let users = users.iter().map(|name| user(name)).collect();
        Reply::ok(&proto::ListUsersResponse { users, more })
    };
    lake.on("AuthService/ListUsers", page(&["ada", "bob"], true));
    lake.on("AuthService/ListUsers", page(&["carl"], false));
    let listed = ran(&lake, &["user", "list", "-o", "json"]).await.json();
    assert_eq!(listed.iter().map(|user| &user["name"]).collect::<Vec<_>>(), ["ada", "bob", "carl"]);
    let asked: Vec<proto::ListUsersRequest> = lake.asked("AuthService/ListUsers");
    assert_eq!(asked.iter().map(|asked| asked.after.as_str()).collect::<Vec<_>>(), ["", "bob"]);
}

#[tokio::test]
async fn a_suspended_user_is_marked() {
    let lake = Lake::start().await;
    let users = vec![user("ada"), proto::User { suspended: true, ..user("bob") }];
    lake.on("AuthService/ListUsers", Reply::ok(&proto::ListUsersResponse { users, more: false }));
    let listed = ran(&lake, &["user", "list"]).await.stdout;
    assert!(listed.contains("ada\n") && listed.ends_with("bob  (suspended)\n"), "{listed}");
}

#[tokio::test]
async fn no_token_is_revoked_by_a_line_that_does_not_say_which() {
    for line in ["token", "token revoke", "token revoke ID --all", "token revoke --all --user="] {
        assert!(Cli::try_parse_from(["braid"].into_iter().chain(line.split(' '))).is_err(), "{line}");
    }
    let lake = Lake::start().await;
    let refused = ran(&lake, &["token", "--repo", "lake", "revoke", "--all"]).await;
    assert_eq!((refused.exit, lake.calls()), (Exit::Usage, 0));
}

#[test]
fn a_path_that_cannot_be_granted_can_be_revoked() {
    for (command, is_taken) in [("grant", false), ("revoke", true)] {
        let line = ["braid", command, "reader", "--user", "ada", "--repo", "lake", "--path", "ml/*"];
        assert_eq!(Cli::try_parse_from(line).is_ok(), is_taken, "{command}");
    }
}

#[tokio::test]
async fn a_fresh_key_is_printed_for_a_shell() {
    let lake = Lake::start().await;
    let made = proto::NewAccessKey { key: Some(key("AKIAJQ")), secret: "s3cret".to_owned() };
    lake.on("AuthService/CreateAccessKey", Reply::ok(&made));
    let shown = ran(&lake, &["user", "key", "create", "ada"]).await;
    let lines = ["export BRAID_ACCESS_KEY_ID=AKIAJQ", "export BRAID_SECRET_ACCESS_KEY=s3cret"];
    assert_eq!((shown.exit, shown.lines()), (Exit::Done, lines.to_vec()));
}

#[tokio::test]
async fn users_and_keys_are_deleted_by_name() {
    let lake = Lake::start().await;
    lake.on("AuthService/DeleteUser", Reply::ok(&proto::DeleteUserResponse {}));
    let deleted = ran(&lake, &["user", "delete", "ada", "--yes"]).await;
    assert_eq!(deleted.stdout, "deleted user ada\n");
    let asked = braid(&lake, &["user", "delete", "ada"]).answering("no\n").run().await;
    assert_ne!(asked.exit, Exit::Done);
    lake.on("AuthService/DeleteAccessKey", Reply::ok(&proto::DeleteAccessKeyResponse {}));
    let deleted = ran(&lake, &["user", "key", "delete", "ada", "K"]).await;
    assert_eq!(deleted.stdout, "deleted access key K\n");
    let refusal = Error::new(Code::UserNotFound, "eve", "there is no user 'eve'");
    lake.on("AuthService/ListAccessKeys", Reply::error(refusal));
    let refused = ran(&lake, &["user", "key", "list", "eve"]).await;
    assert_eq!((refused.exit, refused.stderr.as_str()), (Exit::Refused, "error: there is no user 'eve'\n"));
}

#[tokio::test]
async fn a_group_is_shown_with_its_bindings() {
    let binding = proto::GroupBinding { issuer: "corp".to_owned(), claim: "/teams/ml".to_owned() };
    let listed = proto::ListGroupBindingsResponse { bindings: vec![binding] };

    let lake = Lake::start().await;
    lake.on("AccessService/GetAccess", Reply::ok(&proto::Access::default()));
    lake.on("AccessService/ListGroupBindings", Reply::ok(&listed));
    let shown = ran(&lake, &["group", "show", "ml"]).await;
    assert_eq!(
        (shown.exit, shown.stdout.as_str()),
        (Exit::Done, "name    ml\nclaim   '/teams/ml' of corp\nrights  none\n")
    );
}
