//! A load generator that compares servers of versioned data.
//!
//! A *target* is a server, a *workload* defines the requests, and a *round* gives each target one turn.
//! `workload` generates requests without any I/O; a `client_pool` of clients sends them through `service`.
//! Several *generators*, which are processes of this program, can share a run as a `group`.

mod arguments;
mod bench;
mod call;
mod client_pool;
mod comparison;
mod count;
mod filling;
mod floor;
mod group;
mod key;
mod lake;
mod pace;
mod process;
mod rendezvous;
mod report;
mod results;
mod scaling;
mod service;
mod statistics;
mod table;
mod tally;
mod target;
mod trust;
mod validation;
mod workload;
mod zipf;

use std::ffi::OsString;
use std::io::Write;
use std::path::Path;

use anyhow::Context;
use braid_types::{Clock, SystemClock};
use clap::Parser;

use arguments::{Arguments, Command, Run};
use bench::Bench;
use group::Group;
use key::Variables;
pub use process::processor_time;
use results::{FORMAT, Results, Sizes};

/// Runs `braid-bench` with these arguments, the first being the program name, and prints to `out`. Keys may
/// come from environment variables.
///
/// # Errors
/// A [`clap::Error`] for invalid arguments or a request for help. Otherwise any failure of the measurement,
/// including a wrong response from a server.
pub async fn run<Argument: Into<OsString> + Clone>(
    arguments: impl IntoIterator<Item = Argument>,
    variable: &dyn Fn(&str) -> Option<String>,
    out: &mut dyn Write,
) -> anyhow::Result<()> {
    match Arguments::try_parse_from(arguments)?.command {
        Command::Run(run) => Box::pin(measure(&run, variable, out)).await,
        Command::Load(options) => {
            Box::pin(bench::load(&options, &bench::endpoints(&options, variable)?)).await
        }
        Command::Rendezvous { generators, listen } => rendezvous::serve(listen, generators.into(), out).await,
        Command::Compare { before, after } => {
            let compared = comparison::compare(&comparison::read(&before)?, &comparison::read(&after)?)?;
            Ok(out.write_all(compared.as_bytes())?)
        }
        Command::Scale { results, cores } => {
            let runs = results.iter().map(|file| comparison::read(file)).collect::<Result<Vec<_>, _>>()?;
            Ok(out.write_all(scaling::table(&runs, cores)?.as_bytes())?)
        }
        Command::Report { results } => {
            Ok(out.write_all(report::page(&comparison::read(&results)?).as_bytes())?)
        }
    }
}

async fn measure(arguments: &Run, variable: Variables<'_>, out: &mut dyn Write) -> anyhow::Result<()> {
    validation::check(arguments)?;
    let endpoints = bench::endpoints(&arguments.target_options, variable)?;
    let group = match &arguments.join {
        Some(address) => Group::join(address).await?,
        None => Group::alone(),
    };
    validation::check_branches(arguments, group.generators())?;
    let started_at = SystemClock.now();
    let run = group.agree(&arguments.common_options(), format!("bench-{:x}", started_at.seconds)).await?;
    group.once(Box::pin(bench::load(&arguments.target_options, &endpoints))).await?;
    let bench = Bench { arguments, endpoints: &endpoints, group: &group, run };
    let mut workloads = Vec::with_capacity(arguments.workloads.len());
    for workload in &arguments.workloads {
        let measured = bench.measure(*workload).await?;
        write!(out, "{}", table::table(&measured))?;
        out.flush()?;
        workloads.push(measured);
    }
    group.leave().await?;
    if workloads.len() > 1 && arguments.rate.is_none() {
        out.write_all(table::summary(&workloads).as_bytes())?;
    }
    let results = Results {
        format: FORMAT,
        started_at: started_at.to_string(),
        cores: std::thread::available_parallelism()?.get(),
        objects: arguments.target_options.objects,
        sizes: Some(Sizes { bytes: arguments.bytes, changes: arguments.changes }),
        workloads,
    };
    if let Some(file) = &arguments.json {
        write_file(file, &(serde_json::to_string_pretty(&results)? + "\n"))?;
    }
    if let Some(file) = &arguments.html {
        write_file(file, &report::page(&results))?;
    }
    Ok(())
}

fn write_file(file: &Path, text: &str) -> anyhow::Result<()> {
    std::fs::write(file, text).with_context(|| file.display().to_string())
}
