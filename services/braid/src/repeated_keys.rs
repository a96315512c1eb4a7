//! Options such as `--meta KEY=VALUE`, whose values are collected by their keys.

use std::collections::HashMap;

use braid_cli::Plain;
use clap::error::{Error, ErrorKind};
use clap::{Arg, ArgMatches, Command};

/// Refuses two different values for one key, of which the command would drop one. It covers every argument whose value is named
/// with `=` in the help.
pub(crate) fn refuse(command: &Command, matches: &ArgMatches) -> Result<(), Error> {
    for argument in command.get_arguments().filter(|argument| takes_pairs(argument)) {
        let mut values = HashMap::new();
        for pair in matches.get_raw(argument.get_id().as_str()).into_iter().flatten() {
            let Some((key, value)) = pair.to_str().and_then(|pair| pair.split_once('=')) else { continue };
            if values.insert(key, value).is_some_and(|earlier| earlier != value) {
                let option = argument.get_long().map(|name| format!(" of --{name}")).unwrap_or_default();
                let message = format!("the key '{}'{option} has two values: give one\n", Plain(key));
                return Err(Error::raw(ErrorKind::ArgumentConflict, message));
            }
        }
    }
    let Some((name, matches)) = matches.subcommand() else { return Ok(()) };
    command.find_subcommand(name).map_or(Ok(()), |command| refuse(command, matches))
}

fn takes_pairs(argument: &Arg) -> bool {
    argument.get_value_names().is_some_and(|names| names.iter().any(|name| name.contains('=')))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::command::Braid;

    fn refusal(line: &str) -> Option<String> {
        let mut root = Braid::definition();
        let matches = root.try_get_matches_from_mut(format!("braid {line}").split(' ')).unwrap();
        refuse(&root, &matches).err().map(|error| error.to_string())
    }

    #[test]
    fn two_values_for_one_key_are_refused() {
        for (line, words) in [
            ("commit braid://lake/main -m x --meta a=1 --meta b=1 --meta a=2", "'a' of --meta"),
            ("pr merge braid://lake/1 --meta a=1=2 --meta a=1=3", "'a' of --meta"),
            ("attr set braid://lake/main/x label=cat label=dog", "'label' has"),
            ("dev-s3 --fault conflict=0.1 --fault conflict=1", "'conflict' of --fault"),
        ] {
            assert!(refusal(line).unwrap().contains(words), "{line}");
        }
    }

    #[test]
    fn what_drops_no_value_is_accepted() {
        assert_eq!(refusal("commit braid://lake/main -m a=0 --meta a=1 --meta b=2 --meta a=1"), None);
    }
}
