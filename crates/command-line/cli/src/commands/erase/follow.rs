//! Waiting for an erasure, and reporting its outcome.

use std::path::PathBuf;
use std::time::Duration;

use braid_client::{Erasure, GetErasure};
use braid_types::{Code, Error};
use clap::Args;

use super::{receipt_file, reports};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Count;
use crate::view::{ErasureOutcome, ErasurePlan};

/// Pause before the first poll. Later pauses grow up to the last pause.
const FIRST_PAUSE: Duration = Duration::from_millis(20);
const LAST_PAUSE: Duration = Duration::from_millis(500);
/// How long the command waits for a server that does not answer.
const LONGEST_OUTAGE: Duration = Duration::from_secs(600);

#[derive(Debug, Default, Args)]
pub(super) struct Follow {
    /// Save the signed receipt in this new file
    #[arg(long, value_name = "FILE", conflicts_with = "no_wait")]
    receipt: Option<PathBuf>,
    /// Return as soon as the erasure has started
    #[arg(long)]
    no_wait: bool,
}

impl Follow {
    /// Refuses a file that could not take the receipt.
    pub(super) async fn check(&self) -> Result<(), Failure> {
        let Some(file) = &self.receipt else { return Ok(()) };
        receipt_file::check_writable(file).await
    }

    pub(super) async fn run(
        self,
        mut erasure: Erasure,
        plan: ErasurePlan,
        session: &mut Session<'_>,
    ) -> Result<Exit, Failure> {
        let advice = format!("the job goes on at the server; {}", how_to_wait(&erasure));
        session.on_interrupt.set_with_advice(async {}, || advice);
        if !self.no_wait {
            wait(&mut erasure, session).await.map_err(|error| with_way_back(&error, &erasure))?;
        }
        let Erasure { repository, id, .. } = &erasure;
        let (exit, next_step) = match erasure.state.as_str() {
            "finished" => return self.report_finished(&erasure, session).await,
            "running" => (Exit::Done, how_to_wait(&erasure)),
            "awaiting_approval" => {
                (Exit::Partial, format!("another user must run: braid erase approve {repository} {id}"))
            }
            _ => return Err(failure(&erasure).into()),
        };
        reports::print(&ErasureOutcome::new(&erasure, &plan, session.console.by_line), session.console)
            .await?;
        session.console.note(next_step);
        if let Some(file) = self.receipt {
            session
                .console
                .warn(&format!("'{}' was not written, because there is no receipt yet", file.display()));
        }
        Ok(exit)
    }

    async fn report_finished(self, erasure: &Erasure, session: &mut Session<'_>) -> Result<Exit, Failure> {
        if let Some(cache) = &session.file_cache
            && let Err(error) = Box::pin(cache.remove_erased(&session.client, &erasure.repository)).await
        {
            session
                .console
                .warn(&format!("the local cache may still have the data: {error}; run `braid cache clear`"));
        }
        let saved = match &self.receipt {
            Some(file) => receipt_file::save(&session.client, erasure, file).await,
            None => Ok(()),
        };
        let listed =
            reports::stored_plan(erasure, session).await.map_err(|error| with_way_back(&error, erasure))?;
        reports::print(&ErasureOutcome::new(erasure, &listed, session.console.by_line), session.console)
            .await?;
        session.console.note(match self.receipt.filter(|_| saved.is_ok()) {
            Some(file) => format!("the receipt is in '{}'", file.display()),
            None => {
                format!("to get the receipt, run: braid erase receipt {} {}", erasure.repository, erasure.id)
            }
        });
        saved?;
        Ok(if erasure.content_remains { Exit::Partial } else { Exit::Done })
    }
}

/// Polls while the erasure runs. Prints the reason for a delay once.
async fn wait(erasure: &mut Erasure, session: &mut Session<'_>) -> Result<(), Error> {
    let spinner = Spinner::start(session.console);
    let mut pause = FIRST_PAUSE;
    let mut answered_at = session.clock.now();
    let mut noted = None;
    while erasure.state == "running" {
        spinner.set_message(&format_args!(
            "erased {} of {}",
            erasure.files_done,
            Count(erasure.files, "file")
        ));
        tokio::time::sleep(pause).await;
        pause = (pause * 2).min(LAST_PAUSE);
        let delay =
            match session.client.get_erasure(GetErasure::new(erasure.repository.clone(), erasure.id)).await {
                Ok(current) => {
                    *erasure = current;
                    answered_at = session.clock.now();
                    erasure.error.as_ref().map(|error| format!("{error}; the server will retry"))
                }
                Err(error)
                    if error.is_retryable() && session.clock.now().since(answered_at) < LONGEST_OUTAGE =>
                {
                    Some(format!("{}; waiting for the server", error.message()))
                }
                Err(error) => return Err(error),
            };
        if let Some(delay) = delay.filter(|delay| erasure.state == "running" && noted.as_ref() != Some(delay))
        {
            session.console.note(&delay);
            noted = Some(delay);
        }
    }
    session.console.bar.finish_and_clear();
    Ok(())
}

fn how_to_wait(erasure: &Erasure) -> String {
    format!("for its result, run: braid erase show {} {} --wait", erasure.repository, erasure.id)
}

/// An error after the start must not read as a refusal.
fn with_way_back(error: &Error, erasure: &Erasure) -> Error {
    let message = format!("{}; the erasure has started, and {}", error.message(), how_to_wait(erasure));
    let extended = Error::new(error.code(), error.subject(), message).that_may_have_happened();
    error.reason().into_iter().fold(extended, Error::with_reason)
}

fn failure(erasure: &Erasure) -> Error {
    let Erasure { id, state, error, .. } = erasure;
    let cause = error.as_ref().map(|error| format!(": {error}")).unwrap_or_default();
    let message = match state.as_str() {
        "cancelled" => format!("erasure {id} was cancelled, and has erased nothing"),
        "failed" => format!("erasure {id} has failed, and has erased nothing{cause}"),
        _ => format!("erasure {id} is in the unknown state '{state}'{cause}"),
    };
    Error::new(Code::PreconditionFailed, id.to_hex(), message)
}
