//! Extractors for path segments.

use axum::extract::rejection::PathRejection;
use axum::extract::{FromRequestParts, Path};
use braid_types::{BranchName, PullId, RepositoryName};
use http::request::Parts;
use serde::de::DeserializeOwned;

use super::error::ApiError;

/// The decoded segments of a path. Invalid UTF-8 is rejected with the API's error format.
pub(crate) struct Segments<T>(pub(crate) T);

impl<T, S> FromRequestParts<S> for Segments<T>
where
    T: DeserializeOwned + Send,
    S: Send + Sync,
{
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let path: Result<Path<T>, PathRejection> = Path::from_request_parts(parts, state).await;
        path.map(|Path(segments)| Self(segments)).map_err(|error| ApiError::bad_request(error.body_text()))
    }
}

/// Path segments, parsed into the services' types.
pub(crate) struct Names<T>(pub(crate) T);

/// A value that can be parsed from path segments.
pub(crate) trait Named: Sized {
    /// The segments.
    type Segments: DeserializeOwned + Send;

    /// Parses and validates the segments.
    fn named(segments: Self::Segments) -> Result<Self, ApiError>;
}

impl<T: Named, S: Send + Sync> FromRequestParts<S> for Names<T> {
    type Rejection = ApiError;

    async fn from_request_parts(parts: &mut Parts, state: &S) -> Result<Self, ApiError> {
        let Segments(segments) = Segments::from_request_parts(parts, state).await?;
        T::named(segments).map(Self)
    }
}

impl Named for RepositoryName {
    type Segments = String;

    fn named(repository: String) -> Result<Self, ApiError> {
        Ok(Self::new(repository)?)
    }
}

impl Named for (RepositoryName, BranchName) {
    type Segments = (String, String);

    fn named((repository, branch): (String, String)) -> Result<Self, ApiError> {
        Ok((RepositoryName::new(repository)?, BranchName::new(branch)?))
    }
}

impl Named for (RepositoryName, PullId) {
    type Segments = (String, String);

    fn named((repository, id): (String, String)) -> Result<Self, ApiError> {
        Ok((RepositoryName::new(repository)?, id.parse::<PullId>()?))
    }
}
