//! Logging in to one server, as libpq does.

use crate::{
    failure, tls,
    uri::{Password, PostgresUri, Server, SslMode},
};
use braid_kv::KvError;
use braid_types::text_file::text_of;
use std::time::Duration;
use tokio_postgres::{Client, Config, Socket, config, error::SqlState, tls::MakeTlsConnect};
use tokio_postgres_rustls::MakeRustlsConnect;

/// The time after which the kernel gives up a connection whose packets get no answer.
const SILENCE: Duration = Duration::from_secs(5);

/// The half of a connection that a task must poll.
pub(crate) type Messages =
    tokio_postgres::Connection<Socket, <MakeRustlsConnect as MakeTlsConnect<Socket>>::Stream>;

pub(crate) async fn log_in(uri: &PostgresUri, server: &Server) -> Result<(Client, Messages), KvError> {
    let mode = uri.ssl_mode(server);
    let connector = tls::connector(&uri.tls, mode).map_err(|cause| KvError::Cluster { cause })?;
    let mut config = config_of(uri, server).await?;
    let mut connected = config.connect(connector.clone()).await;
    let is_turned_away =
        |error: &tokio_postgres::Error| error.code() == Some(&SqlState::INVALID_AUTHORIZATION_SPECIFICATION);
    if mode == SslMode::Allow && connected.as_ref().is_err_and(is_turned_away) {
        connected = config.ssl_mode(config::SslMode::Prefer).connect(connector).await;
    }
    connected.map_err(|error| failure::of_connecting(&server.to_string(), &error))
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
