//! Reading the streams about an erasure, and printing their results.

use std::fmt::Display;

use braid_client::{Entries, Erasure, ErasureReport, ReadErasure};
use braid_types::{Code, Error};
use futures::TryStreamExt;
use serde::Serialize;

use crate::console::Console;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::Plain;
use crate::view::ErasurePlan;

/// Draws the progress of a stream, and passes its items to `take`. A stream without its last item is an error.
pub(super) async fn read(
    mut reports: Entries<ErasureReport>,
    console: &mut Console,
    mut take: impl FnMut(ErasureReport),
) -> Result<(), Error> {
    let spinner = Spinner::start(console);
    let mut is_whole = false;
    while let Some(report) = reports.try_next().await? {
        if let Some(progress) = &report.progress {
            spinner.set_message(&Plain(progress));
        }
        is_whole |= report.summary.is_some() || report.erasure.is_some();
        take(report);
    }
    console.bar.finish_and_clear();
    if is_whole {
        Ok(())
    } else {
        Err(Error::new(Code::Internal, "server", "the response ended before its result"))
    }
}

/// Collects a plan. The server limits its size.
pub(super) async fn plan(
    reports: Entries<ErasureReport>,
    console: &mut Console,
) -> Result<ErasurePlan, Error> {
    let mut plan = ErasurePlan::default();
    read(reports, console, |report| plan.add(report)).await?;
    Ok(plan)
}

/// Returns the plan of an erasure, or what its receipt lists once it has finished.
pub(super) async fn stored_plan(erasure: &Erasure, session: &mut Session<'_>) -> Result<ErasurePlan, Error> {
    let request = ReadErasure::new(erasure.repository.clone(), erasure.id);
    plan(session.client.read_erasure(request), session.console).await
}

/// Prints a result at once. A closed pipe is a failure here, because the exit code 0 would say that the data is gone.
pub(super) async fn print(view: &(impl Display + Serialize), console: &mut Console) -> Result<(), Failure> {
    let printed = async {
        console.show(view).await?;
        console.flush().await
    };
    printed.await.map_err(|failure| match failure {
        Failure::Output(source) => Failure::local("write results")(source),
        other => other,
    })
}
