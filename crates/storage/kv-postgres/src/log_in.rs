//! Logging in to one server, as libpq does.

use crate::{
    failure::Failure,
    tls::{self, Handshake, Watched},
    uri::{Password, PostgresUri, Server, SslMode},
};
use braid_kv::KvError;
use braid_types::text_file::text_of;
use std::{error::Error as _, io, time::Duration};
use tokio::net::lookup_host;
use tokio_postgres::{Client, Config, Socket, config, error::SqlState, tls::MakeTlsConnect};
use tokio_postgres_rustls::MakeRustlsConnect;

/// The time after which the kernel gives up a connection whose packets get no answer.
const SILENCE: Duration = Duration::from_secs(5);

/// The half of a connection that a task must poll.
pub(crate) type Messages =
    tokio_postgres::Connection<Socket, <MakeRustlsConnect as MakeTlsConnect<Socket>>::Stream>;

/// Tries the addresses of a server in turn. An address that refuses the login tells more than one that cannot be reached, so its
/// error is returned.
pub(crate) async fn log_in(uri: &PostgresUri, server: &Server) -> Result<(Client, Messages), KvError> {
    let mode = uri.ssl_mode(server);
    let connector = tls::connector(&uri.tls, mode).map_err(|cause| KvError::Cluster { cause })?;
    let mut failure =
        KvError::Unavailable { cause: format!("PostgreSQL at {server}: its name has no address") };
    for config in for_each_address(config_of(uri, server).await?, server).await? {
        match log_in_at(config, &connector, mode, server).await {
            Ok(connected) => return Ok(connected),
            Err(error) if matches!(failure, KvError::Unavailable { .. }) => failure = error,
            Err(_) => {}
        }
    }
    Err(failure)
}

async fn for_each_address(config: Config, server: &Server) -> Result<Vec<Config>, KvError> {
    if !matches!(config.get_hosts(), [config::Host::Tcp(_)]) {
        return Ok(vec![config]);
    }
    let addresses = lookup_host((server.host.as_str(), server.port)).await.map_err(|error| {
        KvError::Unavailable { cause: format!("PostgreSQL at {server}: error connecting to server: {error}") }
    })?;
    Ok(addresses.map(|address| config.clone().hostaddr(address.ip()).clone()).collect())
}

/// Logs in at one address. `allow` and `prefer` have a second attempt, with the other choice of encryption.
async fn log_in_at(
    mut config: Config,
    connector: &MakeRustlsConnect,
    mode: SslMode,
    server: &Server,
) -> Result<(Client, Messages), KvError> {
    let watched = Watched::new(connector.clone());
    let first = match config.connect(watched.clone()).await {
        Ok(connected) => return Ok(connected),
        Err(error) => error,
    };
    let (other, first_choice) = match (mode, watched.handshake()) {
        (SslMode::Allow, _) if is_turned_away(&first) => (config::SslMode::Prefer, "without TLS"),
        (SslMode::Prefer, Handshake::Done) if is_turned_away(&first) => {
            (config::SslMode::Disable, "with TLS")
        }
        (SslMode::Prefer, Handshake::Failed) => (config::SslMode::Disable, "with TLS"),
        _ => return Err(of_connecting(server, &first)),
    };
    let second = match config.ssl_mode(other).connect(Watched::new(connector.clone())).await {
        Ok(connected) => {
            if watched.handshake() == Handshake::Failed {
                let cause = in_words(&first);
                tracing::warn!(%server, cause, "connected to PostgreSQL without TLS, as 'sslmode=prefer' permits");
            }
            return Ok(connected);
        }
        Err(error) => error,
    };
    let mut error = of_connecting(server, &second);
    if let KvError::Unavailable { cause } | KvError::Cluster { cause } = &mut error
        && in_words(&first) != in_words(&second)
    {
        *cause = format!("{cause}; and {first_choice}: {}", in_words(&first));
    }
    Err(error)
}

/// Returns whether the server has refused to authenticate the client. PgBouncer calls that a violation of the protocol.
fn is_turned_away(error: &tokio_postgres::Error) -> bool {
    let refusals = [
        SqlState::INVALID_AUTHORIZATION_SPECIFICATION,
        SqlState::INVALID_PASSWORD,
        SqlState::PROTOCOL_VIOLATION,
    ];
    error.code().is_some_and(|code| refusals.contains(code))
}

/// Classifies an error from opening a connection.
fn of_connecting(server: &Server, error: &tokio_postgres::Error) -> KvError {
    if error.as_db_error().is_some() {
        return Failure::of(&server.to_string(), error).error;
    }
    let cause = format!("PostgreSQL at {server}: {}", in_words(error));
    let may_pass = tls_error(error).is_none() && (network_error(error).is_some() || error.is_closed());
    if may_pass { KvError::Unavailable { cause } } else { KvError::Cluster { cause } }
}

/// Returns the cause of an error, and what to do about it.
fn in_words(error: &tokio_postgres::Error) -> String {
    if let Some(said) = error.as_db_error() {
        return said.message().to_owned();
    }
    if let Some(error) = tls_error(error) {
        return tls::in_words(error);
    }
    let cause = error.source().map_or_else(|| error.to_string(), |source| format!("{error}: {source}"));
    if cause.contains("does not support TLS") {
        cause + "; turn on its 'ssl', or add 'sslmode=disable' on a trusted network"
    } else if cause.contains("password missing") {
        cause + "; add 'password-file=FILE' to the address"
    } else {
        cause
    }
}

fn network_error(error: &tokio_postgres::Error) -> Option<&io::Error> {
    error.source()?.downcast_ref()
}

fn tls_error(error: &tokio_postgres::Error) -> Option<&rustls::Error> {
    network_error(error)?.get_ref()?.downcast_ref()
}

async fn config_of(uri: &PostgresUri, server: &Server) -> Result<Config, KvError> {
    let mut config = Config::new();
    config
        .host(&server.host)
        .port(server.port)
        .user(&uri.user)
        .dbname(&uri.database)
        .application_name(&uri.application_name);
    config.tcp_user_timeout(SILENCE).keepalives_idle(SILENCE).keepalives_interval(Duration::from_secs(1));
    config.channel_binding(uri.tls.channel_binding.unwrap_or(config::ChannelBinding::Prefer));
    config.ssl_mode(match uri.ssl_mode(server) {
        SslMode::Disable | SslMode::Allow => config::SslMode::Disable,
        SslMode::Prefer => config::SslMode::Prefer,
        SslMode::Require | SslMode::VerifyCa | SslMode::VerifyFull => config::SslMode::Require,
    });
    match &uri.password {
        Some(Password::Given(password)) => config.password(password),
        // It is read for each connection, so that it can be rotated.
        Some(Password::File(path)) => match read_password(path).await {
            Ok(password) => config.password(password),
            Err(error) => {
                return Err(KvError::Cluster {
                    cause: format!("cannot read the password-file '{}': {error}", path.display()),
                });
            }
        },
        None => &mut config,
    };
    Ok(config)
}

async fn read_password(file: &std::path::Path) -> Result<String, String> {
    let content = tokio::fs::read(file).await.map_err(|error| error.to_string())?;
    let text = text_of(&content).map_err(|reason| format!("it {reason}"))?;
    match text.trim_end_matches(['\r', '\n']) {
        "" => Err("it is empty".to_owned()),
        password => Ok(password.to_owned()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_password_file_is_text_and_not_empty() {
        let file = tempfile::NamedTempFile::new().unwrap();
        for (content, read) in
            [(&b"\xff\xfea\0\r\0\n\0"[..], Ok("a".into())), (b"\n", Err("it is empty".into()))]
        {
            std::fs::write(&file, content).unwrap();
            assert_eq!(read_password(file.path()).await, read);
        }
    }
}
