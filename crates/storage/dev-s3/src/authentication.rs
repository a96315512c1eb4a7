//! Authentication and authorization of requests.

use std::time::Duration;

use axum::body::Body;
use braid_types::Time;
use http::Request;
use http::request::Parts;
use s3s::{S3Result, s3_error};

use crate::checks::drop_class;
use crate::chunks::without_signatures;
use crate::keys::Keys;
use crate::operation::Operation;
use crate::sessions::{Mode, Sessions};
use crate::signature::{Claim, sign};
use crate::target::{RequestedResource, Target, query};

/// The header that carries a session token. URLs use a query parameter.
const TOKEN_HEADER: &str = "x-amz-s3session-token";
const TOKEN_PARAMETER: &str = "X-Amz-S3session-Token";

/// The header that carries the token of temporary credentials.
const SECURITY_HEADER: &str = "x-amz-security-token";
const SECURITY_PARAMETER: &str = "X-Amz-Security-Token";

/// Query parameters that belong to a URL's signature, not to the operation.
const SIGNATURE_PARAMETERS: [&str; 9] = [
    "X-Amz-Algorithm",
    "X-Amz-Content-Sha256",
    "X-Amz-Credential",
    "X-Amz-Date",
    "X-Amz-Expires",
    TOKEN_PARAMETER,
    SECURITY_PARAMETER,
    "X-Amz-Signature",
    "X-Amz-SignedHeaders",
];

/// Maximum clock skew between client and server.
const SKEW: Duration = Duration::from_secs(15 * 60);

/// The kind of credentials that signed a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Caller {
    /// The access key itself, or temporary credentials.
    Iam,
    Session(Mode),
}

/// The credentials of a verified request.
pub(crate) struct Signed {
    claim: Claim,
    secret: String,
}

/// Authenticates requests against the keys and sessions.
#[derive(Debug)]
pub(crate) struct Authentication {
    pub(crate) keys: Keys,
    pub(crate) sessions: Sessions,
}

/// Returns the session token of a request.
pub(crate) fn token<'a>(request: &'a Parts, target: &'a Target) -> Option<&'a str> {
    given(request, target, TOKEN_HEADER, TOKEN_PARAMETER)
}

fn given<'a>(request: &'a Parts, target: &'a Target, header: &str, parameter: &str) -> Option<&'a str> {
    let header = request.headers.get(header).and_then(|value| value.to_str().ok());
    header.or_else(|| target.parameter(parameter))
}

impl Authentication {
    /// Checks the token of a request for an ordinary bucket; the protocol library does the rest.
    ///
    /// # Errors
    /// `InvalidAccessKeyId`, `InvalidToken`, `ExpiredToken`.
    pub(crate) fn check_token(&self, request: &Parts, target: &Target) -> S3Result<()> {
        match Claim::of(request, target) {
            Ok(claim) => self.secret(request, target, &claim).map(drop),
            // The library supports more kinds of signatures, and reports a missing one.
            Err(_) => Ok(()),
        }
    }

    /// Verifies a request's signature and that the signer may perform the operation. Returns the signer's
    /// credentials.
    ///
    /// # Errors
    /// The same errors as S3, such as `AccessDenied`, `ExpiredToken` and `SignatureDoesNotMatch`.
    pub(crate) fn check(&self, request: &Parts, target: &Target, operation: Operation) -> S3Result<Signed> {
        let claim = Claim::of(request, target)?;
        let (caller, secret) = self.caller(request, target, &claim)?;
        check_time(&claim, self.keys.clock.now())?;
        claim.verify(request, target, &secret)?;
        allow(caller, operation)?;
        Ok(Signed { claim, secret })
    }

    /// Rewrites a verified request to path style and re-signs it with the access key for the service `s3`.
    ///
    /// # Errors
    /// `NotImplemented` for an unsupported payload encoding.
    pub(crate) fn signed_anew(
        &self,
        mut request: Parts,
        target: &Target,
        signed: &Signed,
        body: Body,
    ) -> S3Result<Request<Body>> {
        let body = without_signatures(&mut request, body, &signed.claim, &signed.secret)?;
        let is_signature =
            |name: &str| SIGNATURE_PARAMETERS.iter().any(|known| known.eq_ignore_ascii_case(name));
        let mut parameters = target.parameters.clone();
        parameters.retain(|(name, _)| !is_signature(name));
        if target.place == RequestedResource::Root {
            parameters.push(("x-id".to_owned(), "ListDirectoryBuckets".to_owned()));
        }
        let uri = format!("{}?{}", target.path(), query(parameters.iter()));
        request.uri = uri.parse().expect("everything is encoded");
        for header in [TOKEN_HEADER, SECURITY_HEADER] {
            request.headers.remove(header);
        }
        drop_class(&mut request.headers);
        let Keys { lasting, clock } = &self.keys;
        sign(&mut request, &lasting.access_key_id, &lasting.secret, clock.now())?;
        Ok(Request::from_parts(request, body))
    }

    fn caller(&self, request: &Parts, target: &Target, claim: &Claim) -> S3Result<(Caller, String)> {
        let Some(token) = token(request, target) else {
            return Ok((Caller::Iam, self.secret(request, target, claim)?));
        };
        let session = self.sessions.find(token, &claim.key_id, target.bucket().unwrap_or_default())?;
        Ok((Caller::Session(session.mode), session.secret))
    }

    fn secret(&self, request: &Parts, target: &Target, claim: &Claim) -> S3Result<String> {
        self.keys.secret(&claim.key_id, given(request, target, SECURITY_HEADER, SECURITY_PARAMETER))
    }
}

fn check_time(claim: &Claim, now: Time) -> S3Result<()> {
    let signed_at = claim.parse_time()?;
    if signed_at.since(now) > SKEW {
        return Err(s3_error!(RequestTimeTooSkewed, "the request was signed in the future"));
    }
    let age = now.since(signed_at);
    match claim.lives {
        Some(seconds) if age > Duration::from_secs(seconds) => {
            Err(s3_error!(AccessDenied, "Request has expired"))
        }
        None if age > SKEW => Err(s3_error!(RequestTimeTooSkewed, "the request was signed too long ago")),
        _ => Ok(()),
    }
}

fn allow(caller: Caller, operation: Operation) -> S3Result<()> {
    match caller {
        Caller::Iam => Ok(()),
        Caller::Session(_) if operation.copies() || operation == Operation::CreateSession => Err(s3_error!(
            AccessDenied,
            "{operation:?} must be signed with IAM credentials, not by a session"
        )),
        Caller::Session(Mode::ReadOnly) if operation.writes() => {
            Err(s3_error!(AccessDenied, "a ReadOnly session does not allow {operation:?}"))
        }
        Caller::Session(_) => {
            if operation == Operation::HeadBucket {
                tracing::info!("HeadBucket was signed by a session, for which AWS documents IAM credentials");
            }
            Ok(())
        }
    }
}
