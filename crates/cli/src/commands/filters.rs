//! `--exclude` and `--include` of `put` and `get`.

use clap::builder::ValueParser;
use clap::error::ErrorKind;
use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};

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
}

impl Args for Filters {
    fn augment_args(command: Command) -> Command {
        let options = OPTIONS.map(|(name, action, help)| {
            let parser = move |pattern: &str| Filter::new([(action, pattern)]).map(|_| pattern.to_owned());
            Arg::new(name)
                .long(name)
                .value_name("PATTERN")
                .allow_hyphen_values(true)
                .action(ArgAction::Append)
                .value_parser(ValueParser::new(parser))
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
        let filter = Filter::new(rules.into_iter().map(|(_, action, pattern)| (action, pattern)));
        filter.map(Self).map_err(|error| clap::Error::raw(ErrorKind::ValueValidation, error))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}
