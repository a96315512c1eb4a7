//! Running one command from its options to its exit code.

use std::future::Future;

use braid_client::{Client, ClientConfig, Warnings};
use futures::future::LocalBoxFuture;
use indicatif::ProgressBar;

use crate::columns::TextTable;
use crate::command::Command;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::hint::{Called, next_step};
use crate::io::Io;
use crate::on_interrupt::OnInterrupt;
use crate::options::{GlobalOptions, OutputFormat};
use crate::session::Session;
use crate::settings::{CommandSettings, cache_folder};
use crate::working_copy::FileCache;

/// Runs `command` and returns its exit code. Failures are printed on `io`'s standard error. Leaves no partial
/// local state behind, even after an interrupt. Must be called within a Tokio runtime with time and I/O.
///
/// The future is boxed, so that it is not compiled again in the crate that awaits it.
pub fn run(command: Command, options: GlobalOptions, io: Io) -> LocalBoxFuture<'static, Exit> {
    Box::pin(run_command(command, options, io))
}

async fn run_command(command: Command, options: GlobalOptions, io: Io) -> Exit {
    let Io { stdin, stdout, stderr, terminals, environment, words, interrupted, clock, random, root } = io;
    let mut console = Console {
        format: options.output,
        quiet: options.quiet,
        draws: terminals.stderr
            && !options.no_progress
            && !options.quiet
            && options.output == OutputFormat::Text,
        by_line: terminals.stdout,
        stdout,
        stderr,
        pending: Vec::new(),
        table: TextTable::default(),
        bar: ProgressBar::hidden(),
    };
    if let Command::Completion(command) = command {
        let ended = command.run(root(), &mut console).await;
        return finish(ended, &mut console, None).await;
    }
    if let Command::Umount(command) = &command {
        return finish(command.run(), &mut console, None).await;
    }
    // This comes before all that can fail: Kubernetes cannot delete a pod whose volume has a dead mount.
    if let Command::Mount(command) = &command
        && let Err(failure) = command.remove_dead_mount()
    {
        return finish(Err(failure), &mut console, None).await;
    }
    if let Command::Check(check) = &command
        && let Some(ended) = check.run_without_server(&mut console).await
    {
        return finish(ended, &mut console, None).await;
    }
    // These two must work also when the file of the session is damaged.
    let configured = match command {
        Command::Login(_) | Command::Logout(_) => CommandSettings::read(&options, &environment),
        _ => CommandSettings::read(&options, &environment).and_then(CommandSettings::take_login),
    };
    let CommandSettings { config, login_file, file_cache_bytes } = match configured {
        Ok(configured) => configured,
        Err(failure) => return finish(Err(failure), &mut console, None).await,
    };
    let mut advice = None;
    let called = Called::new(&command, &words, config.endpoints.join(" or "));
    let connect = |config: &ClientConfig| Client::connect(config, random.clone(), clock.clone());
    let (ended, hint) = match connect(&config) {
        Err(error) => (Err(error.into()), None),
        Ok(client) => {
            let asked = client.clone();
            let may_ask = terminals.stdin && terminals.stderr;
            let (random, on_interrupt) = (random.clone(), OnInterrupt::default());
            let interrupted_work = on_interrupt.clone();
            let cache = cache_folder(&environment);
            let file_cache = cache
                .as_deref()
                .map(|cache| FileCache::new(cache, file_cache_bytes, config.endpoints.join(",")));
            let warnings = Warnings::default();
            let session = Session {
                client: client.accepting_inline().collecting_warnings(&warnings),
                console: &mut console,
                stdin,
                may_ask,
                words,
                clock,
                random,
                cache,
                file_cache,
                login_file: login_file.map(|file| (file, config.credentials.is_some())),
                on_interrupt,
            };
            let ended = unless_interrupted(interrupted, Box::pin(command.run(session))).await;
            for warning in warnings.take() {
                // In JSON, the error is all that a failed command prints on standard error.
                if ended.is_ok() || options.output == OutputFormat::Text {
                    console.warn(&warning);
                }
            }
            if matches!(ended, Err(Failure::Interrupted)) {
                advice = interrupted_work.run().await;
            }
            let hint = match &ended {
                Err(failure) if options.output == OutputFormat::Text => {
                    next_step(failure, &called, &asked).await
                }
                _ => None,
            };
            (ended, hint)
        }
    };
    let exit = finish(ended, &mut console, hint).await;
    if let Some(advice) = advice {
        console.hint(&advice);
    }
    exit
}

/// Runs `work` until it ends or is interrupted. On an interrupt, `work` is dropped, and so cleaned up, before
/// this returns.
async fn unless_interrupted(
    interrupted: impl Future<Output = ()>,
    work: impl Future<Output = Result<Exit, Failure>>,
) -> Result<Exit, Failure> {
    tokio::select! {
        biased;
        () = interrupted => Err(Failure::Interrupted),
        ended = work => ended,
    }
}

/// Flushes the results, including those found before a failure, and returns the exit code.
async fn finish(ended: Result<Exit, Failure>, console: &mut Console, hint: Option<String>) -> Exit {
    console.bar.finish_and_clear();
    let interrupted = matches!(ended, Err(Failure::Interrupted));
    // A pipe that nobody reads would hold up the exit. A terminal gets the rows that were found so far.
    let flushed = if interrupted && !console.by_line { Ok(()) } else { console.flush().await };
    let failure = match (ended, flushed) {
        (Ok(exit), Ok(())) => return exit,
        (Ok(_), Err(failure)) | (Err(failure), _) => failure,
    };
    let exit = failure.exit();
    if exit != Exit::Done {
        console.fail(&failure, hint.as_deref());
    }
    exit
}
