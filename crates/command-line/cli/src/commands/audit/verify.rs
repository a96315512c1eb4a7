//! `audit verify`: whether the audit log was tampered with.

use braid_client::{AuditSummary, VerifyAudit};
use clap::Args;
use futures::TryStreamExt;

use crate::arguments::digits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::view::{AuditFindingView, AuditVerdict};

/// Arguments of `audit verify`.
#[derive(Debug, Args)]
#[command(
    after_help = "The server reads all files of the log, and compares them and their index with the signed chain.
Keep the public key and the checkpoint that it prints outside of Braid, and give them to the next run.
Only they show that the whole log was replaced, or set back to an earlier state.

The exit code is 0 if the log is intact, 4 if there are faults, 3 if a part could not be verified, and 1 if the check could not be completed.

Examples:
  braid audit verify
  braid audit verify -o json"
)]
pub(super) struct Verify {
    /// The key that must have signed the log, as an earlier run printed it
    #[arg(long, value_name = "KEY", value_parser = digits)]
    public_key: Option<String>,
    /// An earlier end of the log, from which it must go on, as that run printed it
    #[arg(long, value_parser = checkpoint)]
    checkpoint: Option<String>,
}

fn checkpoint(text: &str) -> Result<String, &'static str> {
    let is_valid = |(number, hash): (&str, &str)| number.parse::<u64>().is_ok() && digits(hash).is_ok();
    let valid = text.split_once(':').is_some_and(is_valid).then(|| text.to_owned());
    valid.ok_or("it must be a number, a colon and 64 hexadecimal digits")
}

impl Verify {
    pub(super) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let request = VerifyAudit { public_key: self.public_key, checkpoint: self.checkpoint };
        let mut reports = session.client.verify_audit(request);
        let spinner = Spinner::start(session.console);
        let mut verdict = AuditVerdict::default();
        while let Some(report) = reports.try_next().await? {
            if let Some(finding) = report.finding {
                verdict.count(&finding);
                session.console.show(&AuditFindingView::from(finding)).await?;
                session.console.flush().await?;
            }
            if let Some(summary @ AuditSummary { checked_files, files, .. }) = report.summary {
                spinner.set_message(&format!("{checked_files} of {files} files"));
                verdict.follow(summary);
            }
        }
        session.console.bar.finish_and_clear();
        session.console.report(&verdict).await?;
        Ok(verdict.exit())
    }
}
