//! Names in a request, parsed into the services' types.

use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, RepositoryName};
use utoipa::IntoParams;

use super::error::ApiError;
use super::query::Query;

/// Target of an object read: a repository, a ref and the query's path.
pub(crate) struct ObjectAt {
    pub(crate) repository: RepositoryName,
    pub(crate) reference: RefExpression,
    pub(crate) path: ObjectPath,
}

impl ObjectAt {
    pub(crate) fn new((repository, reference): (String, String), query: &Query) -> Result<Self, ApiError> {
        let (repository, reference) = ref_at((repository, reference))?;
        Ok(Self { repository, reference, path: query.path()?.path })
    }
}

/// Target of an object write: a repository, a branch and the query's path.
pub(crate) struct ObjectOn {
    pub(crate) repository: RepositoryName,
    pub(crate) branch: BranchName,
    pub(crate) path: ObjectPath,
}

impl ObjectOn {
    pub(crate) fn new(segments: (String, String), query: &Query) -> Result<Self, ApiError> {
        let (repository, branch) = branch_on(segments)?;
        Ok(Self { repository, branch, path: query.path()?.path })
    }
}

/// Parses a repository and a ref in it.
pub(crate) fn ref_at(
    (repository, reference): (String, String),
) -> Result<(RepositoryName, RefExpression), ApiError> {
    Ok((RepositoryName::new(repository)?, RefExpression::parse(&reference)?))
}

/// Parses a repository and a branch of it.
pub(crate) fn branch_on(
    (repository, branch): (String, String),
) -> Result<(RepositoryName, BranchName), ApiError> {
    Ok((RepositoryName::new(repository)?, BranchName::new(branch)?))
}

/// The path parameter of a query.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PathQuery {
    #[param(value_type = String, min_length = 1)]
    path: ObjectPath,
}

/// Query parameters for a page of paths.
#[derive(IntoParams)]
#[into_params(parameter_in = Query)]
pub(crate) struct PathsQuery {
    /// Prefix of the paths.
    #[param(required = false, value_type = String)]
    pub(crate) prefix: PathPrefix,
    /// The path that the page begins after.
    #[param(value_type = Option<String>)]
    pub(crate) after: Option<PathPrefix>,
    /// Maximum number of items; -1 and 0 use the server's default.
    #[param(required = false, value_type = i32, minimum = -1, maximum = 1000)]
    pub(crate) amount: u32,
    /// Paths that are equal up to this delimiter are listed as one.
    pub(crate) delimiter: Option<String>,
}

impl Query {
    /// Returns the path. A move may have made it longer than the limit for new paths, so the services check
    /// that limit.
    fn path(&self) -> Result<PathQuery, ApiError> {
        Ok(PathQuery { path: ObjectPath::existing(self.required("path")?)? })
    }

    /// Returns the requested page of paths.
    pub(crate) fn paths(&self) -> Result<PathsQuery, ApiError> {
        Ok(PathsQuery {
            prefix: PathPrefix::new(self.text("prefix")?.unwrap_or_default())?,
            after: self.text("after")?.map(PathPrefix::new).transpose()?,
            amount: self.amount()?,
            delimiter: self.text("delimiter")?.map(str::to_owned),
        })
    }
}
