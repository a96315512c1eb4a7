//! `braid.toml`: server options in a file. The command line and environment variables take precedence.
//!
//! Top-level options apply to every server that has them, options in a section to one kind of server. They
//! are added to the command line unless it or a variable already sets them, so they are parsed and validated
//! like all other options.

use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};

use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::parser::ValueSource;
use clap::{Arg, ArgAction, ArgMatches, Command};
use toml::de::{DeTable, DeValue};

use crate::values::{is_path, is_switch, switch};

/// The commands whose options may be in the file.
pub(crate) const SERVERS: [&str; 6] = ["up", "metadata", "gateway", "worker", "coordinator", "store"];

/// Commands that work on a server's store. They find it in the file, unless it is named otherwise.
const TOOLS: [&str; 2] = ["key", "kv"];

/// The options that name a store.
const STORE: [&str; 2] = ["data", "kv"];

/// Client settings, which servers ignore: `--config` also names the clients' file.
const CLIENTS: [&str; 8] = [
    "endpoint",
    "access_key_id",
    "secret_access_key",
    "secret_access_key_file",
    "ca_file",
    "token_file",
    "client_cert",
    "client_key",
];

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
    /// The file is not text.
    #[error("the configuration file '{file}' {reason}")]
    Encoding { file: String, reason: String },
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
        let variable = std::env::var_os(VARIABLE).filter(|path| !path.is_empty());
        let named = named.map(PathBuf::from).or(variable.map(PathBuf::from));
        if named.is_none() && !Path::new(DEFAULT_FILE).exists() {
            return Ok(None);
        }
        let path = &*named.unwrap_or_else(|| DEFAULT_FILE.into());
        let file = path.display().to_string();
        let content =
            fs::read(path).map_err(|error| ConfigError::Unreadable { file: file.clone(), error })?;
        let text = braid_types::text_file::text_of(&content)
            .map_err(|reason| ConfigError::Encoding { file: file.clone(), reason })?;
        Self::parse(file, &text, root).map(Some)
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
                let Some(option) = SERVERS.iter().find_map(|server| option(root, server, &name)) else {
                    return Err(wrong(place, format!("no server has an option '{name}'")));
                };
                let value =
                    value_of(option, &name, value.get_ref()).map_err(|reason| wrong(place, reason))?;
                settings.push(Setting { server: None, name, value, line: line(place) });
                continue;
            };
            if !SERVERS.contains(&&*name) {
                let reason = format!("there is no server '{name}': sections are {}", SERVERS.join(", "));
                return Err(wrong(place, reason));
            }
            for (key, value) in section {
                let (place, key) = (key.span().start, key.get_ref().to_string());
                let Some(option) = option(root, &name, &key) else {
                    return Err(wrong(place, format!("'braid {name}' has no option '{key}'")));
                };
                let value = value_of(option, &key, value.get_ref()).map_err(|reason| wrong(place, reason))?;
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

    /// Parses a server's option as if it were on its command line.
    pub(crate) fn check(&self, root: &Command, server: &str, setting: &Setting) -> Result<(), ConfigError> {
        let argument = format!("--{}={}", setting.name, setting.value);
        let Err(error) = root.clone().try_get_matches_from(["braid", server, &argument]) else {
            return Ok(());
        };
        let is_wrong = matches!(error.kind(), ErrorKind::InvalidValue | ErrorKind::ValueValidation);
        let is_named = matches!(error.get(ContextKind::InvalidArg),
            Some(ContextValue::String(name)) if name.starts_with(&format!("--{} ", setting.name)));
        // Other options may be missing: environment variables can supply them.
        if !(is_wrong && is_named) {
            return Ok(());
        }
        let said = braid_cli::escaped(error).to_string();
        let reason = said.lines().next().unwrap_or_default().trim_start_matches("error: ").to_owned();
        Err(ConfigError::Line { file: self.name.clone(), line: setting.line, reason })
    }

    /// Returns the server whose store the [tools](TOOLS) work on.
    pub(crate) fn server_with_store(&self) -> &'static str {
        let has_section =
            |server| self.settings.iter().any(|setting| setting.server.as_deref() == Some(server));
        if has_section("metadata") && !has_section("up") { "metadata" } else { "up" }
    }
}

/// Adds the configuration file's options to the command line of a server or a [tool](TOOLS). Other command
/// lines are unchanged.
pub(crate) fn complete(mut line: Vec<OsString>, root: &Command) -> Result<Vec<OsString>, ConfigError> {
    // Finding out which command is called takes a copy of all commands, which clients should not wait for.
    if !line.iter().any(|word| SERVERS.iter().chain(&TOOLS).any(|name| word == name)) {
        return Ok(line);
    }
    // Errors in the command line are reported once it is complete.
    let Ok(matches) = root.clone().ignore_errors(true).try_get_matches_from(&line) else { return Ok(line) };
    let Some((command, given)) = reader(root, &matches) else { return Ok(line) };
    let named = given.get_one::<PathBuf>("config").map(PathBuf::as_path);
    let Some(file) = ConfigFile::find(named, root)? else { return Ok(line) };
    let server = SERVERS.into_iter().find(|server| *server == command.get_name());
    let server = server.unwrap_or_else(|| file.server_with_store());
    for setting @ Setting { name, value, .. } in file.of(root, server) {
        let Some(option) = long(command, name).filter(|option| !is_given(option, given)) else { continue };
        file.check(root, server, setting)?;
        match option.get_action() {
            ArgAction::SetTrue if value == "false" => {}
            ArgAction::SetTrue => line.push(format!("--{name}").into()),
            _ => line.push(format!("--{name}={value}").into()),
        }
    }
    Ok(line)
}

/// Returns the command that is called and its arguments, if it reads the file.
fn reader<'a>(root: &'a Command, matches: &'a ArgMatches) -> Option<(&'a Command, &'a ArgMatches)> {
    let below = |command: &'a Command, matches: &'a ArgMatches| {
        let (name, given) = matches.subcommand()?;
        Some((command.find_subcommand(name)?, given))
    };
    let (command, given) = below(root, matches)?;
    if !TOOLS.contains(&command.get_name()) {
        return SERVERS.contains(&command.get_name()).then_some((command, given));
    }
    let (action, given) = below(command, given)?;
    let mut store = STORE.into_iter().filter_map(|name| long(action, name));
    (!store.any(|option| is_given(option, given))).then_some((action, given))
}

/// Returns whether the command line or a variable sets an option.
fn is_given(option: &Arg, given: &ArgMatches) -> bool {
    let source = given.value_source(option.get_id().as_str());
    matches!(source, Some(ValueSource::CommandLine | ValueSource::EnvVariable))
}

/// Returns the server's option with this name.
fn option<'a>(root: &'a Command, server: &str, name: &str) -> Option<&'a Arg> {
    long(root.find_subcommand(server)?, name)
}

fn long<'a>(command: &'a Command, name: &str) -> Option<&'a Arg> {
    command.get_arguments().find(|option| option.get_long() == Some(name))
}

/// Returns an option's value for the command line. That of a switch is `true` or `false`.
fn value_of(option: &Arg, name: &str, value: &DeValue<'_>) -> Result<String, String> {
    let text = text_of(value)
        .ok_or_else(|| format!("'{name}' must be a string, a number, true or false, or a list of strings"))?;
    match value {
        _ if is_switch(option) => match switch(&text) {
            Ok(is_on) => Ok(is_on.to_string()),
            Err(reason) => Err(format!("invalid value {text:?} for '{name}': {reason}")),
        },
        DeValue::Boolean(_) => {
            Err(format!("'{name}' is not a switch: give its value, or leave the line out"))
        }
        DeValue::Array(items) if is_path(option) && items.len() != 1 => {
            Err(format!("'{name}' must be one path, not a list"))
        }
        _ => Ok(text),
    }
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

    /// Returns what a file with this content adds to a command line.
    fn added(line: &str, content: &[u8]) -> Result<String, String> {
        let file = tempfile::NamedTempFile::new().unwrap();
        fs::write(&file, content).unwrap();
        let line: Vec<OsString> =
            line.split(' ').map(Into::into).chain(["--config".into(), file.path().into()]).collect();
        let whole = complete(line.clone(), &Braid::definition()).map_err(|error| error.to_string())?;
        Ok(whole[line.len()..].join(" ".as_ref()).into_string().unwrap())
    }

    #[test]
    fn a_value_is_understood_or_refused_with_its_line() {
        for (value, argument) in
            [("\"yes\"", "--all-roles"), ("1", "--all-roles"), ("\"Off\"", ""), ("false", "")]
        {
            assert_eq!(added("braid up", format!("all-roles = {value}").as_bytes()).unwrap(), argument);
        }
        assert!(added("braid up", b"\ndata = '~/lake'").unwrap_err().contains(":2: invalid value '~/lake'"));
        assert!(added("braid up", b"\ndata = 'donn\xe9es'").unwrap_err().ends_with("UTF-8 text: see line 2"));
    }

    #[test]
    fn tools_find_the_store_in_the_file_unless_it_is_named() {
        let single = b"data = 'state'\nhttp = '127.0.0.1:1'\n[up]\nmaster-key-file = 'key'";
        assert_eq!(added("braid key create", single).unwrap(), "--data=state --master-key-file=key");
        assert_eq!(added("braid key create --data other", single).unwrap(), "");
        let cluster = b"[metadata]\nkv = 'tikv://pd'";
        for line in ["braid key reseal", "braid kv check", "braid kv upgrade"] {
            assert_eq!(added(line, cluster).unwrap(), "--kv=tikv://pd");
        }
        assert_eq!(added("braid key create --data other", cluster).unwrap(), "");
        assert_eq!(added("braid repo list", cluster).unwrap(), "");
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
            ("\nall-roles = \"ture\"", "f:2: invalid value \"ture\" for 'all-roles'"),
            ("zone = false", "f:1: 'zone' is not a switch"),
            ("[up]\ndata = [\"a\", \"b\"]", "f:2: 'data' must be one path"),
            ("kv = [[1.5]]", "f:1: 'kv' must be"),
        ] {
            let error = parse(text).unwrap_err();
            assert!(error.contains(said), "{text}: {error}");
        }
    }
}
