//! All that a protocol needs: a prefix, a router and its form of errors.

use axum::Router;
use axum::extract::{Extension, Path};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use braid_metadata::Service;
use braid_meters::Operations;
use braid_types::{Error, ObjectPath};
use braid_wire::StatObject;
use http::StatusCode;

use crate::bound_service::BoundService;
use crate::http::{Access, App, Front, Protocol};
use crate::installation::{gateway, send};

const SIZES: Protocol = Protocol { prefixes: &["/sizes"], router, operations: Vec::new };

fn router(app: &App) -> Router<App> {
    let routes = Router::new().route("/sizes/{repository}/{ref}/{*path}", get(stat));
    Front::new(app, Operations::new("sizes", []), render_error).guard(routes, Access::Authenticated)
}

async fn stat(
    Extension(service): Extension<BoundService>,
    Path((repository, reference, path)): Path<(String, String, String)>,
) -> Response {
    let size = async {
        let (repository, reference, path) =
            (repository.parse()?, reference.parse()?, ObjectPath::existing(path)?);
        Ok(service.call(Service::stat_object, StatObject { repository, reference, path }).await?.entry.size)
    };
    size.await.map_or_else(render_error, |size| size.to_string().into_response())
}

#[expect(clippy::needless_pass_by_value, reason = "the front passes errors by value")]
fn render_error(error: Error) -> Response {
    (StatusCode::from_u16(error.code().http()).unwrap(), error.code().name()).into_response()
}

#[tokio::test]
async fn a_new_protocol_is_authenticated_and_sees_what_another_wrote() {
    let (gateway, _, key) = gateway().await;
    let routes = gateway.routes_of(&[crate::rest::PROTOCOL, SIZES]);
    let lake = r#"{"name": "lake", "storage_namespace": "s3://braid.local/lake"}"#;
    send(&routes, &key, "POST", "/api/v1/repositories", lake).await;
    send(&routes, &key, "POST", "/api/v1/repositories/lake/branches/main/objects?path=a/b", "data").await;
    for (key, path, status, body) in [
        (key.as_str(), "/sizes/lake/main/a/b", 200, "4"),
        (key.as_str(), "/sizes/lake/main/a", 404, "object_not_found"),
        ("Basic YTpi", "/sizes/lake/main/a/b", 401, "unauthenticated"),
    ] {
        assert!(SIZES.serves(path));
        let response = send(&routes, key, "GET", path, "").await;
        assert_eq!((response.0.as_u16(), response.1.as_str()), (status, body));
    }
}
