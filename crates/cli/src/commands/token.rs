//! `token`: short-lived credentials for a job.

use std::collections::BTreeSet;

use braid_client::CreateToken;
use braid_types::hadoop_token::HadoopToken;
use braid_types::{parse_duration, parse_host};
use clap::Args;

use super::grant::Limits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{HadoopTokenView, TokenView};

const HADOOP: &str = "hadoop";

/// Arguments of `token`.
#[derive(Debug, Args)]
#[command(
    after_help = "Prints a bearer token for Braid and lakeFS's API, and keys for S3 tools. They have only those of \
your permissions that the options allow, and end when your key or your user is deleted. `hadoop` prints a writer's token for \
WebHDFS instead, as the value of HADOOP_TOKEN.

Examples:
  braid token writer --repo lake --ref job-42 --path out/ --lifetime 2h
  braid token hadoop --gateway http://127.0.0.1:8000 --lifetime 12h"
)]
pub struct Token {
    /// What the job may do at most
    #[arg(value_parser = ["reader", "writer", HADOOP], requires_ifs = [("reader", "repo"), ("writer", "repo"), (HADOOP, "gateway")])]
    role: String,
    #[command(flatten)]
    limits: Limits,
    /// How long they last: at most 7d, and no longer than your own credentials [default: 1h]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    lifetime: Option<u32>,
    /// Print a token for Hadoop, which reaches the gateway at this URL
    #[arg(long, value_name = "URL", value_parser = Gateway::parse)]
    gateway: Option<Gateway>,
}

#[derive(Debug, Clone)]
struct Gateway {
    host: String,
    port: u16,
    is_secure: bool,
}

fn seconds(text: &str) -> Result<u32, &'static str> {
    let seconds = parse_duration(text).and_then(|duration| u32::try_from(duration.as_secs()).ok());
    seconds.filter(|seconds| *seconds > 0).ok_or("expected a duration such as 30m, 2h or 1d")
}

impl Gateway {
    fn parse(text: &str) -> Result<Self, &'static str> {
        let expected = "expected http://HOST:PORT, or the same with https, webhdfs or swebhdfs";
        let (scheme, rest) = text.split_once("://").ok_or(expected)?;
        let (is_secure, usual_port) = match scheme {
            "http" => (false, 80),
            "https" => (true, 443),
            "webhdfs" => (false, 9870),
            "swebhdfs" => (true, 9871),
            _ => return Err(expected),
        };
        let (host, port) = rest.split('/').next().and_then(parse_host).ok_or(expected)?;
        Ok(Self { host: host.to_owned(), port: port.unwrap_or(usual_port), is_secure })
    }

    /// Returns the names by which Hadoop may look for the token: the host's, and by default one of its addresses.
    async fn services(&self) -> Result<BTreeSet<String>, Failure> {
        let named = format!("{}:{}", self.host, self.port);
        let found = tokio::net::lookup_host(&named)
            .await
            .map_err(Failure::local(format!("cannot look up '{}'", self.host)))?;
        let addresses: Vec<_> =
            found.filter(std::net::SocketAddr::is_ipv4).map(|address| address.to_string()).collect();
        Ok(addresses.into_iter().chain([named]).collect())
    }
}

impl Token {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let mut scope = self.limits.grant(if self.role == HADOOP { "writer" } else { &self.role });
        if scope.repository.is_empty() {
            "*".clone_into(&mut scope.repository);
        }
        let made = session.client.create_token(CreateToken::new(scope, self.lifetime)).await?;
        let Some(gateway) = self.gateway else {
            session.console.show(&TokenView::from(made)).await?;
            return Ok(Exit::Done);
        };
        let (bearer, issued, expires) = (made.token.expose(), session.clock.now(), made.expires_at);
        let token = |service: &String| {
            HadoopToken { bearer, issued, expires, is_secure: gateway.is_secure, service }.encode()
        };
        let tokens: Vec<_> = gateway.services().await?.iter().map(token).collect();
        session
            .console
            .show(&HadoopTokenView { token: tokens.join(","), expires_at: expires.to_string() })
            .await?;
        Ok(Exit::Done)
    }
}
