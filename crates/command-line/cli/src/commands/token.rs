//! `token`: short-lived credentials for a job, and the sessions and tokens that a user has.

use std::collections::BTreeSet;

use braid_client::{CreateToken, ListTokens, RevokeAllTokens, RevokeToken};
use braid_types::hadoop_token::HadoopToken;
use braid_types::{parse_duration, parse_host};
use clap::builder::NonEmptyStringValueParser;
use clap::{Args, Subcommand};

use super::grant::Limits;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::view::{HadoopTokenView, RevokedView, TokenLine, TokenView};

const HADOOP: &str = "hadoop";

/// Arguments of `token`.
#[derive(Debug, Args)]
#[command(
    subcommand_negates_reqs = true,
    override_usage = "braid token [OPTIONS] <ROLE>\n       braid token <COMMAND>",
    after_help = "Prints a bearer token for Braid and lakeFS's API, and keys for S3 tools. They have only those of \
your permissions that the options allow, and end when they are revoked, or with the key or session that made them. `hadoop` prints a writer's token for \
WebHDFS instead, as the value of HADOOP_TOKEN.

Examples:
  braid token writer --repo lake --ref job-42 --path out/ --lifetime 2h
  braid token hadoop --gateway http://127.0.0.1:8000 --lifetime 12h"
)]
pub struct Token {
    /// What the job may do at most
    #[arg(required = true, value_parser = ["reader", "writer", HADOOP], requires_ifs = [("reader", "repo"), ("writer", "repo"), (HADOOP, "gateway")])]
    role: Option<String>,
    #[command(flatten)]
    limits: Limits,
    /// How long they last: at most 7d, and no longer than your own credentials [default: 1h]
    #[arg(long, value_name = "DURATION", value_parser = seconds)]
    lifetime: Option<u32>,
    /// Print a token for Hadoop, which reaches the gateway at this URL
    #[arg(long, value_name = "URL", value_parser = Gateway::parse)]
    gateway: Option<Gateway>,
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List the sessions and tokens that are still valid, oldest first
    #[command(after_help = "Examples:
  braid token list
  braid token list --user ada")]
    List(Owner),
    /// End a session or a token, and all that was made from it; other nodes may accept them for a few more seconds
    #[command(after_help = "Access keys are not affected.

Examples:
  braid token revoke 6b35a4f09c41d7e2a8b0
  braid token revoke --all --user ada")]
    Revoke {
        /// Id of the session or token, as `braid token list` shows it
        #[arg(required_unless_present = "all")]
        id: Option<String>,
        /// End all of them, also those that an earlier release issued
        #[arg(long, conflicts_with = "id")]
        all: bool,
        #[command(flatten)]
        owner: Owner,
    },
}

// An empty name is refused: it would mean the caller, and is usually a variable that was not set.
#[derive(Debug, Args)]
struct Owner {
    /// Those of this user [default: your own]
    #[arg(long, value_name = "NAME", value_parser = NonEmptyStringValueParser::new())]
    user: Option<String>,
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
        let has_options = !self.limits.is_empty() || self.lifetime.is_some() || self.gateway.is_some();
        match (&self.role, &self.action) {
            (Some(_), None) => self.create(session).await,
            (None, Some(Action::List(owner))) if !has_options => list(owner, session).await,
            (None, Some(Action::Revoke { id, owner, .. })) if !has_options => {
                revoke(id.as_deref(), owner, session).await
            }
            _ => Err(Failure::Usage(
                "`list` and `revoke` take no role, and none of the options of a new token".into(),
            )),
        }
    }

    async fn create(self, session: Session<'_>) -> Result<Exit, Failure> {
        let role = self.role.as_deref().filter(|role| *role != HADOOP).unwrap_or("writer");
        let mut scope = self.limits.grant(role)?;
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
            .show(&HadoopTokenView { token: tokens.join(","), expires_at: expires.to_string(), id: made.id })
            .await?;
        Ok(Exit::Done)
    }
}

async fn list(owner: &Owner, session: Session<'_>) -> Result<Exit, Failure> {
    let mut request = ListTokens { user: owner.user.clone().unwrap_or_default(), ..ListTokens::default() };
    loop {
        let page = session.client.list_tokens(request.clone()).await?;
        let last = page.tokens.last().map(|token| token.id.clone()).filter(|_| page.more);
        for token in page.tokens {
            session.console.show_row(&TokenLine::from(token)).await?;
        }
        let Some(last) = last else { return Ok(Exit::Done) };
        request.after = last;
    }
}

/// Ends one token, or without an id all.
async fn revoke(id: Option<&str>, owner: &Owner, session: Session<'_>) -> Result<Exit, Failure> {
    let user = owner.user.as_deref().unwrap_or_default();
    match id {
        Some(id) => session.client.revoke_token(RevokeToken::new(user, id)).await?,
        None => session.client.revoke_all_tokens(RevokeAllTokens::new(user)).await?,
    }
    session.console.report(&RevokedView { revoked: id.unwrap_or(RevokedView::ALL).to_owned() }).await?;
    Ok(Exit::Done)
}
