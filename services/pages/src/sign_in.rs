//! Signing in with an access key or at an OIDC issuer, and signing out.

use askama::Template;
use axum::response::IntoResponse;
use braid_gateway::session;
use braid_metadata::{AccessRequests, LogIn, Service, issuers_for_people};
use braid_wire::SignOut;
use http::header::SET_COOKIE;

use crate::answers::is_navigation;
use crate::link::Link;
use crate::notice;
use crate::problem::sentence;
use crate::visit::{Answer, Visit, done, redirect};

/// The longest address that is kept on the way through an issuer.
const NEXT_BYTES: usize = 1024;
/// The longest text that goes into a cookie.
const NOTICE_BYTES: usize = 400;
const UNSENT: &str = "Your session had ended, so the form changed nothing. Sign in, and send it again.";

#[derive(Template)]
#[template(path = "sign_in.html")]
struct Page {
    action: Link,
    id: String,
    issuers: Vec<(String, Link)>,
    failure: Option<String>,
}

fn next(visit: &Visit) -> Link {
    Link::given(visit.query.get("next")).unwrap_or_else(|| Link::top(""))
}

pub(crate) async fn form(visit: &Visit) -> Answer {
    let next = Some(next(visit))
        .filter(|next| next.to_string().len() <= NEXT_BYTES)
        .unwrap_or_else(|| Link::top(""));
    let issuer =
        |name: &str| (name.to_owned(), Link::rest("oidc/login").with("issuer", name).with("next", &next));
    let unsent = || visit.query.has("unsent").then(|| UNSENT.to_owned());
    let page = Page {
        action: visit.here_without(&["unsent"]),
        id: visit.notice.text("id"),
        issuers: issuers_for_people(&visit.app.service).into_iter().map(issuer).collect(),
        failure: visit.notice.optional_text("failure").or_else(unsent),
    };
    visit.page("Sign in", &page)
}

pub(crate) async fn by_key(visit: &Visit) -> Answer {
    let key = LogIn { id: visit.form.text("id"), secret: visit.form.text("secret").into() };
    match visit.call(Service::log_in, key).await {
        Ok(login) => {
            let cookie = session::begin(&login, visit.app.clock.now(), visit.origin.is_secure());
            Ok(([(SET_COOKIE, cookie)], redirect(&next(visit))).into_response())
        }
        Err(error) if is_navigation(&visit.headers) => {
            let [id, failure] = [visit.form.text("id"), sentence(&error)].map(|mut text| {
                text.truncate(text.floor_char_boundary(NOTICE_BYTES));
                text
            });
            Ok(notice::attach(redirect(&visit.here_without(&[])), &[("id", &id), ("failure", &failure)]))
        }
        Err(error) => Err(error),
    }
}

/// If the session cannot be ended, the cookie stays, so that the user can try again.
pub(crate) async fn sign_out(visit: &Visit) -> Answer {
    if let Some(token) = &visit.session {
        visit.call(Service::sign_out, SignOut::new(token.as_str())).await?;
    }
    let cookie = session::end(visit.origin.is_secure());
    Ok(([(SET_COOKIE, cookie)], done(&Link::top("sign-in"), "signed-out")?).into_response())
}
