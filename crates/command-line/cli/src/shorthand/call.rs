//! A command line, split into its command, its options and its other words. Nothing is checked.

use std::collections::BTreeMap;

use clap::{Arg, Command};

/// The parts of a command line.
#[derive(Debug, Clone, Default)]
pub(super) struct Call {
    /// Such as `pr create`.
    pub(super) command: String,
    /// The positional arguments before `--`.
    pub(super) words: Vec<String>,
    /// Those after it, if the line has it.
    pub(super) last: Option<Vec<String>>,
    /// The words that were taken for paths, and could have been refs.
    pub(super) doubtful: Vec<String>,
    /// The options and their values, as they were typed.
    options: Vec<String>,
    /// The options by their long names, each with the word that is its value.
    given: BTreeMap<String, Option<String>>,
    /// Where the typed values are.
    values: Vec<Value>,
}

/// The place of an option's value: the end of one of the words in [`Call::options`].
#[derive(Debug, Clone)]
struct Value {
    /// The option's long name.
    option: String,
    word: usize,
    start: usize,
}

impl Call {
    /// Splits `line`, which begins with the program's name. Returns `None` if its last option lacks a value.
    pub(super) fn read(line: &[String], root: &Command) -> Option<Self> {
        let (mut call, mut command, mut names) = (Self::default(), root, Vec::new());
        let mut rest = line.iter().skip(1).cloned();
        while let Some(word) = rest.next() {
            if word == "--" {
                call.last = Some(rest.by_ref().collect());
            } else if word.len() > 1 && word.starts_with('-') {
                call.read_option(word, &mut rest, [command, root])?;
            } else if let Some(below) = command.find_subcommand(&word).filter(|_| call.words.is_empty()) {
                command = below;
                names.push(below.get_name());
            } else {
                call.words.push(word);
            }
        }
        call.command = names.join(" ");
        Some(call)
    }

    /// An unknown option is kept for the parser to refuse.
    fn read_option(
        &mut self,
        word: String,
        rest: &mut impl Iterator<Item = String>,
        commands: [&Command; 2],
    ) -> Option<()> {
        let known = || commands.into_iter().flat_map(Command::get_arguments);
        let takes_value = |option: &Arg| option.get_action().takes_values();
        let (option, attached) = match word.strip_prefix("--") {
            Some(long) => {
                let (name, value) =
                    long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
                (known().find(|option| option.get_long() == Some(name)), value)
            }
            // In `-rn5`, the first option with a value takes the rest of the word.
            None => word
                .char_indices()
                .skip(1)
                .find_map(|(at, letter)| {
                    let option = known().find(|option| option.get_short() == Some(letter))?;
                    let value = Some(&word[at + letter.len_utf8()..]).filter(|value| !value.is_empty());
                    self.given.insert(option.get_long()?.to_owned(), None);
                    takes_value(option).then_some((Some(option), value))
                })
                .unwrap_or_default(),
        };
        let mut value = attached.map(str::to_owned);
        self.options.push(word);
        if value.is_none() && option.is_some_and(takes_value) {
            value = Some(rest.next()?);
            self.options.extend(value.clone());
        }
        if let Some(name) = option.and_then(Arg::get_long) {
            if let Some(value) = &value {
                let word = self.options.len() - 1;
                let start = self.options[word].len() - value.len();
                self.values.push(Value { option: name.to_owned(), word, start });
            }
            self.given.insert(name.to_owned(), value);
        }
        Some(())
    }

    /// Replaces each typed value with what `replace` returns for the option's long name and the value.
    pub(super) fn replace_values<E>(
        &mut self,
        replace: impl Fn(&str, &str) -> Result<String, E>,
    ) -> Result<(), E> {
        for Value { option, word, start } in &self.values {
            let word = &mut self.options[*word];
            let value = replace(option, &word[*start..])?;
            word.replace_range(*start.., &value);
            self.given.insert(option.clone(), Some(value));
        }
        Ok(())
    }

    /// Returns whether the option with this long name is given.
    pub(super) fn has(&self, name: &str) -> bool {
        self.given.contains_key(name)
    }

    /// Returns the last value of the option with this long name.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.given.get(name)?.as_deref()
    }

    /// Adds an option, unless it is given.
    pub(super) fn add_option(&mut self, name: &str, value: Option<&str>) {
        if !self.has(name) {
            self.options.push(value.map_or_else(|| format!("--{name}"), |value| format!("--{name}={value}")));
            self.given.insert(name.to_owned(), value.map(str::to_owned));
        }
    }

    /// Returns the positional arguments on both sides of `--`.
    pub(super) fn positionals(&self) -> Vec<&str> {
        self.words.iter().chain(self.last.iter().flatten()).map(String::as_str).collect()
    }

    /// Returns the call with these positional arguments in place of its own.
    pub(super) fn with(self, words: Vec<String>) -> Self {
        match words.iter().any(|word| word.starts_with('-')) {
            true => Self { words: Vec::new(), last: Some(words), ..self },
            false => Self { words, last: None, ..self },
        }
    }

    /// Returns the call with one more positional argument.
    pub(super) fn and(self, word: &str) -> Self {
        let words = self.positionals().into_iter().chain([word]).map(str::to_owned).collect();
        self.with(words)
    }

    /// Returns all that follows the command's name.
    pub(super) fn arguments(self) -> impl Iterator<Item = String> {
        let last = self.last.into_iter().flat_map(|last| std::iter::once("--".to_owned()).chain(last));
        self.options.into_iter().chain(self.words).chain(last)
    }

    /// Returns the whole command line.
    pub(super) fn line(self) -> Vec<String> {
        let mut line: Vec<_> =
            ["braid"].into_iter().chain(self.command.split(' ')).map(str::to_owned).collect();
        line.extend(self.arguments());
        line
    }
}
