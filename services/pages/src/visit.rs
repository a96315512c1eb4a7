//! One request of a user, and what all handlers do with it.

use std::sync::Arc;
use std::time::Duration;

use askama::Template;
use axum::response::{IntoResponse, Response};
use braid_gateway::{BoundService, Origin};
use braid_metadata::{Batches, Caller, Reply, Service};
use braid_policy::{Action, Coverage, Resource};
use braid_types::{Code, Error, RepositoryName, Result, Time};
use futures::{StreamExt, TryStreamExt};
use http::header::LOCATION;
use http::{HeaderMap, StatusCode};

use crate::fields::Fields;
use crate::format::When;
use crate::frame::Frame;
use crate::front::App;
use crate::link::Link;
use crate::routes::Route;

/// Number of rows on a page.
pub(crate) const ROWS: usize = 50;

pub(crate) type Answer = Result<Response>;

type Method<R, T> = for<'a> fn(&'a Service, &'a Caller, R) -> Reply<'a, T>;

pub(crate) struct Visit {
    pub(crate) app: Arc<App>,
    pub(crate) service: BoundService,
    pub(crate) route: &'static Route,
    /// The repository in the address.
    pub(crate) repository: Option<RepositoryName>,
    pub(crate) query: Fields,
    pub(crate) form: Fields,
    /// What the form that has led here tells this page.
    pub(crate) notice: Fields,
    pub(crate) headers: HeaderMap,
    /// The scheme and the host by which the browser has reached this server.
    pub(crate) origin: Origin,
    /// The token in the browser's cookie.
    pub(crate) session: Option<String>,
}

/// The links between the pages of a list.
#[derive(Default)]
pub(crate) struct Pager {
    pub(crate) first: Option<Link>,
    pub(crate) next: Option<Link>,
}

impl Visit {
    pub(crate) fn call<R, T>(&self, method: Method<R, T>, request: R) -> Reply<'_, T> {
        self.service.call(method, request)
    }

    /// Returns the first items of a stream.
    pub(crate) async fn first<R, T: Send + 'static>(
        &self,
        count: usize,
        method: Method<R, Batches<T>>,
        request: R,
    ) -> Result<Vec<T>> {
        self.service.stream(method, request).await?.take(count).try_collect().await
    }

    pub(crate) fn user(&self) -> &str {
        &self.service.caller.principal.user
    }

    /// Returns whether something is to be offered.
    pub(crate) fn may(&self, action: Action, resource: Resource<'_>) -> bool {
        self.service.caller.principal.rights.allows(&action.on(resource))
    }

    pub(crate) fn may_in_repository(&self, action: Action) -> bool {
        self.may(action, Resource::Repository(self.repository().as_str()))
    }

    pub(crate) fn may_on_ref(&self, action: Action, reference: &str) -> bool {
        self.may(action, Resource::Ref(self.repository().as_str(), reference))
    }

    /// Returns whether the user may do this with at least one address in an object store.
    pub(crate) fn may_somewhere_in_storage(&self, action: Action) -> bool {
        self.service.caller.principal.rights.coverage(&action.on(Resource::StoragePrefix("")))
            != Coverage::None
    }

    /// Returns the repository of a route that has one.
    pub(crate) fn repository(&self) -> &RepositoryName {
        self.repository.as_ref().expect("only routes of repositories ask")
    }

    /// Returns the address of a page of the repository.
    pub(crate) fn link(&self, page: &str) -> Link {
        Link::of(self.repository(), page)
    }

    /// Returns the address of this page without these parameters.
    pub(crate) fn here_without(&self, keys: &[&str]) -> Link {
        let page = self
            .repository
            .as_ref()
            .map_or_else(|| Link::top(self.route.name), |name| Link::of(name, self.route.name));
        let kept = self.query.0.iter().filter(|(key, _)| {
            key.bytes().all(|byte| byte.is_ascii_lowercase()) && !keys.contains(&key.as_str())
        });
        kept.fold(page, |link, (key, value)| link.with(key, value))
    }

    /// Returns the links to the first page, and to the one after the item `last`.
    pub(crate) fn pager(&self, last: Option<&str>) -> Pager {
        let first = self.here_without(&["after", "details"]);
        Pager {
            next: last.map(|last| first.with("after", last)),
            first: self.query.has("after").then_some(first),
        }
    }

    /// Cuts one item more than a page holds down to a page.
    pub(crate) fn cut<T>(&self, items: &mut Vec<T>, name: impl Fn(&T) -> String) -> Pager {
        let last = (items.len() > ROWS).then(|| name(&items[ROWS - 1]));
        items.truncate(ROWS);
        self.pager(last.as_deref())
    }

    /// Returns the address of this page with what takes long to find out; `None` if that is what was asked for.
    pub(crate) fn details(&self) -> Option<Link> {
        (!self.query.has("details")).then(|| self.here_without(&[]).with("details", 1))
    }

    pub(crate) fn when(&self, time: Time) -> When {
        When::new(time, self.app.clock.now())
    }

    pub(crate) fn page(&self, title: &str, content: &impl Template) -> Answer {
        Ok(Frame::of(self).around(StatusCode::OK, title, content))
    }
}

pub(crate) fn redirect(link: &Link) -> Response {
    (StatusCode::SEE_OTHER, [(LOCATION, link.to_string())]).into_response()
}

/// Goes on to a page, which says what was done. `notice` is a key of [`NOTICES`](crate::frame::NOTICES).
pub(crate) fn done(link: &Link, notice: &str) -> Answer {
    Ok(crate::notice::attach(redirect(link), &[("done", notice)]))
}

/// Gives up a read after some time.
pub(crate) async fn within<T>(seconds: u64, what: &str, read: impl Future<Output = Result<T>>) -> Result<T> {
    let late = |_| {
        Error::new(
            Code::DeadlineExceeded,
            "",
            format!("{what} takes more than {seconds} seconds, so it was given up"),
        )
    };
    tokio::time::timeout(Duration::from_secs(seconds), read).await.map_err(late)?
}

/// Runs a read only if it is allowed, so that the audit log has no refusal that the user did not cause.
pub(crate) async fn when_allowed<T, F: Future<Output = Result<T>>>(
    is_allowed: bool,
    read: impl FnOnce() -> F,
) -> Result<Option<T>> {
    if is_allowed { read().await.map(Some) } else { Ok(None) }
}

/// Turns the error `code` into `None`.
pub(crate) fn unless<T>(code: Code, result: Result<T>) -> Result<Option<T>> {
    match result {
        Err(error) if error.code() == code => Ok(None),
        other => other.map(Some),
    }
}
