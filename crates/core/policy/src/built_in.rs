//! The policies and groups that every installation has: lakeFS's, with Braid's own actions added.

use serde_json::json;

const OWN_USER: &str = "arn:lakefs:auth:::user/${user}";

/// Name, actions and resource, ordered by name.
const POLICIES: [(&str, &str, &str); 11] = [
    ("AuthFullAccess", "auth:*", "*"),
    ("AuthManageOwnCredentials", "auth:*Credentials", OWN_USER),
    ("BraidFullAccess", "braid:*", "*"),
    ("CatalogReadAll", "catalog:List* catalog:Get* catalog:Read*", "*"),
    ("CatalogReadWriteAll", "catalog:*", "*"),
    (
        "FSFullAccess",
        "fs:* braid:WatchEvents braid:WriteConsumer braid:WriteRefAttributes braid:ReadTreeFiles braid:DumpRefs \
         braid:RestoreRefs braid:MaintainRepository",
        "*",
    ),
    ("FSReadAll", "fs:Read* fs:List* braid:WatchEvents", "*"),
    (
        "FSReadWriteAll",
        "fs:Read* fs:List* fs:WriteObject fs:DeleteObject fs:CreateBranch fs:DeleteBranch fs:RevertBranch fs:CreateTag \
         fs:DeleteTag fs:CreateCommit braid:WatchEvents braid:WriteConsumer braid:WriteRefAttributes",
        "*",
    ),
    ("PRReadWriteAll", "pr:*", "*"),
    ("RepoManagementFullAccess", "ci:* retention:* branches:* pr:* fs:ReadConfig", "*"),
    ("RepoManagementReadAll", "ci:Read* retention:Get* branches:Get* pr:Read* pr:List* fs:ReadConfig", "*"),
];

/// The built-in groups with their policies, ordered by name.
pub const BUILT_IN_GROUPS: [(&str, &[&str]); 4] = [
    (
        "Admins",
        &[
            "AuthFullAccess",
            "BraidFullAccess",
            "CatalogReadWriteAll",
            "FSFullAccess",
            "RepoManagementFullAccess",
        ],
    ),
    (
        "Developers",
        &[
            "AuthManageOwnCredentials",
            "CatalogReadWriteAll",
            "FSReadWriteAll",
            "PRReadWriteAll",
            "RepoManagementReadAll",
        ],
    ),
    (
        "SuperUsers",
        &["AuthManageOwnCredentials", "CatalogReadWriteAll", "FSFullAccess", "RepoManagementReadAll"],
    ),
    ("Viewers", &["AuthManageOwnCredentials", "CatalogReadAll", "FSReadAll"]),
];

/// Returns the names of the built-in policies, in order.
pub fn built_in_policies() -> impl Iterator<Item = &'static str> {
    POLICIES.iter().map(|(name, ..)| *name)
}

/// Returns the JSON of a built-in policy, as [`Document::parse`](crate::Document::parse) reads it.
pub fn built_in_policy(name: &str) -> Option<String> {
    let (_, actions, resource) = POLICIES.iter().find(|(known, ..)| *known == name)?;
    let actions: Vec<&str> = actions.split(' ').collect();
    Some(json!({"statement": [{"effect": "allow", "action": actions, "resource": resource}]}).to_string())
}
