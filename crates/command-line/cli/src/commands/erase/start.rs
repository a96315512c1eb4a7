//! Showing a plan, and starting or approving its erasure.

use braid_client::{ApproveErasure, Entries, Erasure, ErasureReport, PlanErasure, StartErasure};
use braid_types::{Code, Error, Reason, RepositoryName};
use clap::Args;

use super::follow::Follow;
use super::selection::Selection;
use super::{NamedErasure, reports};
use crate::arguments::not_blank;
use crate::confirm::confirm;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{ErasureDetails, ErasurePlan};

#[derive(Debug, Args)]
pub(super) struct Start {
    #[command(flatten)]
    selection: Selection,
    /// Why the data is erased; it is kept for good, so leave out personal data
    #[arg(long, value_name = "TEXT", required_unless_present = "dry_run", value_parser = reason, allow_hyphen_values = true)]
    reason: Option<String>,
    /// Print the whole plan, and erase nothing
    #[arg(long, conflicts_with_all = ["receipt", "no_wait"])]
    dry_run: bool,
    /// Refuse unless the plan has this digest, which --dry-run has printed
    #[arg(long, value_name = "DIGEST", value_parser = not_blank, allow_hyphen_values = true)]
    plan: Option<String>,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    follow: Follow,
}

#[derive(Debug, Args)]
#[command(
    after_help = "Shows the plan, asks, and waits for the erasure. The exit codes are those of `braid erase`.
To reject an erasure, cancel its job, erase:REPO:ID.

Example:
  braid erase approve lake 7be0c1f25a9d4e8386b1d04c92f7a3e5"
)]
pub(super) struct Approve {
    #[command(flatten)]
    erasure: NamedErasure,
    /// Do not ask for confirmation
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    follow: Follow,
}

/// Parses a reason. With an unset variable, `--reason $WHY --dry-run` must not erase for the reason "--dry-run".
fn reason(text: &str) -> Result<String, &'static str> {
    if text.starts_with("--") && !text.contains(' ') {
        return Err("that is an option, so the reason is missing");
    }
    not_blank(text)
}

impl Start {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let (repository, selection) = self.selection.resolve()?;
        self.follow.check().await?;
        let planning = session.client.plan_erasure(PlanErasure::new(repository.clone(), selection.clone()));
        let plan = reports::plan(planning, session.console).await?;
        if let Some(expected) = self.plan.filter(|expected| *expected != plan.digest) {
            let message = format!(
                "the plan's digest is not '{expected}', so nothing was erased: review it again with --dry-run"
            );
            return Err(Error::new(Code::PreconditionFailed, expected, message)
                .with_reason(Reason::PlanChanged)
                .into());
        }
        let Some(reason) = self.reason.filter(|_| !self.dry_run) else {
            session.console.show(&ErasureDetails::whole(None, &plan)).await?;
            return Ok(Exit::Done);
        };
        review(None, &plan, self.yes, session).await?;
        let mut request = StartErasure::new(repository.clone(), selection, plan.digest.clone(), reason);
        request.expects_approval = plan.needs_approval;
        let erasure = begin(session.client.start_erasure(request), &repository, session).await?;
        self.follow.run(erasure, plan, session).await
    }
}

impl Approve {
    pub(super) async fn run(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        self.follow.check().await?;
        let requested = self.erasure.get(&session.client).await?;
        let plan = reports::stored_plan(&requested, session).await?;
        if let Some(hold) = &plan.legal_hold {
            let refusal = Error::new(Code::PreconditionFailed, requested.id.to_hex(), hold);
            return Err(refusal.with_reason(Reason::LegalHold).into());
        }
        review(Some(&requested), &plan, self.yes, session).await?;
        let request = ApproveErasure::new(requested.repository.clone(), requested.id);
        let erasure = begin(session.client.approve_erasure(request), &requested.repository, session).await?;
        self.follow.run(erasure, plan, session).await
    }
}

/// Shows the plan and asks. Whoever is asked sees the plan, also if the output is quiet, JSON or redirected.
async fn review(
    requested: Option<&Erasure>,
    plan: &ErasurePlan,
    yes: bool,
    session: &mut Session<'_>,
) -> Result<(), Failure> {
    let console = &mut *session.console;
    let is_printed = console.shows_notes();
    if is_printed {
        reports::print(&ErasureDetails::for_review(requested, plan, console.by_line), console).await?;
    }
    let is_seen = is_printed && console.by_line;
    if !yes && session.may_ask && !is_seen {
        console.say(&ErasureDetails::for_review(requested, plan, true));
    }
    let verb = if plan.needs_approval && requested.is_none() { "ask for approval to erase" } else { "erase" };
    confirm(session, yes, format!("{verb} {} for good", plan.totals())).await
}

/// Returns the erasure that ends the stream of a start or an approval.
async fn begin(
    stream: Entries<ErasureReport>,
    repository: &RepositoryName,
    session: &mut Session<'_>,
) -> Result<Erasure, Failure> {
    let advice = format!("the erasure may have started: see `braid erase list {repository}`");
    session.on_interrupt.set_with_advice(async {}, || advice);
    let mut erasure = None;
    reports::read(stream, session.console, |report| erasure = report.erasure).await?;
    erasure.ok_or_else(|| Failure::cut_off("request"))
}
