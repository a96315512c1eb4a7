//! Routes together with their description.

use axum::Router;
use axum::routing::MethodRouter;
use utoipa::openapi::OpenApi;
use utoipa_axum::router::{OpenApiRouter, UtoipaMethodRouter};

use super::{App, ROOT};

/// Routes below [`ROOT`], described relative to it. They are registered by their whole paths, because a nested router
/// would build a new URI for each request.
#[derive(Default)]
pub(crate) struct Endpoints {
    router: Router<App>,
    /// Only its description is used.
    described: OpenApiRouter<App>,
}

impl Endpoints {
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Adds the handlers that `routes!` names.
    pub(crate) fn routes(mut self, (schemas, paths, handlers): UtoipaMethodRouter<App>) -> Self {
        for path in paths.paths.keys() {
            self = self.undescribed(path, handlers.clone());
        }
        Self { described: self.described.routes((schemas, paths, MethodRouter::new())), ..self }
    }

    /// Adds a route that the description does not have.
    pub(crate) fn undescribed(self, path: &str, handlers: MethodRouter<App>) -> Self {
        Self { router: self.router.route(&format!("{ROOT}{path}"), handlers), ..self }
    }

    pub(crate) fn merge(self, other: Self) -> Self {
        Self { router: self.router.merge(other.router), described: self.described.merge(other.described) }
    }

    pub(crate) fn split_for_parts(self) -> (Router<App>, OpenApi) {
        (self.router, self.described.into_openapi())
    }
}
