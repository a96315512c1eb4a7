//! `braid backup verify`.

use braid_boxed::boxed;
use braid_cli::{Exit, OutputFormat};
use braid_types::RepositoryName;
use clap::Args;

use super::check::{CheckLevel, check};
use super::load::Scratch;
use super::source::SourceOptions;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    braid backup verify s3://bucket/braid/_backups --latest\n  \
    braid backup verify s3://replica/braid/_backups/NAME --map-storage s3://bucket=s3://replica\n\n\
    The backup is loaded into a temporary folder. No master key is needed, and nothing is written to the bucket.\n\
    The exit code is 4 if files are missing or damaged, and 1 if the backup itself cannot be read.")]
pub(super) struct Verify {
    /// Check only this repository
    #[arg(long, value_name = "NAME")]
    repository: Option<RepositoryName>,

    /// How much to check
    #[arg(long, value_name = "LEVEL", default_value = "history")]
    check: CheckLevel,

    #[command(flatten)]
    source: SourceOptions,
}

impl Verify {
    #[boxed]
    pub(super) async fn run(self, output: OutputFormat) -> anyhow::Result<Exit> {
        let mut source = self.source.open().await?;
        let scratch = Scratch::load(&mut source, None).await?;
        let checked = check(&scratch.metadata, &source, self.repository, self.check, output).await;
        scratch.close().await;
        Ok(if checked?.faults == 0 { Exit::Done } else { Exit::Faulty })
    }
}
