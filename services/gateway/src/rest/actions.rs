//! The runs of hooks and required checks.

use axum::Json;
use axum::extract::Extension;
use axum::response::IntoResponse;
use braid_metadata::{ReviewRequests, Service};
use braid_types::{BranchName, RefExpression, RepositoryName};
use braid_wire::{CheckResult, CheckRun, GetCheckRun, ListCheckRuns};
use http::StatusCode;
use http::header::CONTENT_TYPE;
use serde::Serialize;
use utoipa::ToSchema;
use utoipa_axum::routes;

use super::endpoints::Endpoints;
use super::error::ApiError;
use super::openapi::Reading;
use super::query::{PageQuery, Query};
use super::route::Segments;
use super::view::Listed;
use crate::bound_service::BoundService;

pub(crate) fn routes() -> Endpoints {
    Endpoints::new().routes(routes!(list)).routes(routes!(one)).routes(routes!(hooks)).routes(routes!(output))
}

/// All hooks of one event.
#[derive(Serialize, ToSchema)]
struct ActionRun {
    run_id: String,
    branch: String,
    event_type: String,
    commit_id: String,
    #[schema(format = DateTime)]
    start_time: String,
    #[schema(format = DateTime)]
    end_time: String,
    /// `completed` or `failed`.
    status: &'static str,
}

/// One hook of a run.
#[derive(Serialize, ToSchema)]
struct HookRun {
    hook_run_id: String,
    action: String,
    hook_id: String,
    #[schema(format = DateTime)]
    start_time: String,
    #[schema(format = DateTime)]
    end_time: String,
    /// `completed`, `failed` or `skipped`.
    status: String,
}

type ActionRunList = Listed<ActionRun>;
type HookRunList = Listed<HookRun>;

impl From<CheckRun> for ActionRun {
    fn from(run: CheckRun) -> Self {
        Self {
            run_id: run.id,
            branch: run.branch,
            event_type: run.event,
            commit_id: run.commit_id.map(|id| id.to_hex()).unwrap_or_default(),
            start_time: run.started_at.to_string(),
            end_time: run.ended_at.to_string(),
            status: if run.passed { "completed" } else { "failed" },
        }
    }
}

impl From<CheckResult> for HookRun {
    fn from(result: CheckResult) -> Self {
        Self {
            hook_run_id: result.id,
            action: if result.action.is_empty() { "required checks".to_owned() } else { result.action },
            hook_id: result.name,
            start_time: result.started_at.to_string(),
            end_time: result.ended_at.to_string(),
            status: result.status.replace("passed", "completed"),
        }
    }
}

/// List runs, the newest first.
#[utoipa::path(
    get, path = "/repositories/{repository}/actions/runs", operation_id = "listRepositoryRuns",
    params(
        PageQuery,
        ("branch" = Option<String>, Query, description = "Only the runs of this branch."),
        ("commit" = Option<String>, Query, description = "Only the runs that checked this commit."),
    ),
    responses((status = 200, body = ActionRunList), Reading),
)]
async fn list(
    Extension(service): Extension<BoundService>,
    Segments(repository): Segments<String>,
    query: Query,
) -> Result<Json<ActionRunList>, ApiError> {
    let PageQuery { after, amount, prefix } = query.page()?;
    let given = |name| Ok::<_, ApiError>(query.text(name)?.filter(|text| !text.is_empty()));
    let mut request = ListCheckRuns::new(RepositoryName::new(repository)?);
    request.branch = given("branch")?.map(BranchName::new).transpose()?;
    request.reference = given("commit")?.map(RefExpression::parse).transpose()?;
    (request.page_size, request.page_token) = (Some(amount), after);
    loop {
        let mut page = service.call(Service::list_check_runs, request.clone()).await?;
        page.items.retain(|run| run.id.starts_with(&prefix));
        request.page_token = page.next_page_token;
        // The next page begins after a run of this one.
        if !page.items.is_empty() || request.page_token.is_none() {
            let runs = page.items.into_iter().map(ActionRun::from).collect();
            return Ok(Json(Listed::new(runs, request.page_token.is_some(), |run: &ActionRun| {
                run.run_id.clone()
            })));
        }
    }
}

async fn run(service: &BoundService, repository: String, id: String) -> Result<CheckRun, ApiError> {
    Ok(service.call(Service::get_check_run, GetCheckRun::new(RepositoryName::new(repository)?, id)).await?)
}

/// Get a run.
#[utoipa::path(
    get, path = "/repositories/{repository}/actions/runs/{run_id}", operation_id = "getRun",
    responses((status = 200, body = ActionRun), Reading),
)]
async fn one(
    Extension(service): Extension<BoundService>,
    Segments((repository, id)): Segments<(String, String)>,
) -> Result<Json<ActionRun>, ApiError> {
    Ok(Json(run(&service, repository, id).await?.into()))
}

/// List the hooks of a run.
#[utoipa::path(
    get, path = "/repositories/{repository}/actions/runs/{run_id}/hooks", operation_id = "listRunHooks",
    params(PageQuery), responses((status = 200, body = HookRunList), Reading),
)]
async fn hooks(
    Extension(service): Extension<BoundService>,
    Segments((repository, id)): Segments<(String, String)>,
    query: Query,
) -> Result<Json<HookRunList>, ApiError> {
    let hooks = run(&service, repository, id).await?.results.into_iter().map(HookRun::from).collect();
    Ok(Json(Listed::of_all(hooks, &query.page()?, |hook: &HookRun| &hook.hook_run_id)))
}

/// Get the log of a hook.
#[utoipa::path(
    get, path = "/repositories/{repository}/actions/runs/{run_id}/hooks/{hook_run_id}/output", operation_id = "getRunHookOutput",
    responses((status = 200, body = String, content_type = "application/octet-stream"), Reading),
)]
async fn output(
    Extension(service): Extension<BoundService>,
    Segments((repository, id, hook)): Segments<(String, String, String)>,
) -> Result<impl IntoResponse, ApiError> {
    let result = run(&service, repository, id).await?.results.into_iter().find(|result| result.id == hook);
    let result = result.ok_or_else(|| {
        ApiError::new(StatusCode::NOT_FOUND, format!("not found: the run has no hook '{hook}'"))
    })?;
    Ok(([(CONTENT_TYPE, "application/octet-stream")], result.log))
}
