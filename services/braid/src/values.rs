//! Values of the servers' options. Each kind is read in one way, from the command line, a variable or the
//! configuration file.

use std::any::TypeId;
use std::path::PathBuf;
use std::time::Duration;

use braid_types::{
    check_server_url, parse_duration, parse_duration_in, parse_host, parse_size, parse_switch,
};
use clap::builder::{PathBufValueParser, TypedValueParser};
use clap::{Arg, Command};

/// Applies the rules that hold for all options with a variable. An empty variable counts as unset, as Compose
/// files and charts leave them; for a list it is the empty list.
pub(crate) fn with_common_rules(command: Command) -> Command {
    command.mut_subcommands(with_common_rules).mut_args(|mut option| {
        let Some(variable) = option.get_env() else { return option };
        let is_empty = std::env::var_os(variable).is_some_and(|value| value.is_empty());
        // An address of a database may have a password.
        if variable == "BRAID_KV" {
            option = option.hide_env_values(true);
        }
        if is_empty && option.get_value_delimiter().is_none() {
            option = option.env(None);
        }
        if is_path(&option) { option.value_parser(PathBufValueParser::new().try_map(path)) } else { option }
    })
}

pub(crate) fn is_path(option: &Arg) -> bool {
    option.get_value_parser().type_id() == TypeId::of::<PathBuf>()
}

pub(crate) fn is_switch(option: &Arg) -> bool {
    option.get_value_parser().type_id() == TypeId::of::<bool>()
}

/// Refuses `~` and does not expand it, since a folder of that name may hold an installation.
pub(crate) fn path(path: PathBuf) -> Result<PathBuf, &'static str> {
    match path.starts_with("~") {
        true => Err(
            "only a shell expands '~': give the whole path, or begin with './~' for a folder of that name",
        ),
        false => Ok(path),
    }
}

pub(crate) fn switch(text: &str) -> Result<bool, &'static str> {
    parse_switch(text).ok_or("it must be true or false, yes or no, on or off, 1 or 0")
}

pub(crate) fn size<T: TryFrom<u64>>(text: &str) -> Result<T, String> {
    let bytes = parse_size(text).and_then(|bytes| bytes.try_into().ok());
    bytes.ok_or_else(|| format!("'{text}' is not a size such as 512MiB, 1.5GiB or 100GB"))
}

/// Parses a number of seconds, or a duration with its unit.
pub(crate) fn seconds(text: &str) -> Result<u32, &'static str> {
    let seconds = parse_duration_in(text, Duration::from_secs(1)).and_then(|seconds| seconds.try_into().ok());
    seconds.ok_or("it must be a whole number of seconds, such as 300 or 5m")
}

/// Parses a number of milliseconds, or a duration with its unit.
pub(crate) fn milliseconds(text: &str) -> Result<f64, &'static str> {
    let with_unit = || parse_duration(text).map(|duration| duration.as_secs_f64() * 1000.0);
    text.parse().ok().or_else(with_unit).ok_or("it must be a number of milliseconds, such as 30 or 30ms")
}

pub(crate) fn url(text: &str) -> Result<String, &'static str> {
    check_server_url(text).map(|()| text.to_owned())
}

/// S3's clients and the web UI's links expect the server at the root of its host.
pub(crate) fn url_without_path(text: &str) -> Result<String, &'static str> {
    check_server_url(text)?;
    let url = text.trim_end_matches('/');
    match url.matches('/').count() {
        2 => Ok(url.to_owned()),
        _ => Err(
            "it must have no path: Braid cannot be served below one, so give it a host name or a port of its own",
        ),
    }
}

pub(crate) fn domain(text: &str) -> Result<String, &'static str> {
    match parse_host(text) {
        Some((domain, None)) => Ok(domain.to_owned()),
        _ => Err("it must be a domain such as s3.lake.example, without scheme, port and '*'"),
    }
}

/// Parses an item of a list of hosts. It may be empty, as an empty list is.
pub(crate) fn listed_host(text: &str) -> Result<String, &'static str> {
    match text.trim() {
        host if host.is_empty() || parse_host(host).is_some() => Ok(host.to_owned()),
        _ => Err("it must be HOST or HOST:PORT, without scheme, path and '*'"),
    }
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::Braid;

    fn refusal(line: &str) -> Option<String> {
        let parsed = with_common_rules(Braid::command()).try_get_matches_from(line.split(' '));
        parsed.err().map(|error| error.to_string())
    }

    #[test]
    fn values_are_taken_with_their_units() {
        for line in [
            "braid up --cache-memory 1.5GiB --mvcc-retention 2d --data ./~/lake",
            "braid up --webhook-hosts a.example,[::1]:80, --s3-domain s3.example --public-url https://lake/",
            "braid dev-s3 --bandwidth 10MB --latency 0.5 --directory-latency 2ms --session-life 5m",
        ] {
            assert_eq!(refusal(line), None);
        }
        assert_eq!((milliseconds("2s"), seconds("5m")), (Ok(2000.0), Ok(300)));
    }

    #[test]
    fn a_value_that_cannot_work_is_refused() {
        for (option, reason) in [
            ("--data=~/lake", "only a shell"),
            ("--master-key-file=~/key", "only a shell"),
            ("--cache-memory=99999999999TiB", "is not a size"),
            ("--mvcc-retention=90m", "hours"),
            ("--public-url=lake:8000", "http://host:port"),
            ("--public-url=https://lake/braid/", "no path"),
            ("--s3-endpoint=minio:9000", "http://host:port"),
            ("--s3-public-url=http://", "host's name"),
            ("--s3-domain=s3.example:8000", "without scheme, port"),
            ("--webhook-hosts=a,https://b", "HOST:PORT"),
            ("--webhook-hosts=*.example", "HOST:PORT"),
        ] {
            let refusal = refusal(&format!("braid up --storage s3://lake {option}")).unwrap_or_default();
            assert!(refusal.contains(reason), "{option}: {refusal}");
        }
    }
}
