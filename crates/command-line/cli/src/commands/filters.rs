//! `--exclude` and `--include` of `put`, `get`, `clone` and `select`.

use clap::builder::ValueParser;
use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};

use crate::console::Console;
use crate::text::Plain;
use crate::transfer::{Action, Filter};

const OPTIONS: [(&str, Action, &str); 2] = [
    ("exclude", Action::Exclude, "Leave out the files that match a pattern (repeatable)"),
    ("include", Action::Include, "Include files that an earlier --exclude left out (repeatable)"),
];

/// The options `--exclude` and `--include`. Their relative order matters, but clap's derive preserves order
/// only within one option.
#[derive(Debug, Clone, Default)]
pub(crate) struct Filters(Filter);

impl Filters {
    /// Returns whether none was given.
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Returns the combined filter.
    pub(crate) fn filter(&self) -> &Filter {
        &self.0
    }

    /// Warns of each pattern that has matched no file of a finished transfer.
    pub(crate) fn warn_of_unmatched(&self, console: &mut Console) {
        warn_of_unmatched(self.0.unmatched(), console);
    }
}

/// Warns that these patterns have matched no file.
pub(super) fn warn_of_unmatched(rules: Vec<(Action, &str)>, console: &mut Console) {
    for (action, pattern) in rules {
        let option = action.name_option();
        console.warn(&format!(
            "no file matches '{pattern}' of {option}, which is compared with the whole path inside the folder"
        ));
    }
}

/// Checks the value of an option that takes a pattern.
pub(super) fn parse_pattern(pattern: &str) -> Result<String, String> {
    check_can_match(pattern)?;
    Filter::new([(Action::Include, pattern)]).map(|_| pattern.to_owned())
}

/// Refuses a pattern that no path below a folder can match, such as `./.env`.
fn check_can_match(pattern: &str) -> Result<(), String> {
    if pattern.trim_end_matches('/').split('/').any(|name| matches!(name, "" | "." | "..")) {
        return Err("it can match nothing: give a path inside the folder, such as 'data/a.csv'".into());
    }
    Ok(())
}

impl Args for Filters {
    fn augment_args(command: Command) -> Command {
        let options = OPTIONS.map(|(name, _, help)| {
            Arg::new(name)
                .long(name)
                .value_name("PATTERN")
                .allow_hyphen_values(true)
                .action(ArgAction::Append)
                .value_parser(ValueParser::new(parse_pattern))
                .help(help)
        });
        command.args(options)
    }

    fn augment_args_for_update(command: Command) -> Command {
        Self::augment_args(command)
    }
}

impl FromArgMatches for Filters {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let mut rules = Vec::new();
        for (name, action, _) in OPTIONS {
            let places = matches.indices_of(name).into_iter().flatten();
            let patterns = matches.get_many::<String>(name).into_iter().flatten();
            rules.extend(places.zip(patterns).map(|(place, pattern)| (place, action, pattern.as_str())));
        }
        rules.sort_unstable_by_key(|&(place, ..)| place);
        // `--include '*'` only states what holds at first.
        if let Some((_, Action::Include, pattern)) =
            rules.iter().find(|rule| !matches!(rule, (_, Action::Include, "*" | "**")))
        {
            let message = format!(
                "--include '{}' has no effect, since all files are included at first: put --exclude '*' before it",
                Plain(pattern)
            );
            return Err(clap::Error::raw(ErrorKind::ValueValidation, message));
        }
        let filter = Filter::new(rules.into_iter().map(|(_, action, pattern)| (action, pattern)));
        filter.map(Self).map_err(|error| clap::Error::raw(ErrorKind::ValueValidation, error))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        filters: Filters,
    }

    #[test]
    fn a_pattern_that_can_have_no_effect_is_refused() {
        let parse = |line: &str| Line::try_parse_from(format!("put {line}").split(' '));
        for (line, reason) in [
            ("--exclude ./.env", "can match nothing"),
            ("--exclude /home/ada/.env", "can match nothing"),
            ("--exclude=", "can match nothing"),
            ("--include *.csv", "put --exclude '*' before it"),
            ("--include *.csv --exclude *", "put --exclude '*' before it"),
        ] {
            let error = parse(line).unwrap_err().to_string();
            assert!(error.contains(reason), "{line}: {error}");
        }
        for line in
            ["--include * --exclude .env", "--exclude * --include a/", "--exclude .env --exclude ..a/"]
        {
            assert!(!parse(line).unwrap().filters.filter().accepts(".env"), "{line}");
        }
    }
}
