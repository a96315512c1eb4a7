//! Iceberg's REST catalog, at `/iceberg/v1/REPOSITORY/REF/…`.

mod error;
mod login;
mod namespaces;
mod route;
mod tables;

use std::collections::HashMap;
use std::sync::Arc;

use axum::body::to_bytes;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Json, Router};
use braid_metadata::{Service, Warehouse, Warnings};
use braid_meters::Operations;
use braid_tables::Kind;
use braid_tls::Peer;
use braid_types::{Code, Error, RefExpression, RepositoryName, Result};
use braid_wire::{GetRepository, ResolveRef};
use bytes::Bytes;
use http::StatusCode;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

pub(crate) use self::error::render_error;
use self::route::{Operation, ROUTES, Route};
use crate::bound_service::BoundService;
use crate::http::{App, BODY_BYTES, Front, Protocol};
use crate::origin::Origin;

pub(crate) const PROTOCOL: Protocol = Protocol {
    prefixes: &[ROOT],
    router,
    operations: || ROUTES.iter().map(|(method, path, ..)| format!("{method} {ROOT}{path}")).collect(),
};

const ROOT: &str = "/iceberg/v1";

/// Maximum body size of a request without credentials, in bytes.
const LOGIN_BYTES: usize = 64 << 10;

/// An authenticated request.
struct Call {
    service: BoundService,
    route: Route,
    query: HashMap<String, String>,
    body: Bytes,
    origin: Origin,
}

fn router(app: &App) -> Router<App> {
    let names = ROUTES.iter().map(|(.., name, _)| ((*name).to_owned(), (*name).to_owned()));
    let (front, app) = (Front::new(app, Operations::new("iceberg", names), render_error), Arc::clone(app));
    let handler = any(move |request: Request| async move {
        let route = Route::parse(request.method(), &request.uri().path()[ROOT.len()..]);
        let (name, operation) =
            route.as_ref().map_or(("", None), |route| (route.name, Some(route.operation)));
        let handle = |request, warnings| async move {
            answer(app, route, request, warnings)
                .await
                .unwrap_or_else(|error| error::render(&error, operation))
        };
        front.answer(name, request, handle).await
    });
    ["", "/", "/{*path}"]
        .into_iter()
        .fold(Router::new(), |router, rest| router.route(&format!("{ROOT}{rest}"), handler.clone()))
}

async fn answer(app: App, route: Result<Route>, request: Request, warnings: Warnings) -> Result<Response> {
    let origin = Origin::of(&request);
    let (mut parts, body) = request.into_parts();
    let peer: Peer = parts.extensions.remove().unwrap_or_default();
    let read = async |limit| {
        to_bytes(body, limit)
            .await
            .map_err(|_| invalid(format!("the body is cut off or has more than {limit} bytes")))
    };
    if route.as_ref().is_ok_and(|route| route.operation == Operation::Token) {
        let nobody = app.parts.service.anonymous(app.parts.service.client_address(&parts.headers, &peer));
        return Ok(login::token(
            &app,
            &app.service_for(nobody, &warnings),
            &parts.headers,
            &read(LOGIN_BYTES).await?,
        )
        .await);
    }
    let service =
        app.service_for(app.parts.service.authenticate(&parts.headers, None, &peer).await?, &warnings);
    let query =
        form_urlencoded::parse(parts.uri.query().unwrap_or_default().as_bytes()).into_owned().collect();
    let call = Call { service, route: route?, query, body: read(BODY_BYTES).await?, origin };
    Ok(match call.run().await? {
        Value::Null => StatusCode::NO_CONTENT.into_response(),
        answer => Json(answer).into_response(),
    })
}

fn invalid(message: impl Into<String>) -> Error {
    Error::new(Code::InvalidArgument, "request", message)
}

impl Call {
    /// Returns the body of the response; null for none.
    async fn run(&self) -> Result<Value> {
        match self.route.operation {
            Operation::Token => Err(invalid("tokens are issued before the login")),
            Operation::Config => self.config().await,
            Operation::ListNamespaces => self.list_namespaces().await,
            Operation::CreateNamespace => self.create_namespace().await,
            Operation::LoadNamespace => self.load_namespace().await,
            Operation::NamespaceExists => self.load_namespace().await.map(|_| Value::Null),
            Operation::DropNamespace => self.drop_namespace().await,
            Operation::UpdateProperties => self.update_properties().await,
            Operation::List(kind) => self.list_tables(kind).await,
            Operation::Create(kind) => self.create(kind).await,
            Operation::Register(kind) => self.register(kind).await,
            Operation::Load(kind) => self.load(kind).await,
            Operation::Exists(kind) => self.exists(kind).await,
            Operation::Commit(kind) => self.commit(kind).await,
            Operation::Drop(kind) => self.drop_table(kind).await,
            Operation::Rename(kind) => self.rename(kind).await,
            Operation::Transaction => self.transaction().await,
            Operation::Credentials => self.credentials().await,
            // Reports are optional for both sides, and nothing here reads them.
            Operation::Metrics => self.exists(Kind::Table).await,
        }
    }

    async fn config(&self) -> Result<Value> {
        let warehouse = self.query.get("warehouse").map(|warehouse| warehouse.trim_matches('/'));
        let warehouse =
            warehouse.ok_or_else(|| invalid("the catalog needs the property 'warehouse': REPOSITORY/REF"))?;
        let (repository, reference) = warehouse.split_once('/').unwrap_or((warehouse, ""));
        let repository = RepositoryName::new(repository)?;
        let reference = match reference {
            "" => {
                let found = self
                    .service
                    .call(Service::get_repository, GetRepository { repository: repository.clone() })
                    .await?;
                RefExpression::parse(found.default_branch.as_str())?
            }
            reference => RefExpression::parse(reference)?,
        };
        let prefix =
            route::prefix(&Warehouse { repository: repository.clone(), reference: reference.clone() });
        // A user may have rights for tables only.
        match self
            .service
            .call(Service::resolve_ref, ResolveRef { repository, reference, pin_prefix: None })
            .await
        {
            Err(error) if error.code() != Code::PermissionDenied => Err(error),
            _ => {
                Ok(json!({"defaults": {}, "overrides": {"prefix": prefix}, "endpoints": route::endpoints()}))
            }
        }
    }

    fn body<T: DeserializeOwned>(&self) -> Result<T> {
        serde_json::from_slice(&self.body)
            .map_err(|error| invalid(format!("the body cannot be read: {error}")))
    }
}
