//! `braid-bench`: a load generator that compares servers of versioned data.

use std::process::ExitCode;

use mimalloc::MiMalloc;

/// The same allocator as in the `braid` binary.
#[global_allocator]
static ALLOCATOR: MiMalloc = MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    let variable = |name: &str| std::env::var(name).ok();
    let ended = braid_bench::run(std::env::args_os(), &variable, &mut std::io::stdout()).await;
    match ended {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => match error.downcast::<clap::Error>() {
            Ok(usage) => {
                // A failure to print cannot be reported anywhere.
                let _ = usage.print();
                ExitCode::from(u8::try_from(usage.exit_code()).unwrap_or(2))
            }
            Err(error) => {
                eprintln!("braid-bench: {error:#}");
                ExitCode::FAILURE
            }
        },
    }
}
