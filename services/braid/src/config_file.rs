//! `braid.toml`: server options in a file. The command line and environment variables take precedence.
//!
//! Top-level options apply to every server that has them, options in a section to one kind of server. They
//! are added to the command line unless it or a variable already sets them, so they are parsed and validated
//! like all other options.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use braid_cli::to_utf8;
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use toml::de::{DeTable, DeValue};

/// The commands whose options may be in the file.
pub(crate) const SERVERS: [&str; 6] = ["up", "metadata", "gateway", "worker", "coordinator", "store"];

/// Client settings, which servers ignore: `--config` also names the clients' file.
const CLIENTS: [&str; 5] =
    ["endpoint", "access_key_id", "secret_access_key", "secret_access_key_file", "ca_file"];

/// The default configuration file.
const DEFAULT_FILE: &str = "braid.toml";

/// Variable that names the file if the command line does not. `BRAID_CONFIG` is for clients.
const VARIABLE: &str = "BRAID_SERVER_CONFIG";

/// An error in loading a configuration file.
#[derive(Debug, thiserror::Error)]
pub(crate) enum ConfigError {
    /// The file cannot be read.
    #[error("cannot read the configuration file '{file}': {error}")]
    Unreadable { file: String, error: std::io::Error },
    /// The file is not valid TOML.
    #[error("the configuration file '{file}' is not valid TOML: {reason}")]
    Syntax { file: String, reason: String },
    /// A line is invalid.
    #[error("{file}:{line}: {reason}")]
    Line { file: String, line: usize, reason: String },
}

/// An option in the file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Setting {
    /// The server that the option is restricted to.
    server: Option<String>,
    pub(crate) name: String,
    pub(crate) value: String,
    pub(crate) line: usize,
}

/// A configuration file.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ConfigFile {
    pub(crate) name: String,
    settings: Vec<Setting>,
}

impl ConfigFile {
    /// Loads the file named by `named` or by the variable, or else the default file if it exists.
    pub(crate) fn find(named: Option<&Path>, root: &Command) -> Result<Option<Self>, ConfigError> {
        let named = named.map(PathBuf::from).or_else(|| std::env::var_os(VARIABLE).map(PathBuf::from));
        if named.is_none() && !Path::new(DEFAULT_FILE).exists() {
            return Ok(None);
        }
        let path = &*named.unwrap_or_else(|| DEFAULT_FILE.into());
        let file = path.display().to_string();
        let content =
            fs::read(path).map_err(|error| ConfigError::Unreadable { file: file.clone(), error })?;
        Self::parse(file, &String::from_utf8_lossy(&to_utf8(content)), root).map(Some)
    }

    fn parse(file: String, text: &str, root: &Command) -> Result<Self, ConfigError> {
        let table = DeTable::parse(text)
            .map_err(|error| ConfigError::Syntax { file: file.clone(), reason: error.to_string() })?;
        let line = |offset: usize| text[..offset].matches('\n').count() + 1;
        let wrong = |offset, reason| ConfigError::Line { file: file.clone(), line: line(offset), reason };
        let mut settings = Vec::new();
        for (name, value) in table.get_ref() {
            let (place, name) = (name.span().start, name.get_ref().to_string());
            if CLIENTS.contains(&&*name) {
                continue;
            }
            let DeValue::Table(section) = value.get_ref() else {
                if !SERVERS.iter().any(|server| option(root, server, &name).is_some()) {
                    return Err(wrong(place, format!("no server has an option '{name}'")));
                }
                let value = text_of(value.get_ref()).ok_or_else(|| wrong(place, no_value(&name)))?;
                settings.push(Setting { server: None, name, value, line: line(place) });
                continue;
            };
            if !SERVERS.contains(&&*name) {
                let reason = format!("there is no server '{name}': sections are {}", SERVERS.join(", "));
                return Err(wrong(place, reason));
            }
            for (key, value) in section {
                let (place, key) = (key.span().start, key.get_ref().to_string());
                if option(root, &name, &key).is_none() {
                    return Err(wrong(place, format!("'braid {name}' has no option '{key}'")));
                }
                let value = text_of(value.get_ref()).ok_or_else(|| wrong(place, no_value(&key)))?;
                settings.push(Setting { server: Some(name.clone()), name: key, value, line: line(place) });
            }
        }
        Ok(Self { name: file, settings })
    }

    /// Returns a server's options. Its own section takes precedence over top-level options.
    pub(crate) fn of<'a>(&'a self, root: &'a Command, server: &'a str) -> impl Iterator<Item = &'a Setting> {
        let own = |name: &str| {
            self.settings.iter().any(|other| other.server.as_deref() == Some(server) && other.name == name)
        };
        self.settings.iter().filter(move |setting| match &setting.server {
            Some(of) => of == server,
            None => option(root, server, &setting.name).is_some() && !own(&setting.name),
        })
    }
}

/// Adds the configuration file's options to a server's command line. Other command lines are unchanged.
pub(crate) fn complete(line: Vec<OsString>, root: &Command) -> Result<Vec<OsString>, ConfigError> {
    // Errors in the command line are reported once it is complete.
    let Ok(matches) = root.clone().ignore_errors(true).try_get_matches_from(&line) else { return Ok(line) };
    let Some((server, given)) = matches.subcommand().filter(|(name, _)| SERVERS.contains(name)) else {
        return Ok(line);
    };
    let named = given.get_one::<PathBuf>("config").map(PathBuf::as_path);
    let Some(file) = ConfigFile::find(named, root)? else { return Ok(line) };
    let added = file.of(root, server).filter_map(|setting| argument(root, server, setting, given));
    Ok(line.iter().cloned().chain(added.map(OsString::from)).collect())
}

/// Returns a setting as an argument, unless the command line or a variable already sets it.
fn argument(root: &Command, server: &str, setting: &Setting, given: &ArgMatches) -> Option<String> {
    let option = option(root, server, &setting.name)?;
    let source = given.value_source(option.get_id().as_str());
    if matches!(source, Some(ValueSource::CommandLine | ValueSource::EnvVariable)) {
        return None;
    }
    let Setting { name, value, .. } = setting;
    match option.get_action() {
        ArgAction::SetTrue => (value == "true").then(|| format!("--{name}")),
        _ => Some(format!("--{name}={value}")),
    }
}

/// Returns the server's option with this name.
fn option<'a>(root: &'a Command, server: &str, name: &str) -> Option<&'a Arg> {
    let command = root.find_subcommand(server)?;
    command.get_opts().find(|option| option.get_long() == Some(name))
}

/// Formats a value for the command line. Lists are comma-separated.
fn text_of(value: &DeValue<'_>) -> Option<String> {
    match value {
        DeValue::String(text) => Some(text.to_string()),
        DeValue::Integer(number) => Some(number.to_string()),
        DeValue::Boolean(is_set) => Some(is_set.to_string()),
        DeValue::Array(values) => {
            let values: Option<Vec<String>> = values.iter().map(|value| text_of(value.get_ref())).collect();
            values.map(|values| values.join(","))
        }
        DeValue::Float(_) | DeValue::Datetime(_) | DeValue::Table(_) => None,
    }
}

fn no_value(name: &str) -> String {
    format!("'{name}' must be a string, a number, true or false, or a list of strings")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::Braid;

    const FILE: &str = "storage = \"s3://lake/x\"\nworkers = [\"a:1\", \"b:2\"]\ns3-requester-pays = true\r\n\n\
                        [worker]\ngrpc = \"0.0.0.0:8002\"\ncache-memory = 4096\n\n[metadata]\nstorage = \"s3://other\"\n";

    fn parse(text: &str) -> Result<ConfigFile, String> {
        ConfigFile::parse("f".to_owned(), text, &Braid::command()).map_err(|error| error.to_string())
    }

    fn options(server: &str) -> Vec<(String, String, usize)> {
        let (root, file) = (Braid::command(), parse(FILE).unwrap());
        let found = file.of(&root, server);
        found.map(|setting| (setting.name.clone(), setting.value.clone(), setting.line)).collect()
    }

    #[test]
    fn a_server_takes_what_is_for_it_and_what_is_for_all() {
        let of = |name: &str, value: &str, line| (name.to_owned(), value.to_owned(), line);
        let mut worker = options("worker");
        worker.sort();
        assert_eq!(
            worker,
            [
                of("cache-memory", "4096", 7),
                of("grpc", "0.0.0.0:8002", 6),
                of("s3-requester-pays", "true", 3),
                of("storage", "s3://lake/x", 1),
            ]
        );
        assert!(options("metadata").contains(&of("storage", "s3://other", 10)));
        assert!(options("metadata").contains(&of("workers", "a:1,b:2", 2)));
        assert_eq!(options("store"), []);
        assert_eq!(parse("endpoint = \"http://lake:8001\"\nca_file = \"x\"\n").unwrap().settings, []);
    }

    #[test]
    fn mistakes_are_named_with_their_line() {
        for (text, said) in [
            ("a = 1\nb", "not valid TOML"),
            ("\nstorge = \"s3://lake\"", "f:2: no server has an option 'storge'"),
            ("config = \"x\"", "f:1: no server has an option 'config'"),
            ("[wroker]\n", "f:1: there is no server 'wroker': sections are up, metadata"),
            ("[store]\n\nkv = \"tikv://pd\"", "f:3: 'braid store' has no option 'kv'"),
            ("storage = 1.5", "f:1: 'storage' must be a string"),
            ("kv = [[1.5]]", "f:1: 'kv' must be"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(said), "{text}: {error}");
        }
    }
}
