//! The handlers of the requests about the settings of checks, their runs, and trials.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use braid_catalog::extend::{CheckResult, CheckRun, CheckSettings, HookMode, RequiredChecks, ScriptAuthor};
use braid_catalog::{Checker, Choices, CommitRequest, MergeRequest, RequestContext, resolve_ref};
use braid_checks::{RequiredCheck, Rule, parse_required};
use braid_policy::{Action, Resource};
use braid_service::extend::{convert, is_creator};
use braid_service::{Caller, Reply, Service, call};
use braid_tree::Strategy;
use braid_types::{Code, Error, RepositoryName, Time};
use braid_wire as wire;

use crate::checks::settings::{read_check_settings, store_check_settings};
use crate::checks::stored_runs::{RunFilter, load_check_run, scan_check_runs};
use crate::checks::warnings::warn_of_checks;
use crate::checks::{get_shared_checks, reads_all_of};
use crate::pulls::get_pull;
use crate::pulls::merge::{MergePull, try_merge_pull};

/// Maximum number of runs in a page, which keeps it within the size of a message.
const PAGE_RUNS: u32 = 1000;

/// Returns a repository's checks.
pub(crate) async fn get_checks(
    service: &Service,
    _: &Caller,
    request: wire::GetChecks,
) -> Result<wire::Checks, Error> {
    show_checks(service, &request.repository).await
}

/// Changes a repository's checks.
pub(crate) fn set_checks<'a>(
    service: &'a Service,
    caller: &'a Caller,
    request: wire::SetChecks,
) -> Reply<'a, wire::Checks> {
    let checks = request.replace_document.then_some(&request.document);
    let about = serde_json::json!({"hooks": request.hooks, "required": checks}).to_string();
    let call = call!(SET_CHECKS, request.repository).about(about);
    let handle = move |request: wire::SetChecks, by: RequestContext| async move {
        let hooks = match request.hooks.as_deref() {
            None => None,
            Some("on") => Some(HookMode::On),
            Some("off") => Some(HookMode::Off),
            Some(other) => {
                return Err(invalid("hooks", format!("hooks can be 'on' or 'off', not '{other}'")));
            }
        };
        if !request.replace_document && !request.document.is_empty() {
            return Err(invalid("document", "a document needs 'replace_document'".to_owned()));
        }
        let checks = request.replace_document.then(|| parsed(&request.document)).transpose()?;
        let mut required = checks.as_ref().map(|checks| stored(caller, &request.document, checks));
        let (repository, expected) = (&request.repository, request.expected_revision.as_deref());
        if let (Some(required), Some(checks), Some(_)) = (&mut required, &checks, expected) {
            required.earlier_authors =
                Box::pin(find_authors_of_unchanged(service, repository, checks)).await?;
        }
        store_check_settings(&service.catalog, repository, (hooks, required.as_ref()), expected, &by).await?;
        if let Some(checks) = checks.filter(|checks| !checks.is_empty()) {
            Box::pin(warn_of_checks(service, caller, repository, &checks)).await;
        }
        show_checks(service, repository).await.map_err(Error::that_may_have_happened)
    };
    service.write(caller, call, request, handle)
}

/// Lists a page of runs.
pub(crate) async fn list_check_runs(
    service: &Service,
    caller: &Caller,
    request: wire::ListCheckRuns,
) -> Result<wire::Page<wire::CheckRun>, Error> {
    let repository = &request.repository;
    let filter = match (request.branch, request.reference) {
        (None, None) => RunFilter::All,
        (Some(branch), None) => RunFilter::Branch(branch),
        (None, Some(reference)) => RunFilter::Commit(match reference.text().parse() {
            // A refused commit has runs, and is gone.
            Ok(commit) => commit,
            Err(_) => resolve_ref(&service.catalog, caller, repository, &reference).await?.commit,
        }),
        _ => {
            return Err(invalid(
                "branch",
                "runs can be listed by branch or by commit, not by both".to_owned(),
            ));
        }
    };
    let page = convert::page_request(
        Some(request.page_size.unwrap_or(PAGE_RUNS).min(PAGE_RUNS)),
        request.page_token,
    );
    let page = scan_check_runs(&service.catalog, repository, &filter, &page).await?;
    let (mut next_page_token, mut items, mut room) = (
        Some(page.next_token).filter(|token| !token.is_empty()),
        Vec::new(),
        caller.message_size().page_bytes(),
    );
    for run in page.items {
        room = room.saturating_sub(2 * prost::Message::encoded_len(&run));
        let id = run.id.clone();
        items.extend(visible_run(caller, repository, run));
        if room == 0 {
            next_page_token = Some(id);
            break;
        }
    }
    Ok(wire::Page { items, next_page_token })
}

/// Returns a run with its logs.
pub(crate) async fn get_check_run(
    service: &Service,
    caller: &Caller,
    wire::GetCheckRun { repository, id, .. }: wire::GetCheckRun,
) -> Result<wire::CheckRun, Error> {
    let missing =
        || Error::new(Code::SettingNotFound, &id, format!("repository '{repository}' has no run '{id}'"));
    visible_run(caller, &repository, load_check_run(&service.catalog, &repository, &id).await?)
        .ok_or_else(missing)
}

/// Runs the checks of a commit or a merge without making it.
pub(crate) async fn try_checks(
    service: &Service,
    caller: &Caller,
    request: wire::TryChecks,
) -> Result<wire::CheckRun, Error> {
    Box::pin(run_trial(service, caller, request)).await
}

async fn run_trial(
    service: &Service,
    caller: &Caller,
    request: wire::TryChecks,
) -> Result<wire::CheckRun, Error> {
    let wire::TryChecks { repository, branch, message, metadata, .. } = request;
    let mut settings = CheckSettings::clone(&*read_check_settings(&service.catalog, &repository).await?);
    if let Some(document) = &request.document {
        let checks = parsed(document)?;
        checks.iter().flat_map(RequiredCheck::warnings).for_each(|warning| caller.warnings.add(&warning));
        settings.required = stored(caller, document, &checks);
    }
    if request.with_hooks || settings.hooks == HookMode::Auto {
        settings.hooks = HookMode::On;
    }
    let (catalog, settings, by) =
        (&service.catalog, Arc::new(settings), service.request_context(caller, None));
    let text = convert::commit_text(&by.principal, message, metadata, None);
    let (strategy, choices) = (Strategy::Refuse, Choices::default());
    let change = match (request.source, request.pull_request_id) {
        (None, None) => {
            catalog
                .try_commit(
                    caller,
                    &repository,
                    &CommitRequest { branch, text, allow_empty: true },
                    &settings,
                    &by,
                )
                .await?
        }
        (Some(source), None) => {
            let merge = MergeRequest {
                source,
                destination: branch,
                strategy,
                choices,
                text,
                squash: false,
                allow_empty: false,
            };
            catalog.try_merge(caller, &repository, &merge, &settings, &by).await?
        }
        (None, Some(id)) if get_pull(catalog, &repository, id).await?.destination == branch => {
            try_merge_pull(
                catalog,
                caller,
                &repository,
                &MergePull { id, strategy, choices, text, squash: false },
                &settings,
                &by,
            )
            .await?
        }
        _ => {
            return Err(invalid(
                "pull_request_id",
                format!("name a source, or a pull request into '{branch}'"),
            ));
        }
    };
    let mut checker = get_shared_checks(service).checker(Some(caller));
    checker.is_trial = true;
    let run = match change {
        Some(change) => checker.check(&change).await?.run,
        None => None,
    };
    Ok(shown(withheld(run.unwrap_or_default(), |result| result.is_withheld)))
}

/// Returns the present authors of the scripts and webhooks that an edit leaves as they are. Its user may never have seen them, so
/// they must not get that user's secrets.
async fn find_authors_of_unchanged(
    service: &Service,
    repository: &RepositoryName,
    checks: &[RequiredCheck],
) -> Result<BTreeMap<String, ScriptAuthor>, Error> {
    let present = read_check_settings(&service.catalog, repository).await?;
    let earlier = get_shared_checks(service).required(&present.required.document)?;
    let mut authors = BTreeMap::new();
    for check in checks {
        let is_same = |old: &RequiredCheck| {
            old.name == check.name
                && matches!((&old.rule, &check.rule), (Rule::Hook(before), Rule::Hook(after)) if before == after)
        };
        if earlier.iter().any(is_same) {
            let author = present.required.author_of(&check.name).cloned().unwrap_or_default();
            authors.insert(check.name.clone(), author);
        }
    }
    Ok(authors)
}

async fn show_checks(service: &Service, repository: &RepositoryName) -> Result<wire::Checks, Error> {
    let settings = read_check_settings(&service.catalog, repository).await?;
    let hooks = match settings.hooks {
        HookMode::Off => "off",
        HookMode::Auto => "auto",
        HookMode::On => "on",
    };
    Ok(wire::Checks::new(&settings.required.document, hooks, settings.revision()))
}

/// Parses a document that a caller has sent.
fn parsed(document: &str) -> Result<Vec<RequiredCheck>, Error> {
    parse_required(document.as_bytes())
        .map_err(|error| invalid("document", format!("invalid required checks: {error}")))
}

fn stored(caller: &Caller, document: &str, checks: &[RequiredCheck]) -> RequiredChecks {
    let mut branches: Vec<_> =
        checks.iter().flat_map(|check| &check.branches).map(ToString::to_string).collect();
    branches.sort();
    branches.dedup();
    let principal = &caller.principal;
    let user_id = principal.id().filter(|_| !principal.is_scoped());
    let author = ScriptAuthor { user: principal.user.clone(), user_id, has_copied: false };
    RequiredChecks {
        document: document.to_owned(),
        branches,
        author: Some(author),
        earlier_authors: BTreeMap::new(),
    }
}

fn invalid(field: &str, message: String) -> Error {
    Error::new(Code::InvalidArgument, field, message)
}

/// Returns a run if the caller may see its ref. Reasons and logs can have paths and content, so they are for those who may
/// read all of that ref and of the others that the script has read, and for the run's own user unless the check has read more than that user may.
pub(crate) fn visible_run(
    caller: &Caller,
    repository: &RepositoryName,
    run: CheckRun,
) -> Option<wire::CheckRun> {
    let (principal, repository, name) =
        (&caller.principal, repository.as_str(), [&*run.branch, &run.tag].concat());
    if !principal.rights.allows(&Action::ReadCommit.on(Resource::Ref(repository, &name))) {
        return None;
    }
    let may = |action: Action| principal.rights.allows(&action.on(Resource::Prefix(repository, &name, "")));
    let is_own = is_creator(principal, run.creator()) && !principal.is_scoped();
    let reads_all = may(Action::ListObjects) && may(Action::ReadObject);
    Some(shown(withheld(run, |result| {
        let is_for_user = is_own && !result.is_withheld;
        // A hook reads with its user's permissions, so that user need not be a reader of all of the other refs.
        let is_own_hook = is_for_user && !result.action.is_empty();
        let reads_others = is_own_hook || reads_all_of(&principal.rights, &result.other_refs);
        !((reads_all || is_for_user) && reads_others)
    })))
}

/// Replaces the reasons and logs of some results.
fn withheld(mut run: CheckRun, is_hidden: impl Fn(&CheckResult) -> bool) -> CheckRun {
    let hidden = format!(
        "only those who may read all of '{}{}', and what else the check read, are told",
        run.branch, run.tag
    );
    for result in run.results.iter_mut().filter(|result| is_hidden(result)) {
        (result.failure, result.log) =
            (result.failure.as_ref().map(|_| hidden.clone()), format!("[{hidden}]\n"));
    }
    run
}

fn shown(stored: CheckRun) -> wire::CheckRun {
    let time = |millis: i64| Time::default().plus(Duration::from_millis(millis.try_into().unwrap_or(0)));
    let result = |stored: CheckResult| {
        let mut result = wire::CheckResult::default();
        let status = if stored.is_skipped {
            "skipped"
        } else if stored.failure.is_some() {
            "failed"
        } else {
            "passed"
        };
        (result.id, result.action, result.name, result.status) =
            (stored.id, stored.action, stored.name, status.to_owned());
        (result.started_at, result.ended_at) = (time(stored.started), time(stored.ended));
        (result.failure, result.log) = (stored.failure.unwrap_or_default(), stored.log);
        result
    };
    let mut run = wire::CheckRun::default();
    (run.id, run.event, run.branch, run.tag, run.user) =
        (stored.id, stored.event, stored.branch, stored.tag, stored.user);
    (run.commit_id, run.started_at, run.ended_at) =
        (stored.commit.parse().ok(), time(stored.started), time(stored.ended));
    run.passed = stored.results.iter().all(|result| result.failure.is_none());
    run.results = stored.results.into_iter().map(result).collect();
    run
}
