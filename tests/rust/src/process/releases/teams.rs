//! Uses the identities, authors, approvals and suspensions that `write.sh` stores from format 4 on.

use serde_json::json;

use super::Upgraded;

pub(super) fn all_work(upgraded: &Upgraded) {
    bindings_and_kept_denies_hold(upgraded);
    authors_and_approvers_are_known(upgraded);
    suspensions_hold(upgraded);
}

fn bindings_and_kept_denies_hold(upgraded: &Upgraded) {
    let issuer = upgraded.read("issuer");
    let bindings = ["outside", "ml"].map(|claim| json!({"issuer": issuer.trim(), "claim": claim}));
    assert_eq!(upgraded.run("group show -o json outside").json()[0]["bindings"], json!(bindings));
    let read = || upgraded.run_with_key("issuer-key", "cat braid://rules/main/private/1");
    read().refused(1, &["kept from the group 'outside'"]);
    upgraded.run("group remove outside corp:ci").ok();
    assert_eq!(read().ok(), "private\n");
    // These read the indexes by claim and by identity.
    upgraded.run(&format!("group unbind outside --issuer {} --claim ml", issuer.trim())).ok();
    upgraded.run("user delete corp:ci --yes").ok();
}

fn authors_and_approvers_are_known(upgraded: &Upgraded) {
    upgraded.run("tag create braid://teams/v1 main").refused(1, &["status 401"]);
    upgraded.run_with_key("team-key", "branch delete braid://teams/own --yes").ok();
    upgraded.run(&format!("pr merge {}", upgraded.read("pull").trim())).ok();
}

fn suspensions_hold(upgraded: &Upgraded) {
    let watch = || upgraded.run_with_key("suspended-key", "watch teams --consumer own --until-now");
    watch().refused(1, &["suspended"]);
    upgraded.run("user resume di").ok();
    watch().ok();
    assert!(upgraded.run("token list -o json --user cy").json().is_empty());
}
