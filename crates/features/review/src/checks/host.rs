//! What hooks reach: the secrets and hosts that they are [cleared for](crate::checks::clearance), and the REST API with their [permissions](crate::checks::identity).

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Weak;
use std::sync::atomic::{AtomicBool, Ordering};

use braid_auth::Principal;
use braid_boxed::boxed;
use braid_checks::{Host, Request, Response};
use braid_feature_feed::{explain_failed_request, get_webhook_sender};
use braid_policy::{Action, Coverage, Resource, Rights};
use braid_service::HookChain;
use braid_service::extend::PathVisibility;
use braid_types::{Clock, Error, Random, RefExpression, RepositoryName};
use bytes::Bytes;
use futures::stream::BoxStream;
use futures::{StreamExt, TryStreamExt};
use http::{HeaderMap, Method, StatusCode};
use parking_lot::Mutex;
use percent_encoding::percent_decode_str;
use tokio::sync::OnceCell;

use super::changed_files::ChangedFiles;
use super::clearance::Clearance;
use super::identity::{ScriptCaller, ScriptFile};
use super::run::RunningChecks;
use crate::checks::get_shared_checks;

/// lakeFS's REST API in this process.
#[boxed]
pub trait RestApi: Send + Sync {
    /// Answers a request of an authenticated user. The request's [`Caller`](braid_service::Caller) must get the `chain`.
    async fn call(
        &self,
        principal: Principal,
        chain: HookChain,
        request: http::Request<Bytes>,
    ) -> http::Response<BoxStream<'static, Result<Bytes, String>>>;
}

fn response(
    status: StatusCode,
    headers: &HeaderMap,
) -> impl FnOnce(BoxStream<'static, Result<Bytes, String>>) -> Response + use<> {
    let headers = headers
        .iter()
        .map(|(name, value)| (name.to_string(), String::from_utf8_lossy(value.as_bytes()).into_owned()));
    let (headers, reason) = (headers.collect(), status.canonical_reason().unwrap_or_default().to_owned());
    move |body| Response { status: status.as_u16(), reason, headers, body }
}

/// Returns the refs that a call of the REST API names, as `REPOSITORY/REF`.
fn refs_in(url: &str) -> Vec<String> {
    let path = url.trim_start_matches("/api/v1/repositories/").split('?').next().unwrap_or_default();
    let (repository, refs) = match path.split('/').collect::<Vec<_>>()[..] {
        [repository, "refs", left, "diff", right] => (repository, vec![left, right]),
        [repository, _, reference, ..] => (repository, vec![reference]),
        _ => return Vec::new(),
    };
    let refs = refs
        .into_iter()
        .filter_map(|name| RefExpression::parse(&percent_decode_str(name).decode_utf8_lossy()).ok());
    let repository = RepositoryName::new(&*percent_decode_str(repository).decode_utf8_lossy()).ok();
    refs.filter_map(|reference| Some(format!("{}/{}", repository.as_ref()?, reference.base()))).collect()
}

/// Returns whether a user may read all of each `REPOSITORY/REF`.
pub(crate) fn reads_all_of(rights: &Rights, refs: &[String]) -> bool {
    refs.iter().filter_map(|name| name.split_once('/')).all(|(repository, reference)| {
        RepositoryName::new(repository)
            .is_ok_and(|repository| PathVisibility::new(rights, &repository, &[reference], "").is_all())
    })
}

/// The server as one hook or required check sees it.
pub(super) struct HookHost<'a> {
    run: &'a RunningChecks<'a>,
    /// The hook's id, or the name of the required check.
    name: &'a str,
    /// `None` for a required check.
    files: Option<&'a [ScriptFile]>,
    /// Who a hook is in its own repository. It is looked up at the first call.
    hook: OnceCell<ScriptCaller>,
    /// Who it is where only its authors limit it.
    authors: OnceCell<ScriptCaller>,
    /// It is looked up at the first use of a secret or a host.
    clearance: OnceCell<Clearance>,
    has_read_hidden_data: AtomicBool,
    has_made_requests: AtomicBool,
    other_refs: Mutex<BTreeSet<String>>,
}

impl<'a> HookHost<'a> {
    pub(super) fn new(run: &'a RunningChecks<'a>, name: &'a str, files: Option<&'a [ScriptFile]>) -> Self {
        Self {
            run,
            name,
            files,
            hook: OnceCell::new(),
            authors: OnceCell::new(),
            clearance: OnceCell::new(),
            has_read_hidden_data: AtomicBool::new(false),
            has_made_requests: AtomicBool::new(false),
            other_refs: Mutex::default(),
        }
    }

    /// Returns whether it may have read what the user who makes the change may not.
    pub(super) fn has_read_hidden_data(&self) -> bool {
        self.has_read_hidden_data.load(Ordering::Relaxed)
    }

    /// Returns whether it has called the API or another server, either of which can return the content of objects.
    pub(super) fn has_made_requests(&self) -> bool {
        self.has_made_requests.load(Ordering::Relaxed)
    }

    /// Returns the refs that it has read beside those of its change.
    pub(super) fn other_refs(&self) -> Vec<String> {
        self.other_refs.lock().iter().cloned().collect()
    }

    /// Notes the other refs of a call. Returns whether the user who makes the change may read them.
    fn note_other_refs(&self, url: &str) -> bool {
        let (change, mut refs) = (self.run.change, refs_in(url));
        let commits =
            [change.before, change.after, change.merged].into_iter().flatten().map(|id| id.to_hex());
        let own: Vec<_> = commits
            .chain([change.name.clone()])
            .map(|name| format!("{}/{name}", change.repository.name))
            .collect();
        refs.retain(|name| !own.contains(name));
        self.other_refs.lock().extend(refs.iter().cloned());
        reads_all_of(&self.run.principal.rights, &refs)
    }

    async fn clearance(&self) -> Result<&Clearance, String> {
        let look_up = async {
            match self.files {
                Some(files) => self.run.clearance_of_hook(files).await,
                None => self.run.clearance_of_check(self.name).await,
            }
        };
        self.clearance.get_or_try_init(|| Box::pin(look_up)).await.map_err(|error| error.to_string())
    }

    /// Returns who makes a call.
    async fn caller(&self, method: &str, url: &str) -> Result<ScriptCaller, Error> {
        let run = self.run;
        let route = url.strip_prefix(&format!("/api/v1/repositories/{}/", run.change.repository.name));
        let user_reads_refs = self.note_other_refs(url);
        let Some(files) = self.files else {
            if !user_reads_refs || !self.has_read_hidden_data() && !self.shows_user_no_more(route).await? {
                self.has_read_hidden_data.store(true, Ordering::Relaxed);
            }
            return run.required_caller(route.is_some() && method == "GET").await;
        };
        let hook = self.hook.get_or_try_init(|| Box::pin(run.hook_caller(files))).await?.clone();
        if route.is_some() { Ok(hook) } else { run.elsewhere(hook).await }
    }

    /// Returns who makes a read below `prefix` that tells a hook what to export. That is as much the work of its authors as its
    /// script is, so their permissions suffice in its own repository, at refs of which it may list something.
    async fn caller_of_look_up(&self, url: &str, prefix: &str) -> Result<ScriptCaller, Error> {
        let (run, caller) = (self.run, Box::pin(self.caller("GET", url)).await?);
        let Some(files) = self.files else { return Ok(caller) };
        let mut sees_all = true;
        for name in refs_in(url) {
            let (repository, reference) = name.split_once('/').unwrap_or_default();
            if repository != run.change.repository.name.as_str()
                || Box::pin(self.coverage(Action::ListObjects, repository, reference, "")).await?
                    == Coverage::None
            {
                return Ok(caller);
            }
            for action in [Action::ListObjects, Action::ReadObject] {
                sees_all &=
                    Box::pin(self.coverage(action, repository, reference, prefix)).await? == Coverage::All;
            }
        }
        if sees_all {
            return Ok(caller);
        }
        self.has_read_hidden_data.store(true, Ordering::Relaxed);
        self.authors.get_or_try_init(|| Box::pin(run.authors_caller(files))).await.cloned()
    }

    /// Returns on how much of a prefix the script may do an action.
    async fn coverage(
        &self,
        action: Action,
        repository: &str,
        reference: &str,
        prefix: &str,
    ) -> Result<Coverage, Error> {
        let (repository, reference) = (RepositoryName::new(repository)?, RefExpression::parse(reference)?);
        let mut principal =
            self.caller("GET", &format!("/api/v1/repositories/{repository}/")).await?.principal;
        principal.rights = principal.rights.for_request();
        let needed = [action.on(Resource::Within(repository.as_str(), reference.base(), prefix))];
        self.run.service.look_up_refs(&principal, &needed).await?;
        Ok(principal.rights.coverage(&needed[0]))
    }

    async fn call_as(&self, caller: ScriptCaller, request: Request) -> Result<Response, String> {
        self.has_made_requests.store(true, Ordering::Relaxed);
        let (ScriptCaller { principal, limits }, Request { method, url, headers, body }) = (caller, request);
        let api = get_shared_checks(self.run.service)
            .api
            .get()
            .and_then(Weak::upgrade)
            .ok_or("this server has no REST API for scripts")?;
        let request = http::Request::builder().method(method.as_str()).uri(url);
        let request = headers.into_iter().fold(request, |request, (name, value)| request.header(name, value));
        let request = request.body(body).map_err(|error| error.to_string())?;
        let chain = HookChain { depth: self.run.chain.depth + 1, limits };
        let answer = api.call(principal, chain, request).await;
        Ok(response(answer.status(), answer.headers())(answer.into_body()))
    }

    /// Returns whether the user who makes the change may be told what a required check makes of the response to a call.
    async fn shows_user_no_more(&self, route: Option<&str>) -> Result<bool, Error> {
        let RunningChecks { change, principal, service, event, .. } = self.run;
        let visibility = PathVisibility::new(&principal.rights, &change.repository.name, &[&change.name], "");
        if visibility.is_all() {
            return Ok(true);
        }
        let (Some((path, query)), Some([base, prepared])) =
            (route.and_then(|route| route.split_once('?')), event.prepared)
        else {
            return Ok(false);
        };
        if path == format!("refs/{base}/diff/{prepared}") {
            let files =
                ChangedFiles::between(&service.catalog, &change.repository, [Some(base), Some(prepared)])
                    .await?;
            return files.are_shown_by(&visibility, None).await;
        }
        let is_of_object = [base, prepared]
            .iter()
            .any(|id| matches!(path.strip_prefix(&format!("refs/{id}/objects")), Some("" | "/stat")));
        let object = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "path");
        Ok(is_of_object && object.is_some_and(|(_, path)| visibility.readable.contains(&path)))
    }
}

#[boxed]
impl Host for HookHost<'_> {
    async fn variables(&self, names: &BTreeSet<String>) -> Result<BTreeMap<String, String>, String> {
        self.run.variables(self.clearance().await?, names).await.map_err(|error| error.to_string())
    }

    async fn send(&self, Request { method, url, headers, body }: Request) -> Result<Response, String> {
        self.has_made_requests.store(true, Ordering::Relaxed);
        let sender = get_webhook_sender(self.run.service);
        let url = self.run.reachable_url(self.clearance().await?, &url).map_err(|error| error.to_string())?;
        let method: Method = method.parse().map_err(|_| format!("'{method}' is no method of HTTP"))?;
        // Another name could reach another site at an allowed address.
        let headers = headers.into_iter().filter(|(name, _)| !name.eq_ignore_ascii_case("host"));
        let request = headers.fold(sender.client()?.request(method, url), |request, (name, value)| {
            request.header(name, value)
        });
        let answer = request.body(body).send().await.map_err(explain_failed_request)?;
        Ok(response(answer.status(), answer.headers())(
            answer.bytes_stream().map_err(explain_failed_request).boxed(),
        ))
    }

    async fn call_api(&self, request: Request) -> Result<Response, String> {
        let caller =
            Box::pin(self.caller(&request.method, &request.url)).await.map_err(|error| error.to_string())?;
        self.call_as(caller, request).await
    }

    async fn look_up(&self, request: Request, prefix: &str) -> Result<Response, String> {
        let caller = Box::pin(self.caller_of_look_up(&request.url, prefix))
            .await
            .map_err(|error| error.to_string())?;
        self.call_as(caller, request).await
    }

    async fn lists_all(&self, repository: &str, reference: &str, prefix: &str) -> Result<bool, String> {
        Box::pin(self.coverage(Action::ListObjects, repository, reference, prefix))
            .await
            .map(|coverage| coverage == Coverage::All)
            .map_err(|error| error.to_string())
    }

    fn count_dag_run(&self, dag: &str, hook: &str) -> usize {
        *self
            .run
            .dag_runs
            .lock()
            .entry([dag, hook].map(str::to_owned))
            .and_modify(|count| *count += 1)
            .or_insert(1)
    }

    fn clock(&self) -> &dyn Clock {
        &*self.run.service.clock
    }

    fn random(&self) -> &dyn Random {
        &*self.run.service.random
    }
}
