//! Every form ends in a redirect, so that Back and Reload send nothing again.
//!
//! Most handlers redirect by themselves. A question, a plan or a refusal has no address of its own, and can hold more than an
//! address could, or what must not be in one. The service keeps such a page, and the browser is sent to fetch it by a ticket.
//!
//! The script of the pages sends forms by itself, and shows a refusal inside the form. Its requests never enter the browser's
//! history, so a refusal goes to it directly.

use axum::body::to_bytes;
use axum::response::{Html, IntoResponse, Response};
use braid_metadata::{AnswerTicket, MAX_KEPT_ANSWER_BYTES};
use http::header::{ACCEPT, CONTENT_TYPE, REFERER};
use http::{HeaderMap, StatusCode, Uri};

use crate::link::Link;
use crate::visit::{Answer, Visit, done, redirect};

/// Marks the response whose page is deleted when it is first shown.
#[derive(Clone, Copy)]
struct ShownOnce;

/// Returns a page with a secret, which Back and Reload do not show again.
pub(crate) fn shown_once(mut response: Response) -> Response {
    response.extensions_mut().insert(ShownOnce);
    response
}

/// Returns whether a browser will show the response as its page.
pub(crate) fn is_navigation(headers: &HeaderMap) -> bool {
    headers.get(ACCEPT).is_some_and(|types| types.as_bytes().starts_with(b"text/html"))
}

/// Returns whether the script has sent a form, or follows the redirect after one.
pub(crate) fn is_sent_by_script(headers: &HeaderMap) -> bool {
    headers.contains_key("braid-form")
}

pub(crate) fn is_page(response: &Response) -> bool {
    response.headers().get(CONTENT_TYPE).is_some_and(|kind| kind.as_bytes().starts_with(b"text/html"))
}

/// Returns the page from which a form was sent.
pub(crate) fn page_of_form(headers: &HeaderMap) -> Option<Link> {
    let address: Uri = headers.get(REFERER)?.to_str().ok()?.parse().ok()?;
    if address.path() != Link::top("answer").to_string() {
        return Link::given(address.path_and_query()?.as_str());
    }
    let (_, back) = form_urlencoded::parse(address.query()?.as_bytes()).find(|(key, _)| key == "back")?;
    Link::given(&back)
}

/// Replaces the page that answers a form by a redirect to it. It stays if it is too large, or the store takes no writes.
pub(crate) async fn redirect_to_page(visit: &Visit, response: Response) -> Response {
    if !is_page(&response) {
        return response;
    }
    let (head, body) = response.into_parts();
    let page = to_bytes(body, usize::MAX).await.expect("a page is in memory");
    let is_shown_once = head.extensions.get::<ShownOnce>().is_some();
    let answer = [&head.status.as_u16().to_be_bytes()[..], &[is_shown_once.into()], &page].concat();
    if answer.len() <= MAX_KEPT_ANSWER_BYTES
        && let Ok(ticket) = visit.app.service.keep_answer(&visit.service.caller, &answer).await
    {
        let back = page_of_form(&visit.headers).map(|back| back.to_string()).unwrap_or_default();
        return redirect(&Link::top("answer").with("id", ticket.to_text()).with("back", back));
    }
    Response::from_parts(head, page.into())
}

/// Shows a kept page, or leads back to where its form was.
pub(crate) async fn show(visit: &Visit) -> Answer {
    let (service, caller) = (&visit.app.service, &visit.service.caller);
    if let Some(ticket) = AnswerTicket::parse(visit.query.get("id"))
        && let Some(answer) = service.load_answer(caller, ticket).await?
        && let Some((&[high, low, is_shown_once], page)) = answer.split_first_chunk()
        && let Ok(status) = StatusCode::from_u16(u16::from_be_bytes([high, low]))
    {
        if is_shown_once != 0 {
            service.forget_answer(caller, ticket).await?;
        }
        return Ok((status, Html(page.to_vec())).into_response());
    }
    done(&Link::given(visit.query.get("back")).unwrap_or_else(|| Link::top("")), "expired")
}
