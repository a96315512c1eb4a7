//! Every route of the REST API asks for a permission.

use std::sync::Arc;

use http::StatusCode;
use serde_json::{Value, json};

use super::{DenyAll, gateway, send};

/// Operations that show and change nothing of a repository or a user, or that come before the login.
const WITHOUT_PERMISSION: [&str; 8] = [
    "getAuthCapabilities",
    "getSetupState",
    "getUsageReportSummary",
    "healthCheck",
    "login",
    "postStatsEvents",
    "setup",
    "setupCommPrefs",
];

/// Returns a body that is valid for an operation. Unknown fields are ignored, so most share one.
fn body(operation: &str) -> Value {
    let id = "a".repeat(64);
    match operation {
        "setBranchProtectionRules" => json!([]),
        "resetBranch" => json!({"type": "reset"}),
        "importStart" => json!({"paths": [{"type": "object", "path": "s3://b/a", "destination": "a"}]}),
        "setRepositoryMetadata" => json!({"metadata": {}}),
        _ => json!({
            "id": "name", "name": "name", "source": "main", "ref": "main", "message": "m", "title": "t",
            "storage_namespace": "s3://b/a", "physical_address": "s3://b/a", "staging": {"physical_address": "s3://b/a"},
            "checksum": "c", "size_bytes": 1, "paths": ["a"], "src_path": "a", "set": {}, "keys": [], "parts": [],
            "copy_source": {"repository": "lake", "ref": "main", "path": "a"}, "pattern": "main",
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

#[tokio::test]
async fn every_route_is_refused_without_permissions() {
    let (gateway, key) = gateway(Arc::new(DenyAll)).await;
    let routes = gateway.routes();
    let description: Value =
        serde_json::from_str(&send(&routes, &key, "GET", "/openapi.json", "").await.1).unwrap();
    let (mut refused, mut others) = (0, Vec::new());
    for (route, item) in description["paths"].as_object().unwrap() {
        for (method, operation) in item.as_object().unwrap() {
            let Some(name) = operation["operationId"].as_str() else { continue };
            if WITHOUT_PERMISSION.contains(&name) {
                continue;
            }
            match send(&routes, &key, &method.to_uppercase(), &uri(route), &body(name).to_string()).await {
                (StatusCode::FORBIDDEN, text)
                    if method == "head" || text.contains("lacks the permission") =>
                {
                    refused += 1;
                }
                response => others.push(format!("{name}: {response:?}")),
            }
        }
    }
    assert!(others.is_empty() && refused > 90, "{refused} were refused, but not {others:#?}");
}
