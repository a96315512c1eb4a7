//! `audit`: who changed what, and who was refused.

use braid_client::{AuditSummary, ReadAudit, VerifyAudit};
use clap::{Args, Subcommand};
use futures::TryStreamExt;

use crate::arguments::digits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::moment::Moment;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::view::{AuditFindingView, AuditLine, AuditVerdict};

/// Arguments of `audit`.
#[derive(Debug, Args)]
#[command(
    after_help = "The newest record comes first. Reads of data are recorded if the servers have --audit-reads.
The admin of a repository reads its records with --repo.

Examples:
  braid audit --user ada --since 2h
  braid audit --repo lake --path images/ --action DeleteObject
  braid audit --refused --limit 20
  braid audit --no-reads --text 'Case 114'
  braid audit verify"
)]
pub struct Audit {
    #[command(subcommand)]
    command: Option<AuditCommand>,
    /// Only requests of this user
    #[arg(long, value_name = "NAME")]
    user: Option<String>,
    /// Only this action, such as WriteObject or auth:AttachPolicy, and those that are part of it; or only this operation, such as login.log_in
    #[arg(long)]
    action: Option<String>,
    /// Only this repository
    #[arg(long, value_name = "NAME")]
    repo: Option<String>,
    /// Only this branch, tag or commit
    #[arg(long = "ref", value_name = "NAME")]
    reference: Option<String>,
    /// Only paths that begin with this, and directories around them
    #[arg(long, value_name = "PREFIX", allow_hyphen_values = true)]
    path: Option<String>,
    /// Only this result, such as ok or permission_denied
    #[arg(long, allow_hyphen_values = true)]
    result: Option<String>,
    /// Only records with this text in their place, resource, detail, address or ids
    #[arg(long, allow_hyphen_values = true)]
    text: Option<String>,
    /// Only from this date or time on, or from so long ago, such as 2h
    #[arg(long, value_name = "TIME")]
    since: Option<Moment>,
    /// Only before this date or time, or until so long ago
    #[arg(long, value_name = "TIME")]
    until: Option<Moment>,
    /// Only requests that lacked credentials or permissions, or that protection, a read-only repository or a check refused
    #[arg(long)]
    refused: bool,
    /// Leave out the requests that only read, unless they were refused
    #[arg(long)]
    no_reads: bool,
    /// Show at most this many records
    #[arg(long, short = 'n', value_name = "N", value_parser = clap::value_parser!(u32).range(1..))]
    limit: Option<u32>,
}

#[derive(Debug, Subcommand)]
enum AuditCommand {
    /// Check that the files of the audit log were not tampered with
    Verify(Verify),
}

impl Audit {
    fn has_filter(&self) -> bool {
        let texts =
            [&self.user, &self.action, &self.repo, &self.reference, &self.path, &self.result, &self.text];
        texts.iter().any(|text| text.is_some())
            || self.since.is_some()
            || self.until.is_some()
            || self.refused
            || self.no_reads
            || self.limit.is_some()
    }

    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        if self.command.is_some() && self.has_filter() {
            return Err(Failure::Usage(
                "`audit verify` checks the whole log, and takes no filter".to_owned(),
            ));
        }
        if let Some(AuditCommand::Verify(verify)) = self.command {
            return verify.run(session).await;
        }
        let (mut request, now) = (ReadAudit::default(), session.clock.now());
        [request.user, request.action, request.repository, request.path] =
            [self.user, self.action, self.repo, self.path].map(Option::unwrap_or_default);
        [request.reference, request.result, request.text] =
            [self.reference, self.result, self.text].map(Option::unwrap_or_default);
        [request.since, request.until] =
            [self.since, self.until].map(|moment| moment.map(|moment| moment.before(now)));
        (request.only_refused, request.without_reads, request.limit) =
            (self.refused, self.no_reads, self.limit);
        let mut records = session.client.read_audit(request);
        while let Some(record) = records.try_next().await? {
            session.console.show_row(&AuditLine::from(record)).await?;
        }
        Ok(Exit::Done)
    }
}

// `audit verify`: whether the audit log was tampered with.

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
struct Verify {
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
    async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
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
