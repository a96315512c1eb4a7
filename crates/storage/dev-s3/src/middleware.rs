//! Middleware around each request: counters, latency, faults and, for directory buckets, authentication.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use axum::body::Body;
use braid_s3_server::protocol::Front;
use braid_types::SeededRandom;
use http::header::CONTENT_LENGTH;
use http::request::Parts;
use http::{HeaderValue, Method, Request, Response, StatusCode};
use parking_lot::RwLock;
use s3s::{S3Error, S3Result, s3_error};

use crate::authentication::{Authentication, Signed, token};
use crate::bodies::{Damage, Direction, damaged, drain, metered};
use crate::bucket::BucketKind;
use crate::checks::{check_deletion, check_headers};
use crate::counters::Counters;
use crate::faults::{Fault, FaultTarget, Faults, chance};
use crate::latency::wait;
use crate::operation::Operation;
use crate::registry::Registry;
use crate::sessions::Mode;
use crate::settings::{Outage, Settings};
use crate::target::Target;

/// Mean time by which a sleep overshoots, because the runtime counts whole milliseconds.
const OVERSLEPT: Duration = Duration::from_millis(1);

/// The layer in front of the protocol library.
#[derive(Debug)]
pub(crate) struct Middleware {
    pub(crate) front: Front,
    pub(crate) authentication: Authentication,
    pub(crate) settings: Arc<RwLock<Settings>>,
    pub(crate) counters: Counters,
    pub(crate) buckets: Arc<Registry>,
    pub(crate) faults: Faults,
    /// Random source for latencies.
    pub(crate) latency_random: SeededRandom,
}

/// Error that closes the connection without a response.
#[derive(Debug, thiserror::Error)]
#[error("the reply is lost")]
pub(crate) struct LostReply;

/// A parsed request.
struct ParsedRequest {
    parts: Parts,
    target: Target,
    operation: Operation,
}

impl ParsedRequest {
    fn of(parts: Parts) -> Self {
        let target = Target::of(&parts);
        let operation = Operation::of(&parts, &target);
        Self { parts, target, operation }
    }

    /// Servers send these by the clock, so they would blur the count of what an operation costs.
    fn is_watch_for_copies(&self) -> bool {
        self.parts.uri.path().contains("/_braid/copies/")
    }

    fn fault_target(&self) -> FaultTarget {
        let headers = &self.parts.headers;
        FaultTarget {
            kind: self.target.kind,
            operation: self.operation,
            is_conditional: headers.contains_key("if-match") || headers.contains_key("if-none-match"),
            has_session: token(&self.parts, &self.target).is_some(),
        }
    }
}

impl Middleware {
    /// Handles a request for a bucket or object.
    pub(crate) async fn answer(&self, request: Request<Body>) -> Result<Response<Body>, LostReply> {
        let (parts, body) = request.into_parts();
        let asked = ParsedRequest::of(parts);
        let settings = self.settings.read().clone();
        let row = match asked.is_watch_for_copies() {
            true => Arc::default(),
            false => self.counters.request(asked.target.kind, asked.operation),
        };
        let faults = self.faults.draw(&settings.faults, &asked.fault_target());
        let latency = wait(settings.latency(asked.target.kind), chance(&self.latency_random));
        // Even a zero-length sleep takes a millisecond.
        if !latency.is_zero() {
            tokio::time::sleep(latency.saturating_sub(OVERSLEPT)).await;
        }

        let body = metered(body, &row, Direction::In, settings.bandwidth);
        if let Some(outage) = settings.directory_outage.filter(|_| asked.target.kind == BucketKind::Directory)
        {
            return Ok(out_of_order(outage, body).await);
        }
        let life = Duration::from_secs(settings.session_seconds.into());
        let response = match self.answer_fault(&asked, &faults) {
            Some(answer) => {
                drain(body).await;
                answer
            }
            None => self.carry_out(asked, body, life).await,
        };
        let response = self.spoil(response, &faults)?;
        Ok(response.map(|body| metered(body, &row, Direction::Out, settings.bandwidth)))
    }

    /// Returns the response for a fault that prevents the request from being executed.
    fn answer_fault(&self, asked: &ParsedRequest, faults: &BTreeSet<Fault>) -> Option<Response<Body>> {
        let injects = |fault| {
            faults.contains(&fault) && {
                self.counters.fault(fault);
                true
            }
        };
        if injects(Fault::SlowDown) {
            return Some(refused(s3_error!(SlowDown, "Please reduce your request rate.")));
        }
        if injects(Fault::Conflict) {
            return Some(refused(s3_error!(
                ConditionalRequestConflict,
                "conflict with a concurrent request"
            )));
        }
        if injects(Fault::ErrorInAnswer) {
            let mut answer =
                refused(s3_error!(InternalError, "We encountered an internal error. Please try again."));
            *answer.status_mut() = StatusCode::OK;
            return Some(answer);
        }
        if let Some(token) = token(&asked.parts, &asked.target).filter(|_| injects(Fault::EndedSession)) {
            self.authentication.sessions.end(token);
        }
        None
    }

    /// Applies faults to the response of an executed request.
    fn spoil(&self, response: Response<Body>, faults: &BTreeSet<Fault>) -> Result<Response<Body>, LostReply> {
        if !response.status().is_success() {
            return Ok(response);
        }
        if faults.contains(&Fault::LostReply) {
            self.counters.fault(Fault::LostReply);
            return Err(LostReply);
        }
        let length =
            response.headers().get(CONTENT_LENGTH).and_then(|length| length.to_str().ok()?.parse().ok());
        let Some(middle) = length.filter(|length: &u64| *length > 0).map(|length| length / 2) else {
            return Ok(response);
        };
        let damages = [(Fault::CutBody, Damage::Cut(middle)), (Fault::FlippedBit, Damage::Flip(middle))];
        Ok(damages.into_iter().filter(|(fault, _)| faults.contains(fault)).fold(
            response,
            |response, (fault, damage)| {
                self.counters.fault(fault);
                response.map(|body| damaged(body, damage))
            },
        ))
    }

    async fn carry_out(&self, asked: ParsedRequest, body: Body, life: Duration) -> Response<Body> {
        if asked.parts.method == Method::OPTIONS {
            return refused(s3_error!(AccessDenied, "CORSResponse: CORS is not enabled for this bucket."));
        }
        if asked.target.kind == BucketKind::Ordinary {
            let imitated = crate::quirks::check(&self.settings.read().quirks, &asked.parts, asked.operation);
            return match self.authentication.check_token(&asked.parts, &asked.target).and(imitated) {
                Ok(()) => self.front.answer(None, Request::from_parts(asked.parts, body)).await,
                Err(error) => turned_away(error, body).await,
            };
        }
        let signed = match self.check(&asked) {
            Ok(signed) => signed,
            Err(error) => return turned_away(error, body).await,
        };
        if asked.operation == Operation::CreateSession {
            return self.new_session(&asked, life);
        }
        match self.handed_on(asked, &signed, body).await {
            Ok(request) => self.front.answer(None, request).await,
            Err(error) => refused(error),
        }
    }

    fn check(&self, asked: &ParsedRequest) -> S3Result<Signed> {
        let signed = self.authentication.check(&asked.parts, &asked.target, asked.operation)?;
        check_headers(&asked.parts.headers)?;
        Ok(signed)
    }

    /// Converts the request to the form that the protocol library accepts.
    async fn handed_on(&self, asked: ParsedRequest, signed: &Signed, body: Body) -> S3Result<Request<Body>> {
        let body = match asked.operation {
            Operation::DeleteObjects => check_deletion(&asked.parts.headers, body).await?,
            _ => body,
        };
        self.authentication.signed_anew(asked.parts, &asked.target, signed, body)
    }

    /// Creates a session, even if the bucket does not exist yet: SDKs request one before they create the
    /// bucket.
    fn new_session(&self, asked: &ParsedRequest, life: Duration) -> Response<Body> {
        let mode = match asked.parts.headers.get("x-amz-create-session-mode").map(HeaderValue::as_bytes) {
            None | Some(b"ReadWrite") => Mode::ReadWrite,
            Some(b"ReadOnly") => Mode::ReadOnly,
            Some(_) => {
                return refused(s3_error!(InvalidRequest, "the session mode must be ReadWrite or ReadOnly"));
            }
        };
        let (token, session) =
            self.authentication.sessions.begin(asked.target.bucket().unwrap_or_default(), mode, life);
        let text = format!(
            "<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<CreateSessionResult \
             xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\"><Credentials><SessionToken>{token}</SessionToken>\
             <SecretAccessKey>{}</SecretAccessKey><AccessKeyId>{}</AccessKeyId><Expiration>{}</Expiration></Credentials>\
             </CreateSessionResult>",
            session.secret, session.key_id, session.ends_at
        );
        let response = Response::builder().header("content-type", "application/xml").body(Body::from(text));
        response.expect("the headers are valid")
    }
}

/// Returns the response during a zone outage, unless the outage is silent.
async fn out_of_order(outage: Outage, body: Body) -> Response<Body> {
    match outage {
        Outage::Unavailable => {
            drain(body).await;
            refused(s3_error!(ServiceUnavailable, "Service is unable to handle request."))
        }
        Outage::Silent => std::future::pending().await,
    }
}

/// Returns the response for a request that is rejected before its body is processed.
async fn turned_away(error: S3Error, body: Body) -> Response<Body> {
    drain(body).await;
    refused(error)
}

/// Converts an error to a response.
pub(crate) fn refused(error: S3Error) -> Response<Body> {
    match error.to_http_response() {
        Ok(response) => response.map(Body::new),
        Err(error) => {
            tracing::error!(?error, "error not written");
            let mut response = Response::new(Body::empty());
            *response.status_mut() = StatusCode::INTERNAL_SERVER_ERROR;
            response
        }
    }
}
