//! Control endpoints for tests and users, under a path that is not a valid bucket name.

use std::time::Duration;

use axum::body::{Body, to_bytes};
use http::{Method, Request, Response, StatusCode};
use serde::Serialize;

use crate::bucket::BucketName;
use crate::middleware::Middleware;

const ROOT: &str = "/_dev/";

/// Maximum body size; settings are short.
const LONGEST: usize = 1 << 16;

/// Handles a control request. Returns `None` for an S3 request.
pub(crate) async fn answer(middleware: &Middleware, request: &mut Request<Body>) -> Option<Response<Body>> {
    let path = request.uri().path().strip_prefix(ROOT)?.to_owned();
    let method = request.method().clone();
    Some(match (method, &*path) {
        (Method::GET, "counters") => json(&middleware.counters.counts()),
        (Method::DELETE, "counters") => {
            middleware.counters.reset();
            text(StatusCode::NO_CONTENT, "")
        }
        (Method::GET, "credentials") => {
            let life = middleware.settings.read().credentials_seconds;
            json(&middleware.authentication.keys.give(Duration::from_secs(life.into())))
        }
        (Method::GET, "settings") => json(&*middleware.settings.read()),
        (Method::PUT, "settings") => change_settings(middleware, std::mem::take(request.body_mut())).await,
        (Method::DELETE, path) => match path.strip_prefix("objects/") {
            Some(bucket) => empty(middleware, bucket).await,
            None => nothing(),
        },
        _ => nothing(),
    })
}

fn nothing() -> Response<Body> {
    text(
        StatusCode::NOT_FOUND,
        "available: GET and DELETE counters, GET and PUT settings, GET credentials, DELETE objects/BUCKET\n",
    )
}

async fn change_settings(middleware: &Middleware, body: Body) -> Response<Body> {
    let Ok(body) = to_bytes(body, LONGEST).await else {
        return text(StatusCode::BAD_REQUEST, "the settings did not arrive\n");
    };
    let mut settings = middleware.settings.write();
    match settings.changed_by(&body) {
        Ok(changed) => {
            *settings = changed;
            json(&*settings)
        }
        Err(invalid) => text(StatusCode::BAD_REQUEST, &format!("{invalid}\n")),
    }
}

async fn empty(middleware: &Middleware, bucket: &str) -> Response<Body> {
    let bucket: BucketName = match bucket.parse() {
        Ok(bucket) => bucket,
        Err(invalid) => return text(StatusCode::BAD_REQUEST, &format!("{invalid}\n")),
    };
    match middleware.buckets.empty(bucket.as_str()).await {
        Ok(()) => text(StatusCode::NO_CONTENT, ""),
        Err(error) => text(StatusCode::INTERNAL_SERVER_ERROR, &format!("{error}\n")),
    }
}

fn text(status: StatusCode, text: &str) -> Response<Body> {
    let mut response = Response::new(Body::from(text.to_owned()));
    *response.status_mut() = status;
    response
}

fn json(value: &impl Serialize) -> Response<Body> {
    let text = serde_json::to_string_pretty(value).expect("all that is told is plain values");
    let response =
        Response::builder().header("content-type", "application/json").body(Body::from(text + "\n"));
    response.expect("the header is valid")
}
