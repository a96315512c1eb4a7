//! What all versions that Delta logs have ever had, in any commit, say about some files.

use std::collections::{BTreeMap, BTreeSet, HashSet};
use std::sync::atomic::Ordering;

use braid_boxed::boxed;
use braid_catalog::extend::DirectoryFormat;
use braid_feature_tables::{READ_AT_ONCE, get_table_files};
use braid_packs::DataVersion;
use braid_tables::delta::{Checkpoints, LOG, Mention, for_each_mention, may_have_actions, table_name};
use braid_tables::is_in_files;
use braid_types::{Code, Result, inline};
use bytes::Bytes;
use futures::future::join_all;

use super::branches::Branches;
use crate::remnants::Remnant;
use crate::sharing::visit_versions;
use crate::wanted::WantedData;

/// The most bytes of logs that one search reads.
const SEARCHED_BYTES: u64 = 4 << 30;
/// Larger files are read one at a time.
const SMALL_BYTES: u64 = 1 << 20;

#[derive(Default)]
pub(super) struct LogFindings {
    /// The paths that a published version has had.
    pub(super) published: HashSet<String>,
    /// The files of logs that have values of their rows.
    with_values: Vec<DataVersion>,
    /// The directories of the tables that give them partition values.
    partitioned: BTreeSet<String>,
    /// By directory, why a file of its log was not read.
    unread: BTreeMap<String, String>,
}

/// Returns the top of the repository, and each directory around a path.
fn directories_around(path: &str) -> impl Iterator<Item = &str> {
    [""].into_iter().chain(path.match_indices('/').map(|(slash, _)| &path[..=slash]))
}

impl LogFindings {
    async fn add(
        &mut self,
        checkpoints: &dyn Checkpoints,
        log: &DataVersion,
        directory: &str,
        file: Bytes,
        paths: &BTreeSet<&str>,
    ) -> Result<()> {
        // Any other file, such as one that a writer has left unfinished, proves nothing. But it may have values.
        let (is_published, mut has_any_values) = (may_have_actions(&log.path), false);
        let read = for_each_mention(
            checkpoints,
            directory,
            &log.path,
            &log.address,
            file,
            &mut |Mention { path, has_values, has_partition }| {
                if paths.contains(path) {
                    self.published.extend(is_published.then(|| path.to_owned()));
                    self.partitioned.extend(has_partition.then(|| directory.to_owned()));
                    has_any_values |= has_values;
                }
            },
        )
        .await;
        self.with_values.extend(has_any_values.then(|| log.clone()));
        read.or_else(|error| if is_published || !is_in_files(&error) { Err(error) } else { Ok(()) })
    }
}

#[boxed]
impl Branches<'_> {
    /// Searches the logs of the tables in some directories for these paths.
    pub(super) async fn search_logs(
        &self,
        directories: BTreeSet<&str>,
        paths: &BTreeSet<&str>,
    ) -> Result<LogFindings> {
        let directories = directories.into_iter().map(|directory| [directory, LOG].concat()).collect();
        let (wanted, mut files) = (WantedData { directories, ..WantedData::default() }, BTreeSet::new());
        let mut visit = |file: DataVersion| {
            if !file.address.is_empty() && !self.is_erased(&file) {
                files.insert((file.size, file));
            }
            Ok(())
        };
        visit_versions(&self.service.catalog, self.repository, &wanted, self.progress, &mut visit).await?;
        let files: Vec<_> = files.into_iter().map(|(_, file)| file).collect();
        let (small, large) = files.split_at(files.partition_point(|file| file.size <= SMALL_BYTES));
        let (mut findings, mut bytes) = (LogFindings::default(), 0u64);
        let groups: Vec<_> = small.chunks(READ_AT_ONCE).chain(large.chunks(1)).collect();
        for group in groups {
            bytes = group.iter().fold(bytes, |sum, file| sum.saturating_add(file.size));
            let reads: Vec<_> =
                group.iter().map(|file| self.read_log(file, bytes <= SEARCHED_BYTES)).collect();
            for (log, file) in group.iter().zip(join_all(reads).await) {
                let mut starts = log.path.rmatch_indices(LOG).map(|(start, _)| start);
                let start = starts.find(|start| wanted.directories.contains(&log.path[..start + LOG.len()]));
                let directory = &log.path[..start.expect("it is in a wanted log")];
                let checkpoints = &get_table_files(self.service).checkpoints;
                match async { findings.add(checkpoints, log, directory, file?, paths).await }.await {
                    Err(error) if error.is_retryable() => return Err(error),
                    Err(error) if error.code() != Code::DataNotFound => {
                        findings
                            .unread
                            .entry(directory.to_owned())
                            .or_insert_with(|| format!("'{}': {error}", log.path));
                    }
                    _ => {}
                }
            }
        }
        Ok(findings)
    }

    async fn read_log(&self, file: &DataVersion, may_read: bool) -> Result<Bytes> {
        self.progress.fetch_add(1, Ordering::Relaxed);
        if !may_read {
            let message = format!("all versions of the log have more than {} GiB", SEARCHED_BYTES >> 30);
            return Err(braid_types::Error::new(Code::LimitExceeded, &file.path, message));
        }
        match inline::data(&file.address) {
            Some(data) => Ok(data.into()),
            None => get_table_files(self.service).fetch(self.namespace(), &file.address).await,
        }
    }

    /// Returns what the tables in directories keep of the planned files.
    pub(super) async fn remnants_in_logs(&self, planned: &[DataVersion]) -> Result<Vec<Remnant>> {
        let paths: BTreeSet<_> = planned.iter().map(|version| version.path.as_str()).collect();
        let findings =
            self.search_logs(paths.iter().copied().flat_map(directories_around).collect(), &paths).await?;
        let ids: HashSet<_> = planned.iter().map(|version| self.data_of(version).id()).collect();
        let staying = findings.with_values.iter().filter(|log| !ids.contains(&self.data_of(log).id()));
        let mut remnants = Vec::new();
        for DataVersion { path, address, .. } in staying.collect::<BTreeSet<_>>() {
            let what = format!(
                "This file of a Delta log has values of the erased rows, as statistics or in a predicate. Write a checkpoint, let the \
                 engine clean up the log on each branch, and commit. Then run: {}",
                self.command_for(path)
            );
            remnants.push(Remnant::content("table_log", path, &what).in_file(address));
        }
        remnants
            .extend(findings.partitioned.iter().map(|directory| Remnant::partitions(table_name(directory))));
        for (directory, why) in &findings.unread {
            let what =
                format!("A file of its log may have values of the erased rows, but cannot be read: {why}");
            remnants.push(Remnant::unknown("table_metadata", table_name(directory), &what));
        }
        let Some(branch) = self.open(&self.repository.default_branch).await? else { return Ok(remnants) };
        for (directory, format) in branch.lookup.tables_around(&Vec::from_iter(paths)).await? {
            if let DirectoryFormat::Other(format) = format {
                let what = format!(
                    "Braid does not read the metadata of this {format} table, which may have values of the erased rows."
                );
                remnants.push(Remnant::unknown("table_metadata", table_name(&directory), &what));
            }
        }
        Ok(remnants)
    }
}
