//! What every request for a page passes: its route, the check of its origin, its session, and the headers of the response.

use std::sync::Arc;

use axum::body::{Body, to_bytes};
use axum::response::{IntoResponse, Response};
use braid_gateway::{BoundService, Origin, session};
use braid_metadata::{Caller, Service};
use braid_meters::Operations;
use braid_tls::Peer;
use braid_types::{Clock, Code, Error, Result};
use futures::future::BoxFuture;
use http::header::{
    AUTHORIZATION, CACHE_CONTROL, CONTENT_SECURITY_POLICY, REFERRER_POLICY, X_CONTENT_TYPE_OPTIONS,
};
use http::{HeaderMap, HeaderValue, Method, Request, StatusCode, Uri};

use crate::fields::{Fields, invalid};
use crate::frame::{Frame, with_warnings};
use crate::link::{Link, ROOT};
use crate::routes::{self, Route, Scope};
use crate::visit::{Visit, redirect};
use crate::{answers, assets, lakefs_address, notice, problem, typed_path};

/// Maximum size of a form, and of one that is sent before the sign-in.
const FORM_BYTES: usize = 4 << 20;
const OPEN_FORM_BYTES: usize = 16 << 10;

/// Dependencies of the pages.
pub struct Parts {
    /// The service of this process.
    pub service: Arc<Service>,
    /// The clock.
    pub clock: Arc<dyn Clock>,
}

/// The pages. Clones share their caches.
#[derive(Clone)]
pub struct Pages(Arc<App>);

pub(crate) struct App {
    pub(crate) service: Arc<Service>,
    pub(crate) clock: Arc<dyn Clock>,
    operations: Operations,
}

/// Returns whether a request without an S3 signature is for the pages. The root and lakeFS's addresses are theirs only
/// for browsers.
pub fn serves(uri: &Uri, headers: &HeaderMap) -> bool {
    uri.path().starts_with(ROOT)
        || uri.path() == "/ui"
        || (answers::is_navigation(headers)
            && (uri.path() == "/" || lakefs_address::translate(uri).is_some()))
}

/// Returns the page for a request that cannot be served now.
pub fn unavailable(message: &str) -> Response {
    secured(problem::page(Frame::bare(), &Error::new(Code::Unavailable, "", message), None))
}

impl Pages {
    /// Creates the pages.
    pub fn new(Parts { service, clock }: Parts) -> Self {
        let operations = Operations::new("pages", routes::ALL.iter().map(|route| (route.key(), route.key())));
        Self(Arc::new(App { service, clock, operations }))
    }

    /// Answers a request that the pages [serve](serves).
    pub fn answer(self, request: Request<Body>) -> BoxFuture<'static, Response> {
        Box::pin(async move {
            let path = request.uri().path();
            if let Some(asset) = assets::at(path) {
                return secured(asset);
            }
            let Some(path) = path.strip_prefix(ROOT) else {
                return redirect(&lakefs_address::translate(request.uri()).unwrap_or_else(|| Link::top("")));
            };
            let (route, repository) = routes::find(request.method(), path);
            let (waiting, repository) =
                (self.0.operations.begin(&route.key()), repository.map(str::to_owned));
            let response = self.visit(route, repository, request).await;
            waiting.answered().ended(response.status().as_u16());
            secured(response)
        })
    }

    async fn visit(
        &self,
        route: &'static Route,
        repository: Option<String>,
        request: Request<Body>,
    ) -> Response {
        let (head, body) = request.into_parts();
        let request = Request::from_parts(head, ());
        let (headers, is_form) = (request.headers(), request.method() == Method::POST);
        // The script only needs to know where a form has led. The browser then loads that page.
        if !is_form && answers::is_sent_by_script(headers) {
            return StatusCode::NO_CONTENT.into_response();
        }
        let visit = match self.admit(route, repository, &request, body).await {
            Ok(visit) => visit,
            Err(error) if error.code() == Code::Unauthenticated && !is_form => {
                let here = request.uri().path_and_query().map_or(ROOT, |here| here.as_str());
                return redirect(&Link::top("sign-in").with("next", if here == ROOT { "" } else { here }));
            }
            Err(error) if error.code() == Code::Unauthenticated && answers::is_navigation(headers) => {
                let next = answers::page_of_form(headers).unwrap_or_else(|| Link::top(""));
                return redirect(&Link::top("sign-in").with("next", next).with("unsent", 1));
            }
            Err(error) => return problem::page(Frame::bare(), &error, None),
        };
        let (response, enters_history) = match typed_path::answer(&visit).await {
            Ok(response) => (with_warnings(&visit, response), true),
            Err(error) => {
                let page = problem::page(Frame::for_error(&visit, &error), &error, Some(&visit));
                (page, answers::is_navigation(headers))
            }
        };
        let is_kept = is_form && enters_history && route.scope != Scope::Open;
        let response = if is_kept { answers::redirect_to_page(&visit, response).await } else { response };
        notice::pass_on(&visit, response)
    }

    async fn admit(
        &self,
        route: &'static Route,
        repository: Option<String>,
        request: &Request<()>,
        body: Body,
    ) -> Result<Visit> {
        if session::is_forged(request) {
            let message = "the form was sent by a page of another site, so nothing was changed. If it was one of Braid's \
                           pages, make the proxy in front of Braid pass the Host header unchanged, with its port";
            return Err(Error::new(Code::PermissionDenied, "origin", message));
        }
        let (service, headers, token) = (&self.0.service, request.headers(), session::token(request));
        let peer = request.extensions().get::<Peer>().cloned().unwrap_or_default();
        let (principal, most) = if route.scope == Scope::Open {
            (service.anonymous(service.client_address(headers, &peer)), OPEN_FORM_BYTES)
        } else if token.is_some() || headers.contains_key(AUTHORIZATION) || peer.certificate().is_some() {
            (service.authenticate(headers, token, &peer).await?, FORM_BYTES)
        } else {
            return Err(Error::new(Code::Unauthenticated, "", "the session has ended"));
        };
        let form = to_bytes(body, most)
            .await
            .map_err(|_| invalid("the form is too large, or it did not arrive whole"))?;
        let mut caller = Caller::new(principal);
        // One page makes several calls, which together can exceed the user's rate.
        caller.is_patient = route.scope != Scope::Open;
        Ok(Visit {
            app: Arc::clone(&self.0),
            service: BoundService { service: Arc::clone(service), caller }.for_listing(),
            route,
            repository: repository.map(|name| name.parse()).transpose()?,
            query: Fields::parse(request.uri().query().unwrap_or_default().as_bytes()),
            form: Fields::parse(&form),
            notice: if request.method() == Method::GET {
                notice::received(headers)
            } else {
                Fields::default()
            },
            headers: headers.clone(),
            origin: Origin::of(request),
            session: token.map(str::to_owned),
        })
    }
}

/// Adds the headers that a response has unless it has set stricter or more exact ones.
fn secured(mut response: Response) -> Response {
    let headers = response.headers_mut();
    let policy = || HeaderValue::from_str(&assets::policy("")).expect("the policy is ASCII");
    headers.entry(CONTENT_SECURITY_POLICY).or_insert_with(policy);
    headers.entry(CACHE_CONTROL).or_insert(HeaderValue::from_static("no-store"));
    headers.insert(X_CONTENT_TYPE_OPTIONS, HeaderValue::from_static("nosniff"));
    headers.insert(REFERRER_POLICY, HeaderValue::from_static("same-origin"));
    response
}
