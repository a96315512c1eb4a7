//! Parsing of command lines.

use std::any::TypeId;
use std::ffi::OsString;

use braid_cli::{Cli, Command, Completed, OutputFormat, complete};
use braid_types::{BranchName, RefExpression, TagName};
use clap::{CommandFactory, Parser};

fn all_commands(root: &clap::Command) -> Vec<clap::Command> {
    let below = root.get_subcommands().flat_map(all_commands);
    std::iter::once(root.clone()).chain(below).collect()
}

#[test]
fn the_definition_is_sound() {
    Cli::command().debug_assert();
}

#[test]
fn every_command_has_examples_and_every_example_is_understood() {
    let copy = tempfile::tempdir().unwrap();
    let link = format!("src: lakefs://lake/main/\nat_head: {}\n", "a".repeat(64));
    std::fs::write(copy.path().join(".lakefs_ref.yaml"), link).unwrap();
    for command in all_commands(&Cli::command()) {
        if command.has_subcommands() {
            continue;
        }
        let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
        let examples: Vec<&str> = help
            .lines()
            .filter_map(|line| line.strip_prefix("  "))
            .filter(|line| line.contains("braid "))
            .collect();
        assert!(!examples.is_empty(), "{} has no example", command.get_name());
        for example in examples {
            let line = &example[example.find("braid ").unwrap()..];
            let ends = ["   ", " > ", " | "];
            let line = ends.iter().fold(line, |line, end| line.split(end).next().unwrap());
            let mut words: Vec<OsString> = shell_words(line).into_iter().map(OsString::from).collect();
            if Cli::try_parse_from(&words).is_err() {
                match complete(&words, &Cli::command(), copy.path()).unwrap() {
                    Some(Completed::Line(completed)) => words = completed,
                    Some(Completed::Parsed(..)) => continue,
                    None => {}
                }
            }
            assert!(Cli::try_parse_from(&words).is_ok(), "{line}: {:?}", Cli::try_parse_from(&words).err());
        }
    }
}

/// Splits a line into words, honoring single quotes.
fn shell_words(line: &str) -> Vec<String> {
    let parts = line.split('\'').enumerate();
    parts
        .flat_map(|(at, part)| match at % 2 {
            0 => part.split_whitespace().map(str::to_owned).collect(),
            _ => vec![part.to_owned()],
        })
        .collect()
}

#[test]
fn global_options_go_before_and_after_the_command() {
    for line in [
        "braid -o json --endpoint http://x ls braid://lake/main",
        "braid ls braid://lake/main --endpoint http://x -o json",
    ] {
        let cli = Cli::try_parse_from(line.split(' ')).unwrap();
        assert_eq!(cli.options.endpoint.as_deref(), Some("http://x"));
        assert_eq!(cli.options.output, OutputFormat::Json);
        assert!(matches!(cli.command, Command::Ls(_)));
    }
}

#[test]
fn wrong_addresses_are_refused_with_a_reason() {
    for (line, reason) in [
        ("braid ls lake/main", "looks like braid://repository/ref/path"),
        ("braid cat braid://lake/main/", "the path is missing"),
        ("braid commit braid://lake/main~1 -m x", "a branch is needed here"),
        ("braid merge braid://lake/dev/a main", "no path is allowed here"),
        ("braid merge braid://lake/dev braid://lake/main~1", "a branch is needed here"),
        ("braid merge-base braid://lake/main lake/x", "or its address"),
        ("braid tag create braid://lake/v1", "<REF>"),
        ("braid branch create braid://lake/x main --from v1", "cannot be used with"),
        ("braid gc rules lake --branch main=90", "--add"),
        ("braid get braid://lake/main/ --parallel 0", "zero"),
        ("braid diff braid://lake/main --two-dot", "RIGHT"),
        ("braid diff braid://lake/main --summary -d", "cannot be used with"),
        ("braid du lake", "looks like braid://repository/ref/path"),
        ("braid du braid://lake//", "the ref is missing"),
        ("braid fsck braid://lake/main", "only a repository can be named here"),
    ] {
        let error = Cli::try_parse_from(line.split(' ')).unwrap_err();
        assert_eq!(error.exit_code(), 2);
        assert!(error.to_string().contains(reason), "{line}: {error}");
    }
}

#[test]
fn secrets_have_no_flag() {
    let command = Cli::command();
    assert!(command.get_arguments().all(|argument| argument.get_long() != Some("secret-access-key")));
}

#[test]
fn a_text_may_begin_with_a_dash() {
    for line in [
        &["commit", "braid://lake/main", "-m", "- new labels\n- no duplicates"][..],
        &["commit", "braid://lake/main", "-m", "--message", "--meta", "-k=--v"],
        &["pr", "create", "braid://lake/dev", "main", "--title", "- fix labels", "-d", "-"],
        &["log", "braid://lake/main", "--path", "-a", "--prefix", "--b/"],
    ] {
        let words = [&["braid"], line].concat();
        assert!(Cli::try_parse_from(&words).is_ok(), "{:?}", Cli::try_parse_from(&words).err());
    }
}

#[test]
fn every_ref_goes_through_the_parser_that_takes_an_address() {
    let plain = [TypeId::of::<RefExpression>(), TypeId::of::<BranchName>(), TypeId::of::<TagName>()];
    for command in all_commands(&Cli::command()) {
        for argument in command.get_arguments() {
            let is_plain = plain.iter().any(|plain| argument.get_value_parser().type_id() == *plain);
            assert!(!is_plain, "{} of {} must be a `Named`", argument.get_id(), command.get_name());
        }
    }
}
