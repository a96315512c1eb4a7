//! `braid backup list URI`.

use braid_backup::StoredBackup;
use braid_boxed::boxed;
use braid_cli::{BackupLine, Exit, OutputFormat, Terminals};
use braid_objects::StorageUri;
use clap::Args;
use clap::builder::Resettable;

use super::show;
use super::source::{connect, stored_backups};
use crate::options::S3Options;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  braid backup list\n  braid backup list s3://bucket/braid/_backups")]
// The S3 options otherwise demand a URI, also if they come from the variables of a server in the same environment.
#[command(mut_args(|option| option.requires(Resettable::Reset)))]
pub(super) struct List {
    /// Folder of backups, which is listed without a server, using the S3 options
    #[arg(value_name = "URI", value_parser = crate::azure_options::storage_uri)]
    pub(super) storage: Option<StorageUri>,

    #[command(flatten)]
    pub(super) s3: S3Options,
}

#[boxed]
pub(super) async fn run(folder: StorageUri, s3: S3Options, output: OutputFormat) -> anyhow::Result<Exit> {
    let stores = connect(&s3, &folder).await?;
    let backups = stored_backups(&*stores, &folder).await?;
    if backups.is_empty() {
        eprintln!(
            "There is no backup in {folder}. By default, backups are in _backups/ under the servers' --storage."
        );
    }
    let lines: Vec<_> = backups.into_iter().map(line_of).collect();
    if output == OutputFormat::Text && Terminals::of_process().stdout && !lines.is_empty() {
        show(&BackupLine::format_table(&lines), output);
    } else {
        for line in &lines {
            show(line, output);
        }
    }
    Ok(Exit::Done)
}

fn line_of(stored: StoredBackup) -> BackupLine {
    let mut backup = braid_wire::Backup::default();
    (backup.started_at, backup.scheduled) =
        (stored.started, stored.origin().is_some_and(|origin| origin.scheduled));
    (backup.name, backup.location) = (stored.name, stored.location);
    match stored.manifest {
        Ok(manifest) => {
            (backup.state, backup.records, backup.bytes) =
                ("finished".to_owned(), manifest.rows, manifest.bytes);
        }
        Err(error) => (backup.state, backup.failure) = ("failed".to_owned(), error.to_string()),
    }
    backup.into()
}
