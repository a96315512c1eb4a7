//! Which of a repository's hooks Braid cannot run, and what the others need of its servers.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use braid_auth::FileDigest;
use braid_boxed::boxed;
use braid_checks::{
    ACTION_BYTES, ACTIONS_DIRECTORY, Action, Dialect, Source, VARIABLE_PREFIX, validate_script,
};
use braid_types::{CommitId, Result};
use parking_lot::Mutex;
use url::{Position, Url};

use crate::LakeFs;
use crate::lakefs::{Call, absent};
use crate::repository::Listed;

/// The variables that hooks name, each with the action files and scripts of those hooks.
pub(crate) type Variables = BTreeMap<String, BTreeSet<FileDigest>>;

/// Whether one state has action files, and what the operator must know of them.
#[derive(Clone, Default)]
pub(crate) struct Hooks {
    pub(crate) exist: bool,
    pub(crate) notes: BTreeSet<String>,
    /// The variables that each action file names.
    pub(crate) variables: BTreeMap<String, Variables>,
}

impl Hooks {
    /// Returns each use of a variable: the action file's path, the variable's name, and the files that need it.
    pub(crate) fn uses(&self) -> impl Iterator<Item = (&String, &String, &BTreeSet<FileDigest>)> {
        let files = self.variables.iter();
        files.flat_map(|(path, named)| named.iter().map(move |(name, digests)| (path, name, digests)))
    }
}

/// The hooks of the commits that were looked at, so that a later pass need not look again.
#[derive(Default)]
pub(crate) struct KnownHooks(Mutex<HashMap<CommitId, Hooks>>);

#[boxed]
impl KnownHooks {
    pub(crate) async fn at(&self, lakefs: &LakeFs, repository: &str, commit: CommitId) -> Result<Hooks> {
        if let Some(known) = self.0.lock().get(&commit) {
            return Ok(known.clone());
        }
        let hooks = read(lakefs, repository, &commit.to_hex()).await?;
        self.0.lock().insert(commit, hooks.clone());
        Ok(hooks)
    }
}

#[boxed]
pub(crate) async fn read(lakefs: &LakeFs, repository: &str, reference: &str) -> Result<Hooks> {
    let path = ["repositories", repository, "refs", reference, "objects", "ls"];
    let call = Call { path: &path, query: &[("prefix", ACTIONS_DIRECTORY), ("delimiter", "/")] };
    let files: Vec<Listed> = absent(lakefs.list(call).await)?.unwrap_or_default();
    let content = async |path: &str| lakefs.object(repository, reference, path, ACTION_BYTES + 1).await;
    let mut hooks = Hooks::default();
    // Servers take each file there for an action, whatever its name ends in.
    for Listed { path, .. } in files.iter().filter(|file| !file.path.ends_with('/')) {
        hooks.exist = true;
        let Some(text) = content(path).await? else { continue };
        let mut note = |note: String| _ = hooks.notes.insert(format!("{path} {note}"));
        let action = Action::parse(&text).map_err(|fault| note(format!("will fail every event: {fault}")));
        for mut step in action.into_iter().flat_map(|action| action.hooks) {
            if let Some(url) = step.hook.url() {
                let host = Url::parse(url)
                    .map_or(url.to_owned(), |url| url[Position::BeforeHost..Position::AfterPort].to_owned());
                note(format!("calls {host}, and fails unless Braid's servers have that in --webhook-hosts"));
            }
            let named = step.hook.variables().into_iter().filter(|name| name.starts_with(VARIABLE_PREFIX));
            let mut files = vec![FileDigest::of(&text)];
            let script = match step.hook.source() {
                Some(Source::Text(script)) => Some(Some(script.clone().into())),
                Some(Source::Path(path)) => {
                    let script = content(path).await?;
                    files.extend(script.as_deref().map(FileDigest::of));
                    Some(script)
                }
                None => None,
            };
            for name in named {
                hooks.variables.entry(path.clone()).or_default().entry(name).or_default().extend(&files);
            }
            let Some(script) = script else { continue };
            match script.map(|script| validate_script(&script, Dialect::LakeFs)) {
                Some(Ok(doubts)) => {
                    doubts.iter().for_each(|doubt| note(format!("has the hook '{}': {doubt}", step.id)));
                }
                Some(Err(fault)) => note(format!("has the hook '{}', which will fail: {fault}", step.id)),
                None => note(format!("has the hook '{}', whose script is missing", step.id)),
            }
        }
    }
    Ok(hooks)
}
