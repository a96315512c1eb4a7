//! `token`: short-lived credentials for a job.

use braid_client::CreateToken;
use braid_types::parse_duration;
use clap::Args;

use super::grant::Limits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::TokenView;

/// Arguments of `token`.
#[derive(Debug, Args)]
#[command(
    after_help = "Prints a bearer token for Braid and lakeFS's API, and keys for S3 tools. They have only those of \
your rights that the options allow, and end when your key or your user is deleted.

Example:
  braid token writer --repo lake --ref job-42 --path out/ --lifetime 2h"
)]
pub struct Token {
    /// What the job may do at most
    #[arg(value_parser = ["reader", "writer"], requires = "repo")]
    role: String,
    #[command(flatten)]
    limits: Limits,
    /// How long they last: at most 7d, and no longer than your own credentials [default: 1h]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    lifetime: Option<u32>,
}

fn seconds(text: &str) -> Result<u32, &'static str> {
    let seconds = parse_duration(text).and_then(|duration| u32::try_from(duration.as_secs()).ok());
    seconds.filter(|seconds| *seconds > 0).ok_or("expected a duration such as 30m, 2h or 1d")
}

impl Token {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let made = session
            .client
            .create_token(CreateToken::new(self.limits.grant(&self.role), self.lifetime))
            .await?;
        session.console.show(&TokenView::from(made)).await?;
        Ok(Exit::Done)
    }
}
