//! What the REST API answers where it has no handler.

use crate::installation::{gateway, send};

#[tokio::test]
async fn an_unknown_path_or_method_is_refused_without_authentication() {
    let routes = gateway().await.0.routes();
    let no_endpoint = r#"{"message":"invalid API endpoint"}"#;
    for (method, path, expected) in [
        ("GET", "/api/v1", (404, no_endpoint)),
        ("GET", "/api/v1/", (404, no_endpoint)),
        ("GET", "/api/v1/repositories/lake/nothing", (404, no_endpoint)),
        ("PATCH", "/api/v1/repositories", (405, r#"{"message":"method not allowed"}"#)),
        ("GET", "/_health/more", (404, "")),
        ("GET", "/repositories", (404, "")),
    ] {
        let (status, body) = send(&routes, "", method, path, "").await;
        assert_eq!((status.as_u16(), body.as_str()), expected, "{method} {path}");
    }
}
