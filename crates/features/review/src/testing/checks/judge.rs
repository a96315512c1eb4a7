//! A checker that reads the prepared tree, and a repository that it guards.

use std::sync::Arc;

use braid_boxed::boxed;
use braid_catalog::extend::{
    CheckPhase, CheckResult, CheckRun, CheckVerdict, HookMode, HookUser, ProposedChange, RequiredChecks,
    new_run_id,
};
use braid_catalog::testing::lake::*;
use braid_catalog::{Catalog, Checker, PageRequest, get_repository};
use braid_types::Result;
use easy_ext::ext;
use parking_lot::Mutex;
use tokio::sync::watch;

use crate::checks::settings::store_check_settings;
use crate::checks::stored_runs::{RunFilter, load_check_run, scan_check_runs};
use crate::checks::trees::open_commit_files;

/// Refuses a tree with `bad`, or with both `left` and `right`. A change that adds `slow…` waits until it is released.
pub struct Judge {
    pub reader: Catalog,
    seen: Mutex<Vec<String>>,
    pub waiting: watch::Sender<usize>,
    pub is_released: watch::Sender<bool>,
}

impl std::fmt::Debug for Judge {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Judge")
    }
}

impl Judge {
    pub fn of(mut lake: Lake) -> (Lake, Arc<Self>) {
        let (seen, waiting, is_released) = Default::default();
        let judge = Arc::new(Self { reader: lake.world.catalog(), seen, waiting, is_released });
        lake.catalog = lake.catalog_checked_by(judge.clone());
        (lake, judge)
    }

    /// Takes the events so far.
    pub fn seen(&self) -> Vec<String> {
        std::mem::take(&mut *self.seen.lock())
    }

    pub async fn until_waiting(&self, count: usize) {
        self.waiting.subscribe().wait_for(|waiting| *waiting >= count).await.unwrap();
    }

    pub fn release(&self) {
        self.is_released.send_replace(true);
    }

    pub async fn paths(&self, commit: Option<braid_types::CommitId>) -> Result<Vec<String>> {
        let files =
            open_commit_files(&self.reader, &get_repository(&self.reader, &repo()).await?, commit).await?;
        let (mut listing, mut paths) = (files.list(""), Vec::new());
        while let Some([_, Some(object)]) = listing.next().await? {
            paths.push(object.path.to_string());
        }
        Ok(paths)
    }
}

pub fn is_wrong(paths: &[String]) -> bool {
    let has = |name: &str| paths.iter().any(|path| path == name);
    has("bad") || (has("left") && has("right"))
}

#[boxed]
impl Checker for Judge {
    async fn check(&self, change: &ProposedChange) -> Result<CheckVerdict> {
        let phase = match change.phase {
            CheckPhase::Prepare(_) => "prepare",
            CheckPhase::Before => "pre",
            CheckPhase::After(_) => "post",
        };
        let event = format!("{phase}-{}", change.kind.name());
        self.seen.lock().push(event.clone());
        let (before, after) = (self.paths(change.before).await?, self.paths(change.after).await?);
        if after.iter().any(|path| path.starts_with("slow") && !before.contains(path)) {
            self.waiting.send_modify(|waiting| *waiting += 1);
            self.is_released.subscribe().wait_for(|is_released| *is_released).await.unwrap();
        }
        let log = after.join(" ");
        let failure = is_wrong(&after).then(|| log.clone());
        let run = CheckRun {
            id: new_run_id(self.reader.now(), self.reader.random()),
            event,
            branch: change.name.clone(),
            commit: change.after.map(|id| id.to_hex()).unwrap_or_default(),
            results: vec![CheckResult { name: "judge".into(), failure, log, ..CheckResult::default() }],
            ..CheckRun::default()
        };
        let is_due = change.settings.hooks == HookMode::On && phase == "pre";
        Ok(CheckVerdict { run: Some(run), due_hooks: is_due.then(HookUser::default) })
    }

    fn wake(&self, _: &braid_types::RepositoryName) {}
}

#[ext(LakeWithJudge)]
pub impl Lake {
    /// A repository whose branches `main*` a judge guards.
    async fn guarded() -> (Lake, Arc<Judge>) {
        let (lake, judge) = Judge::of(Self::new().await);
        lake.guard().await;
        (lake, judge)
    }

    async fn guard(&self) {
        let required = RequiredChecks {
            document: "judge".into(),
            branches: vec!["main*".into()],
            ..RequiredChecks::default()
        };
        store_check_settings(&self.catalog, &repo(), (None, Some(&required)), None, &self.by())
            .await
            .unwrap();
    }

    /// Makes a branch with one more object.
    async fn side(&self, name: &str, at: &str) {
        self.branch(name, "main").await;
        self.put(name, at, "1").await;
        self.commit(name).await;
    }

    async fn runs(&self, filter: RunFilter) -> Vec<CheckRun> {
        scan_check_runs(&self.catalog, &repo(), &filter, &PageRequest::default()).await.unwrap().items
    }

    /// Asserts that each commit of `main` but the first few has a passed verdict for its very tree.
    async fn assert_all_checked(&self, unchecked: usize) {
        for commit in self.first_parents().await.into_iter().rev().skip(unchecked) {
            let paths: Vec<_> = self.content(&commit.to_hex()).await.into_keys().collect();
            assert!(!is_wrong(&paths), "{paths:?} has landed");
            let mut runs = self.runs(RunFilter::Commit(commit)).await;
            runs.retain(|run| run.has_landed);
            assert_eq!(runs.len(), 1, "the verdicts on {paths:?}");
            let result = load_check_run(&self.catalog, &repo(), &runs[0].id).await.unwrap().results.remove(0);
            assert_eq!(result.failure, None);
            // Logs expire.
            assert!(
                result.log.is_empty() || result.log == paths.join(" "),
                "{} is not {paths:?}",
                result.log
            );
        }
    }
}
