//! `login` and `logout`: sessions from an OIDC issuer.

use std::io::{self, Write};
use std::path::{Path, PathBuf};
use std::time::Duration;

use braid_client::{self as client, ExchangeToken, PollDeviceLogin, SignOut, StartDeviceLogin};
use clap::Args;

use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;
use crate::view::{DeletedView, LoginView};

/// Added to the time between polls when the issuer asks for that.
const SLOW_DOWN: Duration = Duration::from_secs(5);

/// Arguments of `login`.
#[derive(Debug, Args)]
#[command(after_help = "The session is kept for this endpoint, and used when no other credentials are set.

Examples:
  braid login
  braid login --jwt-file /var/run/secrets/braid/token --print")]
pub struct Login {
    /// Name of the issuer, if the server has several
    #[arg(long, value_name = "NAME", conflicts_with = "jwt_file")]
    issuer: Option<String>,
    /// Exchange the issuer's token in this file for a session, without a browser; '-' for standard input
    #[arg(long, value_name = "FILE")]
    jwt_file: Option<PathBuf>,
    /// Print the session's token, and do not keep it
    #[arg(long)]
    print: bool,
}

impl Login {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let place = (!self.print).then(|| place(&session)).transpose()?;
        let login = match &self.jwt_file {
            Some(file) => {
                let token = session.read_text(file).await?;
                session.client.exchange_token(ExchangeToken::new(token)).await?
            }
            None => in_browser(self.issuer.unwrap_or_default(), &mut session).await?,
        };
        let Some((file, is_overridden)) = place else {
            session.console.show(&LoginView::new(login, true)).await?;
            return Ok(Exit::Done);
        };
        save(&file, login.token.expose()).map_err(Failure::local(format!("write '{}'", file.display())))?;
        session.console.report(&LoginView::new(login, false)).await?;
        if is_overridden {
            session
                .console
                .note("warning: other credentials are set, and go before this session until you unset them");
        }
        Ok(Exit::Done)
    }
}

async fn in_browser(issuer: String, session: &mut Session<'_>) -> Result<client::Login, Failure> {
    let begun = session.client.start_device_login(StartDeviceLogin::new(issuer)).await?;
    let (url, code) = (Plain(&begun.url), Plain(&begun.user_code));
    session.console.say(&format_args!("Open {url} in a browser, and confirm the code {code}"));
    let mut pause = Duration::from_secs(begun.interval_seconds.max(1).into());
    // The issuer refuses a poll once the code has expired.
    loop {
        tokio::time::sleep(pause).await;
        let state = session
            .client
            .poll_device_login(PollDeviceLogin::new(&begun.issuer, begun.device_code.clone()))
            .await?;
        match state.login {
            Some(login) => return Ok(login),
            None if state.slow_down => pause += SLOW_DOWN,
            None => {}
        }
    }
}

fn place(session: &Session<'_>) -> Result<(PathBuf, bool), Failure> {
    let message =
        "there is no place for a session: set HOME or XDG_CONFIG_HOME, or use `braid login --print`";
    session.login_file.clone().ok_or_else(|| Failure::Setting(message.to_owned()))
}

/// Replaces the file in one step. Only its owner can read it.
fn save(file: &Path, token: &str) -> io::Result<()> {
    let folder = file.parent().unwrap_or(file);
    std::fs::create_dir_all(folder)?;
    let mut new = tempfile::NamedTempFile::new_in(folder)?;
    new.write_all(token.as_bytes())?;
    new.persist(file).map(drop).map_err(io::Error::from)
}

/// Arguments of `logout`.
#[derive(Debug, Args)]
#[command(
    after_help = "It also ends on the server, with all tokens that were made from it. If the server cannot be told, the session is only \
forgotten, with a warning.

Example:
  braid logout"
)]
pub struct Logout {}

impl Logout {
    pub(crate) async fn run(self, session: Session<'_>) -> Result<Exit, Failure> {
        let (file, _) = place(&session)?;
        let token = std::fs::read_to_string(&file).unwrap_or_default();
        if !token.is_empty()
            && let Err(error) = session.client.sign_out(SignOut::new(token.trim())).await
        {
            let warning = format!(
                "warning: the session may stay valid until it expires or `braid token revoke` ends it, because the \
                 server has not confirmed its end: {error}"
            );
            session.console.say(&Plain(&warning));
        }
        match std::fs::remove_file(&file) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => {
                session.console.note("there is no session for this endpoint");
            }
            removed => {
                removed.map_err(Failure::local(format!("remove '{}'", file.display())))?;
                session.console.report(&DeletedView { deleted: "session".to_owned() }).await?;
            }
        }
        Ok(Exit::Done)
    }
}
