//! Every route of the REST API needs a caller, and exactly the permissions that the manual lists.

use std::collections::BTreeMap;
use std::time::Duration;

use http::StatusCode;
use serde_json::{Value, json};

use crate::installation::{create_repository, gateway, restrict, send};

/// Operations that show nothing of an installation, or that come before the login.
const OPEN: &str = "getAuthCapabilities getSetupState healthCheck jwtLogin login oauthCallback oidcLogin setup setupCommPrefs";

/// Returns a body that is valid for an operation. Unknown fields are ignored, so most share one.
fn body(operation: &str) -> Value {
    let id = "a".repeat(64);
    match operation {
        "setBranchProtectionRules" => json!([]),
        "resetBranch" => json!({"type": "reset"}),
        "importStart" => json!({"paths": [{"type": "object", "path": "s3://b/a", "destination": "a"}]}),
        "createPolicy" | "updatePolicy" => {
            json!({"id": "name", "statement": [{"effect": "allow", "action": ["*"], "resource": "*"}]})
        }
        "setRepositoryMetadata" => json!({"metadata": {}}),
        _ => json!({
            "id": "name", "name": "name", "source": "main", "ref": "main", "message": "m", "title": "t",
            "storage_namespace": "s3://b/a", "physical_address": "s3://b/a", "staging": {"physical_address": "s3://b/a"},
            "checksum": "c", "size_bytes": 1, "paths": ["a"], "src_path": "a", "set": {}, "keys": [], "parts": [],
            "copy_source": {"repository": "lake", "ref": "main", "path": "a"}, "pattern": "main", "state": "success",
            "source_branch": "side", "destination_branch": "main", "default_retention_days": 1, "branches": [],
            "commits_meta_range_id": id, "branches_meta_range_id": id, "tags_meta_range_id": id,
        }),
    }
}

/// Fills in the parameters of a route, and adds the required ones of all queries.
fn uri(route: &str) -> String {
    let segment = |segment| match segment {
        "{type}" => "range",
        "{part}" => "1",
        "{pull}" | "{pull_request}" => "9m4e2mr0ui3e8a215n4g",
        parameter if parameter.starts_with('{') => "name",
        literal => literal,
    };
    let path = route.split('/').map(segment).collect::<Vec<_>>().join("/");
    let import = "a".repeat(2 * size_of::<braid_types::ImportId>());
    format!("/api/v1{path}?path=a&dest_path=b&ref=main&id={import}")
}

/// Returns the name, the method and the URI of each operation.
async fn operations() -> Vec<(String, String, String)> {
    let (gateway, _, key) = gateway().await;
    let description: Value =
        serde_json::from_str(&send(&gateway.routes(), &key, "GET", "/openapi.json", "").await.1).unwrap();
    let mut all = Vec::new();
    for (route, item) in description["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            all.extend(
                operation["operationId"]
                    .as_str()
                    .map(|name| (name.to_owned(), method.to_uppercase(), uri(route))),
            );
        }
    }
    all.sort();
    all
}

#[tokio::test]
async fn only_the_routes_before_the_login_take_nobody() {
    let (routes, mut open) = (gateway().await.0.routes(), Vec::new());
    for (name, method, uri) in operations().await {
        let (status, text) = send(&routes, "", &method, &uri, &body(&name).to_string()).await;
        if status != StatusCode::UNAUTHORIZED
            || !(method == "HEAD" || text.contains("error authenticating request"))
        {
            open.push(name);
        }
    }
    assert_eq!(open.join(" "), OPEN);
}

mod long {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn every_route_is_refused_without_each_of_its_permissions() {
        let mut table = BTreeMap::<String, Vec<String>>::new();
        for (name, method, uri) in
            operations().await.into_iter().filter(|(name, ..)| !OPEN.split(' ').any(|open| open == name))
        {
            let missing = async |allowed: &[String], denied: &[&str]| {
                let (gateway, keys, key) = gateway().await;
                let routes = gateway.routes();
                create_repository(&routes, &key).await;
                restrict(&keys, allowed, denied).await;
                let body = body(&name).to_string();
                let answer =
                    tokio::time::timeout(Duration::from_secs(600), send(&routes, &key, &method, &uri, &body));
                // A watch that is allowed does not end.
                let (status, text) = answer.await.ok()?;
                if method == "HEAD" {
                    return (status == StatusCode::UNAUTHORIZED).then(|| "fs:ReadObject".to_owned());
                }
                Some(text.split_once("lacks the permission ")?.1.split(' ').next()?.to_owned())
            };
            let mut needed = Vec::new();
            while let Some(action) = Box::pin(missing(&needed, &[])).await {
                assert!(!needed.contains(&action), "{name}: {action} was given");
                needed.push(action);
            }
            for action in &needed {
                assert_eq!(
                    Box::pin(missing(&["*".to_owned()], &[action])).await.as_ref(),
                    Some(action),
                    "{name}"
                );
            }
            needed.sort();
            let needed =
                if needed.is_empty() { "none".to_owned() } else { format!("`{}`", needed.join("`, `")) };
            table.entry(needed).or_default().push(name);
        }
        let rows: Vec<_> = table
            .iter()
            .map(|(needed, operations)| format!("| {needed} | {} |\n", operations.join(", ")))
            .collect();
        let page = braid_test_inputs::text("docs/reference/permissions.md");
        let rows = rows.concat();
        assert!(page.contains(&rows), "permissions.md lacks these rows:\n{rows}");
    }
}
