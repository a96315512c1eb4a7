//! The output of hooks and scripted checks, which may quote what they have read.
//!
//! A script can read any commit, and print it in any form. So every run since the data was uploaded counts, if a script of it has
//! output and could reach a repository with the data.

use braid_boxed::boxed;
use braid_catalog::extend::{
    CheckKey, CheckResult, CheckRun, Context, Row, RunLogs, check, finish, load_row, repeat_if_unknown, retry,
};
use braid_catalog::{RepositoryRecord, list_all_repositories};
use braid_kv::{KeyRange, ScanOptions};
use braid_types::{Result, Time};

/// Number of runs that are read at once. The logs of each can be large.
const PAGE_RUNS: usize = 16;
/// A run may read an upload that begins after it, and the clocks of their nodes may differ.
const MARGIN: std::time::Duration = std::time::Duration::from_secs(3600);
/// What stands in the place of a failure's reason.
const ERASED: &str = "(erased)";

/// The runs of one repository that may have quoted some data.
#[derive(Debug)]
pub(crate) struct CheckLogs {
    /// The repository.
    pub repository: RepositoryRecord,
    /// The ids of those that still have their output, the newest first.
    pub runs: Vec<String>,
    /// The number of those whose output an erasure has deleted.
    pub erased: usize,
}

/// Returns the runs that could read what was uploaded to the `affected` repositories from a time on.
#[boxed]
pub(crate) async fn check_logs_since(
    context: &Context,
    affected: &[&RepositoryRecord],
    since: Time,
) -> Result<Vec<CheckLogs>> {
    let mut repositories = list_all_repositories(context).await?;
    let keys: Vec<_> = repositories.iter().map(|repository| check::checked_key(&repository.id)).collect();
    let mut have_checks = context.snapshot().await?.get_many(&keys).await?.into_iter();
    repositories.retain(|_| have_checks.next().flatten().is_some());
    let mut found = Vec::new();
    for repository in repositories {
        let is_affected = affected.iter().any(|other| other.id == repository.id);
        let reaches = |reference: &String| {
            affected.iter().any(|other| reference.split('/').next() == Some(other.name.as_str()))
        };
        let could_read = |result: &CheckResult| {
            !result.cannot_quote_data && (is_affected || result.other_refs.iter().any(reaches))
        };
        let logs = check_logs_of(context, repository, since, &could_read).await?;
        found.extend((!logs.runs.is_empty() || logs.erased > 0).then_some(logs));
    }
    Ok(found)
}

#[boxed]
async fn check_logs_of(
    context: &Context,
    repository: RepositoryRecord,
    since: Time,
    could_read: &(dyn Fn(&CheckResult) -> bool + Sync),
) -> Result<CheckLogs> {
    let (id, mut runs, mut erased) = (repository.id, Vec::new(), 0);
    let oldest = check::run_id_at(since.minus(MARGIN).max(Time::default()), [0xff; 6]);
    let mut rest = KeyRange::new(CheckKey::Run.key(&id, &[]), CheckKey::Run.key(&id, &[oldest.as_bytes()]));
    loop {
        let snapshot = context.snapshot().await?;
        let page = snapshot.scan(&rest, ScanOptions::first(PAGE_RUNS)).await?;
        let mut readers = page.iter().map(|(_, row)| CheckRun::from_row(row)).collect::<Result<Vec<_>>>()?;
        readers.retain(|run| run.ended / 1000 >= since.seconds && run.results.iter().any(could_read));
        let keys: Vec<_> = readers.iter().map(|run| CheckKey::Logs.key(&id, &[run.id.as_bytes()])).collect();
        for (run, row) in readers.into_iter().zip(snapshot.get_many(&keys).await?) {
            let RunLogs { logs } = row.map(|row| RunLogs::from_row(&row)).transpose()?.unwrap_or_default();
            let has_output = |(index, result): (usize, &CheckResult)| {
                could_read(result)
                    && (result.failure.is_some() || logs.get(index).is_some_and(|log| !log.is_empty()))
            };
            match run.erased_at {
                Some(_) => erased += 1,
                None => {
                    runs.extend(run.results.iter().enumerate().any(has_output).then(|| run.id.clone()));
                }
            }
        }
        let Some((last, _)) = page.get(PAGE_RUNS - 1) else { break };
        rest = rest.after(last);
    }
    Ok(CheckLogs { repository, runs, erased })
}

/// Deletes the logs of these runs' scripts, and the reasons of their failures. It is idempotent.
#[boxed]
pub(crate) async fn erase_check_logs(context: &Context, logs: &CheckLogs) -> Result<()> {
    for id in &logs.runs {
        let [run_key, logs_key] =
            [CheckKey::Run, CheckKey::Logs].map(|kind| kind.key(&logs.repository.id, &[id.as_bytes()]));
        retry(context, || async {
            let mut txn = context.begin().await?;
            if let Some(mut run) = load_row::<CheckRun>(&txn, &run_key).await? {
                let mut stored = load_row::<RunLogs>(&txn, &logs_key).await?;
                for (index, result) in
                    run.results.iter_mut().enumerate().filter(|(_, result)| !result.cannot_quote_data)
                {
                    result.failure = result.failure.take().map(|_| ERASED.to_owned());
                    stored.iter_mut().filter_map(|stored| stored.logs.get_mut(index)).for_each(String::clear);
                }
                txn.put(run_key.clone(), CheckRun { erased_at: Some(context.now().seconds), ..run }.to_row());
                stored.iter().for_each(|stored| txn.put(logs_key.clone(), stored.to_row()));
            }
            repeat_if_unknown(finish(txn, CheckRun::WHAT).await)
        })
        .await?;
    }
    Ok(())
}
