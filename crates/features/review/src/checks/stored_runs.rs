//! Reading the runs of checks.

use braid_boxed::boxed;
use braid_catalog::extend::{
    CheckKey, CheckRun, Context, RUN_ID_BYTES, Row, RunLogs, load_repository, load_row,
};
use braid_catalog::{Page, PageRequest};
use braid_kv::ScanOptions;
use braid_types::{BranchName, Code, CommitId, Error, RepositoryName, Result};

/// The runs to list.
#[derive(Debug, Clone)]
pub enum RunFilter {
    /// All of a repository.
    All,
    /// Those of one branch.
    Branch(BranchName),
    /// Those that checked one commit.
    Commit(CommitId),
}

/// Lists runs without their logs, the newest first. The token of a page is the id of the run before it.
#[boxed]
pub(crate) async fn scan_check_runs(
    context: &Context,
    name: &RepositoryName,
    filter: &RunFilter,
    page: &PageRequest,
) -> Result<Page<CheckRun>> {
    let snapshot = context.snapshot().await?;
    let id = load_repository(&snapshot, name).await?.id;
    let all = match filter {
        RunFilter::All => CheckKey::Run.range(&id, &[]),
        RunFilter::Branch(branch) => CheckKey::BranchRun.range(&id, &[branch.as_str().as_bytes(), &[0]]),
        RunFilter::Commit(commit) => CheckKey::CommitRun.range(&id, &[commit.as_bytes()]),
    };
    let range = all.after(&[&all.start, page.token.as_bytes()].concat());
    let found = snapshot.scan(&range, ScanOptions::first(page.limit() + 1).keys_only()).await?;
    let ids = found.iter().take(page.limit()).map(|(key, _)| &key[key.len() - RUN_ID_BYTES..]);
    let keys: Vec<_> = ids.map(|run| CheckKey::Run.key(&id, &[run])).collect();
    let rows = snapshot.get_many(&keys).await?;
    let items = rows.iter().flatten().map(|row| CheckRun::from_row(row)).collect::<Result<Vec<_>>>()?;
    let next_token =
        items.last().filter(|_| found.len() > keys.len()).map(|last| last.id.clone()).unwrap_or_default();
    Ok(Page { items, next_token })
}

/// Returns a run with its logs, which are empty once they have expired.
#[boxed]
pub async fn load_check_run(context: &Context, name: &RepositoryName, run: &str) -> Result<CheckRun> {
    let snapshot = context.snapshot().await?;
    let id = load_repository(&snapshot, name).await?.id;
    let missing =
        || Error::new(Code::SettingNotFound, run, format!("repository '{name}' has no run '{run}'"));
    if run.len() != RUN_ID_BYTES {
        return Err(missing());
    }
    let mut found: CheckRun =
        load_row(&snapshot, &CheckKey::Run.key(&id, &[run.as_bytes()])).await?.ok_or_else(missing)?;
    let RunLogs { logs } =
        load_row(&snapshot, &CheckKey::Logs.key(&id, &[run.as_bytes()])).await?.unwrap_or_default();
    found.results.iter_mut().zip(logs).for_each(|(result, log)| result.log = log);
    Ok(found)
}
