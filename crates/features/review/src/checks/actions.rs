//! Finding and running the actions of an event.
//!
//! They come from the change, as in lakeFS, and from the head that it would replace, so that its author cannot remove them.

use std::sync::Arc;

use braid_catalog::extend::{ChangeKind, CheckPhase, CheckResult, HookMode, derive_script_data_id};
use braid_catalog::{ListRequest, Listing, Object, SystemScope, open_object_cursor, stat_object};
use braid_checks::{ACTION_BYTES, ACTIONS_DIRECTORY, Action, Hook, Outcome, Source, refuse_repeated_names};
use braid_policy::{Action as Right, PathFilter, Resource};
use braid_service::Warnings;
use braid_types::erasure::DataRef;
use braid_types::{Code, CommitId, Error, ObjectPath, PathPrefix, Reason, RefExpression, Result};
use bytes::Bytes;
use futures::future::{join_all, try_join_all};
use tokio::sync::OnceCell;

use super::identity::{Authors, ScriptFile};
use super::run::{RunningChecks, event_name, make_failed_outcome};
use crate::checks::get_shared_checks;

/// Maximum number of files in the directory, and of the hooks of one event.
const FILES: usize = 256;
const HOOKS: usize = 1_000;

/// A file of the directory.
struct File {
    path: String,
    data_id: String,
    content: Bytes,
    action: Arc<Result<Action, String>>,
}

/// An action that runs, with each hook's script read.
struct Selected {
    action: Action,
    hooks: Vec<Result<Hook, String>>,
    /// The files of each hook.
    files: Vec<Vec<ScriptFile>>,
}

impl RunningChecks<'_> {
    /// Returns the results of each action. A commit also gets warnings about the actions that it adds or changes.
    pub(super) async fn run_actions(&self, warnings: &Warnings) -> Result<Vec<Vec<CheckResult>>> {
        if self.change.settings.hooks != HookMode::On {
            return Ok(Vec::new());
        }
        let (mut selected, mut faults) = (Vec::<Vec<Selected>>::new(), Vec::new());
        let ((guards, own), mut earlier) = (self.sources(), Vec::new());
        let is_commit = self.change.kind == ChangeKind::Commit && self.change.phase == CheckPhase::Before;
        for (at, is_own) in guards.iter().map(|at| (at, false)).chain([(&own, true)]) {
            let files = self.files(at).await?;
            // A file of the old head that cannot be read guards nothing, and a change must be able to mend it.
            faults.extend(faults_of(&files).into_iter().filter(|_| is_own));
            if is_commit && is_own {
                let changed = changed_actions(&files, &earlier);
                if !changed.is_empty() {
                    Box::pin(self.warn_of_actions(at, changed, warnings)).await;
                }
            } else if is_commit {
                earlier.extend(files.iter().map(|file| file.content.clone()));
            }
            for File { path, data_id, content, action } in files {
                let Ok(action) = &*action else { continue };
                if action.matches(&self.event.name, &self.event.branch) {
                    let file = ScriptFile { at: at.clone(), path, data_id, content };
                    let each =
                        action.hooks.iter().map(|hook| self.with_script(&file, &own, hook.hook.clone()));
                    let (hooks, files): (Vec<_>, _) = try_join_all(each).await?.into_iter().unzip();
                    add_version(&mut selected, Selected { action: action.clone(), hooks, files });
                }
            }
        }
        if selected.iter().flatten().map(|one| one.hooks.len()).sum::<usize>() > HOOKS {
            faults.push((ACTIONS_DIRECTORY.to_owned(), format!("the event has more than {HOOKS} hooks")));
        }
        // The same files fail the commit, with a better place to say so.
        if !faults.is_empty() && !matches!(self.change.phase, CheckPhase::Prepare(_)) {
            let result = |(path, fault): (String, _)| {
                self.result([&path, "load"], self.now(), make_failed_outcome(fault))
            };
            return Ok(vec![faults.into_iter().map(result).collect()]);
        }
        let runs = selected.iter().filter(|_| faults.is_empty()).map(|versions| self.run_versions(versions));
        Ok(join_all(runs).await.into_iter().flatten().collect())
    }

    /// Returns whether an action is to run when the change is made. A merge is warned of those that can be seen to fail.
    pub(super) async fn has_due_hooks(&self, warnings: &Warnings) -> Result<bool> {
        let change = self.change;
        if change.phase != CheckPhase::Before || change.settings.hooks != HookMode::On {
            return Ok(false);
        }
        let (event, at) =
            (format!("post-{}", event_name(change.kind)), named(change.after.or(change.before)));
        let mut has_due_hooks = false;
        let earlier = OnceCell::new();
        for File { path, data_id, content, action } in self.files(&at).await? {
            let Ok(action) = &*action else { continue };
            if action.matches(&event, &self.event.branch) {
                has_due_hooks = true;
                if change.kind == ChangeKind::Merge {
                    let file = ScriptFile { at: at.clone(), path, data_id, content };
                    let earlier = earlier
                        .get_or_init(async || Box::pin(self.earlier_runs()).await.unwrap_or_default())
                        .await;
                    Box::pin(self.warn_of_due_action(file, action, earlier, warnings)).await;
                }
            }
        }
        Ok(has_due_hooks)
    }

    /// Returns the refs whose actions guard against the change, and the ref of its own.
    fn sources(&self) -> (Vec<String>, String) {
        let change = self.change;
        let (commit, default_head) =
            (named(change.after.or(change.before)), format!("{}@", change.repository.default_branch));
        match (&change.phase, change.kind) {
            (CheckPhase::After(_), _) => (Vec::new(), commit),
            (CheckPhase::Prepare(_), _) => (Vec::new(), change.name.clone()),
            (_, ChangeKind::Merge) => (vec![named(change.before)], named(change.merged)),
            _ if change.before.is_some() && change.after.is_some() => (vec![named(change.before)], commit),
            // As in lakeFS, the source's uncommitted actions count.
            (_, ChangeKind::CreateBranch) if change.source != commit => {
                (vec![default_head, commit], change.source.clone())
            }
            _ => (vec![default_head], commit),
        }
    }

    async fn files(&self, at: &str) -> Result<Vec<File>> {
        let list = ListRequest {
            prefix: PathPrefix::new(ACTIONS_DIRECTORY)?,
            delimiter: "/".to_owned(),
            after: String::new(),
            arrival: None,
        };
        let listed = async {
            let mut cursor = open_object_cursor(
                &self.service.catalog,
                &SystemScope,
                &PathFilter::ALL,
                &self.change.repository.name,
                &RefExpression::parse(at)?,
                &list,
            )
            .await?;
            cursor.next_items(FILES + 1).await
        };
        let fault = |path: &str, fault: String| File {
            path: path.to_owned(),
            data_id: String::new(),
            content: Bytes::new(),
            action: Arc::new(Err(fault)),
        };
        let listed = match listed.await {
            // Hooks after a change that was collected since cannot be read any more.
            Err(error) if matches!(self.change.phase, CheckPhase::After(_)) && !error.is_retryable() => {
                return Ok(vec![fault(ACTIONS_DIRECTORY, error.to_string())]);
            }
            listed => listed?,
        };
        if listed.len() > FILES {
            return Ok(vec![fault(ACTIONS_DIRECTORY, format!("it has more than {FILES} entries"))]);
        }
        let objects = listed.into_iter().filter_map(|item| match item {
            Listing::Object(object) if object.path.as_str() != ACTIONS_DIRECTORY => Some(object),
            _ => None,
        });
        let load = |object: Object| async move {
            let path = object.path.to_string();
            // Data that cannot be read now may be a check, so it is no fault of the file. Erased data never comes back.
            let content = match self.content(&object).await {
                Err(error) if error.code() == Code::LimitExceeded || is_erased(&error) => {
                    return Ok(fault(&path, error.to_string()));
                }
                Err(error) if matches!(self.change.phase, CheckPhase::After(_)) && !error.is_retryable() => {
                    return Ok(fault(&path, error.to_string()));
                }
                content => content?,
            };
            let action = get_shared_checks(self.service)
                .actions
                .get_with(&content, || Arc::new(Action::parse(&content)));
            Ok::<_, Error>(File { path, data_id: derive_script_data_id(&object.entry), content, action })
        };
        try_join_all(objects.map(load).collect::<Vec<_>>()).await
    }

    pub(super) async fn content(&self, object: &Object) -> Result<Bytes> {
        let (Object { path, entry, namespace }, files) = (object, &get_shared_checks(self.service).files);
        if entry.size > ACTION_BYTES {
            let message = format!("'{path}' has {} bytes; the limit is {ACTION_BYTES}", entry.size);
            return Err(Error::new(Code::LimitExceeded, path.as_str(), message));
        }
        // Hooks after a change run outside of any request.
        if matches!(self.change.phase, CheckPhase::After(_)) {
            self.service.follow_erasures().await?;
        }
        self.service.namespaces.erased().check(DataRef::of(namespace, entry), path.as_str())?;
        let key = [namespace.to_string(), entry.address.clone(), entry.checksum.clone()];
        if let Some(content) = files.get(&key) {
            return Ok(content);
        }
        let content = self.read(object, 0..entry.size).await?;
        files.insert(key, content.clone());
        Ok(content)
    }

    /// Reads a hook's script from where its action is, and returns the hook with its files. A script that is missing or erased
    /// there may come with the change, whose ref is `own`.
    async fn with_script(
        &self,
        action: &ScriptFile,
        own: &str,
        mut hook: Hook,
    ) -> Result<(Result<Hook, String>, Vec<ScriptFile>)> {
        let mut files = vec![action.clone()];
        let Some(source) = hook.source() else { return Ok((Ok(hook), files)) };
        let Source::Path(path) = source.clone() else { return Ok((Ok(hook), files)) };
        let mut script = Box::pin(self.script(action, &action.at, &path)).await;
        if action.at != own
            && script.as_ref().is_err_and(|error| error.code() == Code::ObjectNotFound || is_erased(error))
        {
            script = Box::pin(self.script(action, own, &path)).await;
        }
        let hook = match script {
            Ok((script, file)) => {
                *source = Source::Text(script.to_vec());
                files.push(file);
                Ok(hook)
            }
            Err(error) if error.is_retryable() => return Err(error),
            Err(error) if error.code() == Code::ObjectNotFound => Err(format!("there is no script '{path}'")),
            Err(error) => Err(format!("cannot read the script '{path}': {error}")),
        };
        Ok((hook, files))
    }

    /// Returns a script and its file. Errors quote it, so outside the directory of actions the action's author must be allowed
    /// to read it.
    async fn script(&self, action: &ScriptFile, at: &str, path: &str) -> Result<(Bytes, ScriptFile)> {
        let repository = &self.change.repository.name;
        if !path.starts_with(ACTIONS_DIRECTORY) {
            let needed = Right::ReadObject.on(Resource::Object(repository.as_str(), &self.change.name, path));
            let Authors { users, limit, .. } = self.authors_of(action).await?;
            if !users.iter().all(|author| author.rights.allows(&needed)) {
                return Err(Error::new(
                    Code::PermissionDenied,
                    path,
                    format!("that needs {needed}, and {limit}"),
                ));
            }
        }
        let object = stat_object(
            &self.service.catalog,
            &SystemScope,
            repository,
            &RefExpression::parse(at)?,
            &ObjectPath::existing(path)?,
        )
        .await?;
        let (content, data_id) = (self.content(&object).await?, derive_script_data_id(&object.entry));
        Ok((content.clone(), ScriptFile { at: at.to_owned(), path: path.to_owned(), data_id, content }))
    }

    /// Runs the versions of one action in turn, and returns the results of each. A hook that they share runs once, and its
    /// result counts for the conditions of all.
    async fn run_versions(&self, versions: &[Selected]) -> Vec<Vec<CheckResult>> {
        let (mut all, mut verdicts) = (Vec::new(), Vec::<(_, bool)>::new());
        for Selected { action, hooks, files } in versions {
            let (mut results, mut has_failed) = (Vec::new(), false);
            for ((step, hook), files) in action.hooks.iter().zip(hooks).zip(files) {
                let (names, started) = ([action.name.as_str(), &step.id], self.now());
                let is_skipped = !step.runs(has_failed);
                let key = (&step.id, hook, is_skipped);
                if let Some((_, is_failure)) = verdicts.iter().find(|(earlier, _)| *earlier == key) {
                    has_failed |= *is_failure;
                    continue;
                }
                let result = match hook {
                    _ if is_skipped => {
                        CheckResult { is_skipped, ..self.result(names, started, Outcome::default()) }
                    }
                    Ok(hook) => self.run_hook(hook, names, Some(files)).await,
                    Err(fault) => self.result(names, started, make_failed_outcome(fault.clone())),
                };
                has_failed |= result.failure.is_some();
                verdicts.push((key, result.failure.is_some()));
                results.push(result);
            }
            all.push(results);
        }
        all
    }
}

/// Adds an action to the versions that have its name, unless one of them does the same.
fn add_version(selected: &mut Vec<Vec<Selected>>, new: Selected) {
    match selected.iter_mut().find(|versions| versions[0].action.name == new.action.name) {
        Some(versions)
            if versions.iter().any(|old| old.action.hooks == new.action.hooks && old.hooks == new.hooks) => {}
        Some(versions) => versions.push(new),
        None => selected.push(vec![new]),
    }
}

fn is_erased(error: &Error) -> bool {
    error.reason() == Some(Reason::Erased)
}

fn named(commit: Option<CommitId>) -> String {
    commit.map(|id| id.to_hex()).unwrap_or_default()
}

/// Returns the valid actions whose content is not among the `earlier` ones, each with its path.
fn changed_actions<'a>(files: &'a [File], earlier: &[Bytes]) -> Vec<(&'a str, &'a Action)> {
    let changed = files.iter().filter(|file| !earlier.contains(&file.content));
    changed.filter_map(|file| Some((file.path.as_str(), (*file.action).as_ref().ok()?))).collect()
}

/// Returns what is wrong with the files, each with its path.
fn faults_of(files: &[File]) -> Vec<(String, String)> {
    let mut faults: Vec<_> = files
        .iter()
        .filter_map(|file| Some((file.path.clone(), (*file.action).as_ref().err()?.clone())))
        .collect();
    let names = files.iter().filter_map(|file| Some((*file.action).as_ref().ok()?.name.as_str()));
    faults.extend(
        refuse_repeated_names("actions", names).err().map(|fault| (ACTIONS_DIRECTORY.to_owned(), fault)),
    );
    faults
}
