//! Checking the loaded rows of a backup against the bucket, and printing the faults.

use std::fmt;

use anyhow::{Context, ensure};
use braid_boxed::boxed;
use braid_catalog::{get_repository, list_all_repositories};
use braid_cli::{OutputFormat, Plain};
use braid_metadata::{
    BackupFault, CheckScope, CheckTotals, Metadata, adopt_all_erasures, check_restored,
    check_restored_audit_log,
};
use braid_objects::{StorageMap, StorageMapping};
use braid_types::{RepositoryName, Time};
use clap::ValueEnum;
use serde::Serialize;

use super::show;
use super::source::Source;

/// How much is checked. Each level includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, ValueEnum)]
pub(super) enum CheckLevel {
    /// Only the checksums of the backup's own files
    None,
    /// Also the trees of branches and tags, the packs, and the files of the change feed
    Metadata,
    /// Also the data of branches, tags and staged changes, with one request for each object
    Heads,
    /// Also the trees and data of earlier commits, and the files of the audit log
    History,
}

/// The result of a check.
#[derive(Default, Serialize)]
pub(super) struct Summary {
    backup: String,
    repositories: usize,
    commits: u64,
    objects: u64,
    pub(super) faults: u64,
    #[serde(skip)]
    has_data_loss: bool,
}

#[derive(Serialize)]
struct FaultLine<'a> {
    /// Empty for a fault of the audit log.
    repository: &'a str,
    subject: String,
    fault: String,
}

/// Checks one repository or all, and prints each fault and the summary.
#[boxed]
pub(super) async fn check(
    metadata: &Metadata,
    source: &Source,
    only: Option<RepositoryName>,
    level: CheckLevel,
    output: OutputFormat,
) -> anyhow::Result<Summary> {
    let backup = source.name();
    let has_audit_log = only.is_none() && level == CheckLevel::History;
    let mut repositories = match only {
        Some(name) => {
            vec![
                get_repository(metadata.catalog(), &name)
                    .await
                    .with_context(|| format!("backup {backup}"))?,
            ]
        }
        None => list_all_repositories(metadata.catalog()).await?,
    };
    let namespaces: Vec<_> = repositories.iter().map(|found| &*found.storage_namespace).collect();
    warn_of_unused_mappings(&source.mappings, &namespaces)?;
    if level == CheckLevel::None {
        repositories.clear();
    }
    let scope = CheckScope { data: level >= CheckLevel::Heads, history: level == CheckLevel::History };
    if scope.data {
        // Erasures may be newer than the backup. The check of a repository reports records that cannot be read.
        adopt_all_erasures(&metadata.service()).await?;
    }
    let mut summary =
        Summary { backup: backup.to_owned(), repositories: repositories.len(), ..Summary::default() };
    for repository in repositories {
        let mut report = |fault: BackupFault| {
            summary.faults += 1;
            summary.has_data_loss |= fault.is_data_loss;
            show(
                &FaultLine {
                    repository: repository.name.as_str(),
                    subject: fault.subject,
                    fault: fault.what,
                },
                output,
            );
        };
        let checked = check_restored(&metadata.service(), &repository, scope, &mut report).await;
        // One unreachable bucket must not hide the state of the other repositories.
        let totals = checked.unwrap_or_else(|error| {
            let (subject, what) =
                (repository.storage_namespace.to_string(), format!("it cannot be checked: {error}"));
            report(BackupFault { subject, what, is_data_loss: true });
            CheckTotals::default()
        });
        summary.commits += totals.commits;
        summary.objects += totals.objects;
    }
    if has_audit_log {
        for fault in check_restored_audit_log(&metadata.service()).await {
            summary.faults += 1;
            show(&FaultLine { repository: "", subject: fault.subject, fault: fault.what }, output);
        }
    }
    show(&summary, output);
    Ok(summary)
}

/// A mistyped mapping would leave the replica unused. It is no error, because a bucket may hold only imported objects.
fn warn_of_unused_mappings(mappings: &[StorageMapping], namespaces: &[&str]) -> anyhow::Result<()> {
    for mapping in mappings {
        let map = StorageMap::default().with(mapping, Time::default())?;
        if namespaces.iter().all(|namespace| map.resolve(namespace) == *namespace) {
            eprintln!(
                "warning: --map-storage {mapping} matches no repository's storage namespace, so it applies only to other data, such as imports"
            );
        }
    }
    Ok(())
}

impl Summary {
    /// Stops a restore that would bring back objects or history that cannot be read.
    pub(super) fn refuse_data_loss(&self) -> anyhow::Result<()> {
        ensure!(
            !self.has_data_loss,
            "backup {} refers to files that are missing or damaged: put them back, choose another backup, use a replica \
             with --map-storage, or restore what is left with --allow-damage",
            self.backup
        );
        Ok(())
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { backup, repositories, commits, objects, faults, .. } = self;
        write!(
            f,
            "Checked backup {}. Repositories: {repositories}, commits: {commits}, objects: {objects}, faults: {faults}.",
            Plain(backup)
        )
    }
}

impl fmt::Display for FaultLine<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if !self.repository.is_empty() {
            write!(f, "{}: ", self.repository)?;
        }
        write!(f, "{}: {}", Plain(&self.subject), Plain(&self.fault))
    }
}
