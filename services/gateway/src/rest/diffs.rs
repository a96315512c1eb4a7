//! Diffs.

use axum::extract::Extension;
use braid_metadata::Service;
use braid_types::{BranchName, RefExpression, RepositoryName};
use braid_wire::{DiffMode, GetBranch, ListDiff, gather_pages};
use serde::Deserialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::names::{PathsQuery, branch_on};
use super::openapi::Reading;
use super::query::Query;
use super::route::Segments;
use super::view::{DiffList, DiffView, Listed};
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(staged)).routes(routes!(between))
}

/// List uncommitted changes.
#[utoipa::path(
    get, path = "/repositories/{repository}/branches/{branch}/diff", operation_id = "diffBranch",
    params(PathsQuery), responses((status = 200, body = DiffList), Reading),
)]
async fn staged(
    Extension(service): Extension<BoundService>,
    Segments(segments): Segments<(String, String)>,
    query: Query,
) -> Result<DiffList, ApiError> {
    let (repository, branch) = branch_on(segments)?;
    // An unknown name must be reported as a missing branch.
    service
        .call(Service::get_branch, GetBranch { repository: repository.clone(), branch: branch.clone() })
        .await?;
    let (left, right) = (of(&branch, '@')?, of(&branch, '$')?);
    let sides = Sides { repository, left, right, mode: DiffMode::TwoDot };
    let (changes, more) = page(&service, sides, query.paths()?, false).await?;
    Ok(list(changes.into_iter().map(DiffView::into_staged).collect(), more))
}

fn of(branch: &BranchName, view: char) -> Result<RefExpression, ApiError> {
    Ok(RefExpression::parse(&format!("{branch}{view}"))?)
}

/// Type of diff: all differences, or only the changes that merging the right side into the left would make.
#[derive(Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
enum DiffType {
    TwoDot,
    ThreeDot,
}

/// List the differences between two refs.
#[utoipa::path(
    get, path = "/repositories/{repository}/refs/{left}/diff/{right}", operation_id = "diffRefs",
    params(PathsQuery, ("type" = inline(Option<DiffType>), Query),
        ("include_right_stats" = Option<bool>, Query)),
    responses((status = 200, body = DiffList), Reading),
)]
async fn between(
    Extension(service): Extension<BoundService>,
    Segments((repository, left, right)): Segments<(String, String, String)>,
    query: Query,
) -> Result<DiffList, ApiError> {
    let repository = RepositoryName::new(repository)?;
    let (left, right) = (RefExpression::parse(&left)?, RefExpression::parse(&right)?);
    let mode = match query.word("type")? {
        None | Some(DiffType::ThreeDot) => DiffMode::ThreeDot,
        Some(DiffType::TwoDot) => DiffMode::TwoDot,
    };
    let right_stats = query.flag("include_right_stats")?;
    let (differences, more) =
        page(&service, Sides { repository, left, right, mode }, query.paths()?, right_stats).await?;
    Ok(list(differences, more))
}

fn list(shown: Vec<DiffView>, more: bool) -> DiffList {
    Listed::new(shown, more, |item: &DiffView| item.path.clone())
}

/// The two sides of a diff.
struct Sides {
    repository: RepositoryName,
    left: RefExpression,
    right: RefExpression,
    mode: DiffMode,
}

/// Returns a page of differences, and whether more follow.
async fn page(
    service: &BoundService,
    sides: Sides,
    paths: PathsQuery,
    right_stats: bool,
) -> Result<(Vec<DiffView>, bool), ApiError> {
    let Sides { repository, left, right, mode } = sides;
    let PathsQuery { prefix, after, amount, delimiter } = paths;
    let request = ListDiff {
        repository,
        left,
        right,
        mode,
        prefix,
        delimiter,
        after,
        page_size: None,
        page_token: None,
    };
    let service = &service.for_listing();
    let page = |size, page_token| ListDiff { page_size: Some(size), page_token, ..request.clone() };
    Ok(if right_stats {
        let (found, more) =
            gather_pages(amount, |size, token| service.call(Service::list_diff, page(size, token))).await?;
        (found.into_iter().map(DiffView::with_right).collect(), more)
    } else {
        let (found, more) =
            gather_pages(amount, |size, token| service.call(Service::list_diff_summaries, page(size, token)))
                .await?;
        (found.into_iter().map(DiffView::of).collect(), more)
    })
}
