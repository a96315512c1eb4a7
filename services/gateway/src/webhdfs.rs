//! WebHDFS: Hadoop's file system API over HTTP, at `/webhdfs/v1/REPOSITORY/REF/PATH?op=OPERATION`.

mod attributes;
mod blocks;
mod checksum;
mod error;
mod fsspec;
mod list;
mod location;
mod names;
mod open;
mod query;
mod status;
mod tokens;
mod write;

use std::sync::Arc;

use axum::body::Body;
use axum::extract::Request;
use axum::response::{IntoResponse, Response};
use axum::routing::any;
use axum::{Json, Router};
use braid_metadata::Warnings;
use braid_meters::Operations;
use braid_tls::Peer;
use braid_types::{Code, Error};
use http::header::LOCATION;
use http::{Method, StatusCode};
use serde_json::json;

use self::checksum::Checksums;
use self::error::Exception;
pub(crate) use self::error::render_error;
use self::fsspec::Fsspec;
use self::location::Location;
use self::query::Query;
use crate::bound_service::BoundService;
use crate::http::{App, Front, Protocol};
use crate::origin::Origin;

pub(crate) const PROTOCOL: Protocol = Protocol { prefixes: &[ROOT], router, operations };

const ROOT: &str = "/webhdfs/v1";

/// A header that Hadoop's own client sends with every request.
const HADOOP_HEADER: &str = "x-hadoop-accept-ez";

/// The operations, by their HTTP method.
const OPERATIONS: [(Method, &[&str]); 4] = [
    (
        Method::GET,
        &[
            "CHECKACCESS",
            "GETCONTENTSUMMARY",
            "GETDELEGATIONTOKEN",
            "GETFILEBLOCKLOCATIONS",
            "GETFILECHECKSUM",
            "GETFILELINKSTATUS",
            "GETFILESTATUS",
            "GETHOMEDIRECTORY",
            "GETQUOTAUSAGE",
            "GETSERVERDEFAULTS",
            "GETSTATUS",
            "GETTRASHROOT",
            "GETXATTRS",
            "GET_BLOCK_LOCATIONS",
            "LISTSTATUS",
            "LISTSTATUS_BATCH",
            "LISTXATTRS",
            "OPEN",
        ],
    ),
    (
        Method::PUT,
        &[
            "CANCELDELEGATIONTOKEN",
            "CREATE",
            "MKDIRS",
            "REMOVEXATTR",
            "RENAME",
            "RENEWDELEGATIONTOKEN",
            "SETOWNER",
            "SETPERMISSION",
            "SETREPLICATION",
            "SETTIMES",
            "SETXATTR",
        ],
    ),
    (Method::POST, &["APPEND", "CONCAT", "TRUNCATE"]),
    (Method::DELETE, &["DELETE"]),
];

/// Words in the names of Hadoop's other operations.
const UNSUPPORTED: [&str; 7] = ["ACL", "LINK", "SNAPSHOT", "QUOTA", "POLIC", "CODECS", "TRASHROOTS"];

type Answer = Result<Response, Exception>;

/// An authenticated request.
struct Call {
    app: App,
    service: BoundService,
    location: Location,
    query: Query,
    origin: Origin,
    is_hadoop: bool,
    /// Set if the client is fsspec's.
    fsspec: Option<Fsspec>,
    checksums: Checksums,
}

fn operations() -> Vec<String> {
    let each = OPERATIONS.iter().flat_map(|(method, names)| names.iter().map(move |name| (method, name)));
    each.map(|(method, name)| format!("{method} {ROOT}/{{path}}?op={name}")).collect()
}

fn router(app: &App) -> Router<App> {
    let names =
        OPERATIONS.iter().flat_map(|(_, names)| *names).map(|name| ((*name).to_owned(), (*name).to_owned()));
    let (front, app) = (Front::new(app, Operations::new("webhdfs", names), render_error), Arc::clone(app));
    let checksums = Checksums::new();
    let handler = any(move |request: Request| async move {
        let query = Query::parse(request.uri().query().unwrap_or_default());
        let operation = query.text("op").unwrap_or_default().to_ascii_uppercase();
        let operation = operation.as_str();
        let handle = |request, warnings| async move {
            answer(app, checksums, operation, query, request, warnings).await.into_response()
        };
        front.answer(operation, request, handle).await
    });
    ["", "/", "/{*path}"]
        .into_iter()
        .fold(Router::new(), |router, rest| router.route(&format!("{ROOT}{rest}"), handler.clone()))
}

async fn answer(
    app: App,
    checksums: Checksums,
    operation: &str,
    query: Query,
    request: Request,
    warnings: Warnings,
) -> Answer {
    let origin = Origin::of(&request);
    let (mut parts, body) = request.into_parts();
    let peer: Peer = parts.extensions.remove().unwrap_or_default();
    let mut service =
        app.service_for(tokens::authenticate(&app, &parts.headers, &query, &peer).await?, &warnings);
    service.caller.is_patient = true;
    service.caller.read_cache_headers(&parts.headers);
    check_method(operation, &parts.method)?;
    let location = Location::of_url(&parts.uri.path()[ROOT.len()..])?;
    let is_hadoop = parts.headers.contains_key(HADOOP_HEADER);
    let fsspec = Fsspec::of(&parts);
    let call = Call { app, service, location, query, origin, is_hadoop, fsspec, checksums };
    match call.run(operation, body).await {
        Ok(response) if parts.method != Method::GET => Ok(call.keeping(None, response)),
        Err(Exception::Service(error))
            if parts.method == Method::GET && call.location.is_in_missing_ref(&error) =>
        {
            Err(Exception::io(error.to_string()))
        }
        Err(Exception::Service(error)) if error.code() == Code::BranchNotFound => {
            Err(call.explain_missing_branch(error).await)
        }
        answer => answer,
    }
}

fn check_method(operation: &str, method: &Method) -> Result<(), Error> {
    let invalid = |message| Err(Error::new(Code::InvalidArgument, "op", message));
    match OPERATIONS.iter().find(|(_, names)| names.contains(&operation)) {
        Some((expected, _)) if expected == method => Ok(()),
        Some((expected, _)) => invalid(format!("the operation {operation} needs the method {expected}")),
        None if operation.is_empty() => invalid("the parameter 'op' is missing".to_owned()),
        None if !UNSUPPORTED.iter().any(|word| operation.contains(word)) => {
            invalid(format!("there is no operation {operation:.64}"))
        }
        None => Err(Error::new(
            Code::Unimplemented,
            "op",
            format!("Braid does not support the operation {operation:.64}"),
        )),
    }
}

impl Call {
    async fn run(&self, operation: &str, body: Body) -> Answer {
        let home = || format!("/user/{}", self.user());
        match operation {
            "GETFILESTATUS" | "GETFILELINKSTATUS" => self.file_status().await,
            "LISTSTATUS" => Box::pin(self.list()).await,
            "LISTSTATUS_BATCH" => Box::pin(self.list_batch()).await,
            "GETCONTENTSUMMARY" | "GETQUOTAUSAGE" => {
                Box::pin(self.summary(operation == "GETQUOTAUSAGE")).await
            }
            "CHECKACCESS" => Box::pin(self.check_access()).await,
            "OPEN" => Box::pin(self.open()).await,
            "GETFILEBLOCKLOCATIONS" | "GET_BLOCK_LOCATIONS" => {
                Box::pin(self.blocks(operation == "GET_BLOCK_LOCATIONS")).await
            }
            "GETFILECHECKSUM" => Box::pin(self.checksum()).await,
            "CREATE" => Box::pin(self.create(body)).await,
            "APPEND" => Box::pin(self.append(body)).await,
            "CONCAT" => Box::pin(self.concat()).await,
            "TRUNCATE" => Box::pin(self.truncate()).await,
            "MKDIRS" => Box::pin(self.make_directory()).await,
            "RENAME" => Box::pin(self.rename()).await,
            "DELETE" => Box::pin(self.delete()).await,
            "SETPERMISSION" | "SETOWNER" | "SETTIMES" => Box::pin(self.set_properties(operation)).await,
            "SETXATTR" | "REMOVEXATTR" => Box::pin(self.set_xattr(operation == "SETXATTR")).await,
            "GETXATTRS" | "LISTXATTRS" => Box::pin(self.xattrs(operation == "GETXATTRS")).await,
            "GETDELEGATIONTOKEN" => Box::pin(self.new_token()).await,
            "RENEWDELEGATIONTOKEN" => Box::pin(self.token_expiry()).await,
            "SETREPLICATION" => Ok(boolean(
                self.query.number("replication")?.is_none_or(|copies| copies == status::REPLICATION),
            )),
            "GETHOMEDIRECTORY" => Ok(json_response(&json!({"Path": home()}))),
            "GETTRASHROOT" => Ok(json_response(
                &json!({"Path": self.location.trash(self.user()).unwrap_or_else(|| home() + "/.Trash")}),
            )),
            "GETSERVERDEFAULTS" => Ok(json_response(&status::server_defaults())),
            "GETSTATUS" => Ok(json_response(
                &json!({"FsStatus": {"capacity": i64::MAX, "used": 0, "remaining": i64::MAX}}),
            )),
            // Its caller goes on after an `IOException`, and after no other.
            _ => {
                Err(Exception::io("a token cannot be cancelled: it ends at its time, or with its access key"))
            }
        }
    }

    fn user(&self) -> &str {
        &self.service.caller.principal.user
    }

    /// Returns the caller's zone. Hadoop names none, so that of the gateway that it has reached stands for it.
    fn zone(&self) -> Option<&str> {
        self.service.caller.zone.as_deref().or(self.app.settings.zone.as_deref())
    }

    /// Returns the address that the client has connected to, unless the request names none.
    fn known_origin(&self) -> Result<&Origin, Error> {
        let origin = Some(&self.origin).filter(|origin| !origin.authority().is_empty());
        origin.ok_or_else(|| Error::new(Code::InvalidArgument, "host", "the request names no host"))
    }

    /// Returns whether this is the second step of an operation that has two.
    fn is_second_step(&self) -> Result<bool, Error> {
        Ok(self.query.switch("data")?.unwrap_or(false))
    }

    /// Returns the address of the second step: this one, with the caller's own token if it has one.
    fn second_step(&self, more: &[(&str, &str)]) -> Result<String, Error> {
        let (origin, path) = (self.known_origin()?, self.location.to_url());
        Ok(format!("{origin}{ROOT}{path}?{}", self.query.for_second_step(more)))
    }

    fn redirect(&self, url: String) -> Answer {
        Ok(match self.query.switch("noredirect")? {
            Some(true) => json_response(&json!({"Location": url})),
            _ => (StatusCode::TEMPORARY_REDIRECT, [(LOCATION, url)]).into_response(),
        })
    }
}

fn json_response(value: &serde_json::Value) -> Response {
    Json(value).into_response()
}

fn boolean(value: bool) -> Response {
    json_response(&json!({"boolean": value}))
}
