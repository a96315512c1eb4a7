//! Endpoint, credentials and the size of the file cache. In rising precedence: defaults, the session of `braid login`, configuration file, environment, flags.

#[cfg(test)]
mod tests;

use std::path::{Path, PathBuf};
use std::{fs, io};

use braid_client::{ClientConfig, Credentials, DEFAULT_ENDPOINT, TlsOptions};
use braid_types::parse_size;
use braid_types::text_file::{text_of, to_utf8};
use md5::{Digest, Md5};
use serde::Deserialize;

use crate::failure::Failure;
use crate::io::Environment;
use crate::options::GlobalOptions;

const DEFAULT_FILE_CACHE_BYTES: u64 = 10 << 30;

/// The settings of a command.
pub(crate) struct CommandSettings {
    pub(crate) config: ClientConfig,
    /// The file for the session of `braid login`, unless that session has been taken into `config`.
    pub(crate) login_file: Option<PathBuf>,
    pub(crate) file_cache_bytes: u64,
}

/// One layer of settings; also the schema of the configuration file.
#[derive(Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Layer {
    endpoint: Option<String>,
    access_key_id: Option<String>,
    secret_access_key: Option<String>,
    secret_access_key_file: Option<PathBuf>,
    ca_file: Option<PathBuf>,
    #[serde(skip)]
    token: Option<String>,
    token_file: Option<PathBuf>,
    client_cert: Option<PathBuf>,
    client_key: Option<PathBuf>,
    /// A text such as `10GiB`, or a number of bytes.
    file_cache_size: Option<toml::Value>,
}

/// Returns the client configuration from the options, the environment and the configuration file. For
/// commands defined outside this library.
///
/// # Errors
/// A description of the invalid setting.
pub fn configured(
    options: &GlobalOptions,
    environment: &Environment,
) -> Result<ClientConfig, impl std::error::Error + Send + Sync + 'static> {
    client_config(options, environment)
}

/// Returns the certificate authorities of `--ca-file` or `BRAID_CA_FILE` in PEM, for a command that calls another server than Braid's.
///
/// # Errors
/// If the file cannot be read.
pub fn read_ca_file(
    options: &GlobalOptions,
    environment: &Environment,
) -> Result<Option<Vec<u8>>, impl std::error::Error + Send + Sync + 'static> {
    from_options(options).over(from_environment(environment)).ca_file.as_deref().map(read).transpose()
}

/// Returns the client configuration from the options, the environment and the configuration file.
///
/// # Errors
/// [`Failure::ConfigFile`], [`Failure::Setting`], [`Failure::Local`] if a file that was named cannot be read.
pub(crate) fn client_config(
    options: &GlobalOptions,
    environment: &Environment,
) -> Result<ClientConfig, Failure> {
    Ok(CommandSettings::read(options, environment)?.take_login()?.config)
}

impl CommandSettings {
    /// Reads all settings but the session of `braid login`.
    pub(crate) fn read(options: &GlobalOptions, environment: &Environment) -> Result<Self, Failure> {
        let file = from_file(options.config.as_deref(), environment)?;
        let settings = from_options(options).over(from_environment(environment)).over(file);
        let file_cache_bytes = settings.parse_file_cache_size()?;
        let mut config = ClientConfig::new(settings.endpoint.as_deref().unwrap_or(DEFAULT_ENDPOINT));
        config.tls =
            TlsOptions { ca_certificates: settings.ca_file.as_deref().map(read).transpose()?, ..config.tls };
        config.credentials = settings.credentials()?;
        // A token goes only to the server that issued it.
        let name = hex::encode(Md5::digest(config.endpoints.join(",")));
        let login_file = default_file(environment).map(|file| file.with_file_name("sessions").join(name));
        Ok(Self { config, login_file, file_cache_bytes })
    }

    /// Uses the session of `braid login` if there are no other credentials.
    pub(crate) fn take_login(mut self) -> Result<Self, Failure> {
        if let (None, Some(file)) =
            (&self.config.credentials, self.login_file.take().filter(|file| file.exists()))
        {
            self.config.credentials = Some(Credentials::from_token_file(file)?);
        }
        Ok(self)
    }
}

fn from_options(options: &GlobalOptions) -> Layer {
    Layer {
        endpoint: options.endpoint.clone(),
        access_key_id: options.access_key_id.clone(),
        secret_access_key: None,
        secret_access_key_file: options.secret_access_key_file.clone(),
        ca_file: options.ca_file.clone(),
        token: None,
        token_file: options.token_file.clone(),
        client_cert: options.client_cert.clone(),
        client_key: options.client_key.clone(),
        file_cache_size: None,
    }
}

fn from_environment(environment: &Environment) -> Layer {
    let text = |name| environment.get(name).map(str::to_owned);
    Layer {
        endpoint: text("BRAID_ENDPOINT"),
        access_key_id: text("BRAID_ACCESS_KEY_ID"),
        secret_access_key: text("BRAID_SECRET_ACCESS_KEY"),
        secret_access_key_file: None,
        ca_file: text("BRAID_CA_FILE").map(PathBuf::from),
        token: text("BRAID_TOKEN"),
        token_file: text("BRAID_TOKEN_FILE").map(PathBuf::from),
        client_cert: text("BRAID_CLIENT_CERT").map(PathBuf::from),
        client_key: text("BRAID_CLIENT_KEY").map(PathBuf::from),
        file_cache_size: text("BRAID_FILE_CACHE_SIZE").map(toml::Value::String),
    }
}

/// Reads the configuration file. An explicitly named file must exist; the default one need not.
fn from_file(named: Option<&Path>, environment: &Environment) -> Result<Layer, Failure> {
    let named = named.map(Path::to_owned).or_else(|| environment.get("BRAID_CONFIG").map(PathBuf::from));
    let required = named.is_some();
    let Some(path) = named.or_else(|| default_file(environment)) else { return Ok(Layer::default()) };
    match fs::read(&path) {
        Ok(content) => parse(&path, &content),
        Err(error) if error.kind() == io::ErrorKind::NotFound && !required => Ok(Layer::default()),
        Err(error) => Err(Failure::ConfigFile { path, reason: error.to_string() }),
    }
}

/// Returns the cache folder.
pub(crate) fn cache_folder(environment: &Environment) -> Option<PathBuf> {
    let xdg = environment.get("XDG_CACHE_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    let folder = xdg.or_else(|| environment.get("HOME").map(|home| Path::new(home).join(".cache")))?;
    Some(folder.join("braid"))
}

fn default_file(environment: &Environment) -> Option<PathBuf> {
    let xdg = environment.get("XDG_CONFIG_HOME").map(PathBuf::from).filter(|path| path.is_absolute());
    let folder = xdg.or_else(|| environment.get("HOME").map(|home| Path::new(home).join(".config")))?;
    Some(folder.join("braid/config.toml"))
}

/// Parses a configuration file. The parser's full error is not used: it would quote the line, which may hold
/// the secret.
fn parse(path: &Path, content: &[u8]) -> Result<Layer, Failure> {
    let refuse = |reason| Failure::ConfigFile { path: path.to_owned(), reason };
    let text = text_of(content).map_err(|reason| refuse(format!("it {reason}")))?;
    toml::from_str(&text).map_err(|error| {
        let line = error.span().map(|span| 1 + text[..span.start].matches('\n').count());
        if let ("duplicate key", Some(span), Some(line)) = (error.message(), error.span(), line) {
            return refuse(braid_types::json_keys::RepeatedKey::new(&text[span], line).to_string());
        }
        let place = line.map(|line| format!("line {line}: ")).unwrap_or_default();
        refuse(format!("{place}{}", error.message()))
    })
}

impl Layer {
    /// Overlays this layer on `below`. The two ways to give the secret count as one setting. A layer that names a kind of
    /// credentials hides the other kinds below it.
    fn over(self, mut below: Self) -> Self {
        let has_token = self.token.is_some() || self.token_file.is_some();
        let has_key = self.access_key_id.is_some() || self.secret_access_key_file.is_some();
        let has_certificate = self.client_cert.is_some();
        if has_token || has_key || has_certificate {
            (below.token, below.token_file) = (None, None);
        }
        if has_certificate && !has_key {
            (below.access_key_id, below.secret_access_key, below.secret_access_key_file) = (None, None, None);
        }
        let has_secret = self.secret_access_key.is_some() || self.secret_access_key_file.is_some();
        let secret = if has_secret { &self } else { &below };
        let secret_access_key = secret.secret_access_key.clone();
        let secret_access_key_file = secret.secret_access_key_file.clone();
        Self {
            endpoint: self.endpoint.or(below.endpoint),
            access_key_id: self.access_key_id.or(below.access_key_id),
            secret_access_key,
            secret_access_key_file,
            ca_file: self.ca_file.or(below.ca_file),
            token: self.token.or(below.token),
            token_file: self.token_file.or(below.token_file),
            client_cert: self.client_cert.or(below.client_cert),
            client_key: self.client_key.or(below.client_key),
            file_cache_size: self.file_cache_size.or(below.file_cache_size),
        }
    }

    fn parse_file_cache_size(&self) -> Result<u64, Failure> {
        let bytes = match &self.file_cache_size {
            None => Some(DEFAULT_FILE_CACHE_BYTES),
            Some(toml::Value::String(text)) => parse_size(text),
            Some(toml::Value::Integer(number)) => u64::try_from(*number).ok(),
            Some(_) => None,
        };
        let message = "BRAID_FILE_CACHE_SIZE and 'file_cache_size' take a size such as 500MiB or 10GiB, or 0";
        bytes.ok_or_else(|| Failure::Setting(message.into()))
    }

    /// A token goes before a key, so that a job does not use the key of its launcher; a key goes before a certificate.
    fn credentials(self) -> Result<Option<Credentials>, Failure> {
        if let Some(token) = &self.token {
            return Ok(Some(Credentials::token(token)?));
        }
        if let Some(file) = self.token_file {
            return Ok(Some(Credentials::from_token_file(file)?));
        }
        match (self.access_key_id, self.secret_access_key, self.secret_access_key_file) {
            (_, Some(_), Some(_)) => Err(Failure::Setting(
                "'secret_access_key' and 'secret_access_key_file' are both given".into(),
            )),
            (Some(id), Some(secret), None) => Ok(Some(Credentials::new(id, secret)?)),
            (Some(id), None, Some(file)) => Ok(Some(Credentials::from_secret_file(id, file)?)),
            (None, None, None) => match (self.client_cert, self.client_key) {
                (Some(certificates), Some(key)) => {
                    Ok(Some(Credentials::from_certificate_files(certificates, key)?))
                }
                (None, None) => Ok(None),
                _ => Err(Failure::Setting(
                    "a client certificate needs both --client-cert and --client-key".into(),
                )),
            },
            (Some(id), None, None) => {
                Err(Failure::Setting(format!("access key '{id}' has no secret: set BRAID_SECRET_ACCESS_KEY")))
            }
            (None, ..) => Err(Failure::Setting(
                "a secret is given without its access key: set BRAID_ACCESS_KEY_ID".into(),
            )),
        }
    }
}

fn read(path: &Path) -> Result<Vec<u8>, Failure> {
    fs::read(path).map(to_utf8).map_err(Failure::local(format!("read '{}'", path.display())))
}
