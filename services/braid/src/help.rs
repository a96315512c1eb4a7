//! The layout of `--help`: a short first page, all commands in groups, and paragraphs that fit the terminal.

use std::ffi::OsString;

use clap::Command;

const GROUPS: [(&str, &str); 9] = [
    ("Daily work", "ls put get cp rm diff commit log branch tag merge pr clone status pull"),
    ("Start", "demo up migrate repo whoami info completion"),
    ("More on objects", "cat stat find du attr mv apply import warm mount umount table"),
    ("More on versions", "show blame reflog contains merge-base revert cherry-pick commit-set check"),
    ("More on working copies", "init checkout select reset cache"),
    ("Change feed", "watch consumer webhook"),
    ("Access", "login logout token user group policy grant revoke grants can-i audit secret key"),
    ("Administration", "job gc erase fsck pack backup dump restore host admin"),
    ("Servers", "metadata gateway worker coordinator csi store config storage kv health dev-s3"),
];

/// The group of the commands that no group names.
const OTHER: &str = "Other";

const FIRST_PAGE_END: &str =
    "`braid help` lists all commands and their common options. `braid COMMAND --help` explains one.";

/// Makes `root`'s help a page with only the commands of daily work.
pub(crate) fn with_first_page(root: Command) -> Command {
    let commands = format_groups(&root, &grouped(&root)[..1]);
    root.help_template(format!("{commands}{{after-help}}\n\n{FIRST_PAGE_END}"))
}

/// Makes `root`'s help list all commands and options if the `words` of the command line ask for `help`.
pub(crate) fn fit_to_words(root: Command, mut words: impl Iterator<Item = OsString>) -> Command {
    if words.any(|word| word == "help") { with_groups(root) } else { root }
}

/// Replaces the flat list of `root`'s commands by the groups.
fn with_groups(root: Command) -> Command {
    let style = *root.get_styles().get_header();
    let commands = format_groups(&root, &grouped(&root));
    root.help_template(format!("{commands}\n\n{style}Options:{style:#}\n{{options}}{{after-help}}"))
}

/// Returns the beginning of a template, up to the end of the last command's line.
fn format_groups(root: &Command, groups: &[(&str, Vec<&Command>)]) -> String {
    let style = *root.get_styles().get_header();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}".to_owned();
    for (title, commands) in groups {
        template += &format!("\n\n{style}{title}:{style:#}");
        for command in commands {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            template += &format!("\n  {:<12} {about}", command.get_name());
        }
    }
    template
}

/// Returns the groups that have commands.
fn grouped(root: &Command) -> Vec<(&'static str, Vec<&Command>)> {
    let members = |names: &str| names.split(' ').filter_map(|name| root.find_subcommand(name)).collect();
    let mut groups: Vec<(_, Vec<_>)> = GROUPS.iter().map(|(title, names)| (*title, members(names))).collect();
    let others = root.get_subcommands().filter(|command| !command.is_hide_set() && groups_of(command) == 0);
    groups.push((OTHER, others.collect()));
    groups.retain(|(_, commands)| !commands.is_empty());
    groups
}

/// Returns how often the groups name a command.
fn groups_of(command: &Command) -> usize {
    GROUPS.iter().flat_map(|(_, names)| names.split(' ')).filter(|name| *name == command.get_name()).count()
}

/// Joins the lines of each paragraph after the options, so that only the terminal's width breaks them.
pub(crate) fn with_whole_paragraphs(command: Command) -> Command {
    let command = command.mut_subcommands(with_whole_paragraphs);
    match command.get_after_help().map(|text| joined(&text.to_string())) {
        Some(text) => command.after_help(text),
        None => command,
    }
}

/// Indented lines, such as examples, stay as they are.
fn joined(text: &str) -> String {
    let is_prose = |line: &str| !line.is_empty() && !line.starts_with(' ');
    let mut lines: Vec<String> = Vec::new();
    for line in text.lines() {
        match lines.last_mut() {
            Some(last) if is_prose(last) && is_prose(line) => *last += &format!(" {line}"),
            _ => lines.push(line.to_owned()),
        }
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory;

    use super::*;
    use crate::command::Braid;

    #[test]
    fn every_command_is_in_exactly_one_group() {
        for command in Braid::command().get_subcommands().filter(|command| !command.is_hide_set()) {
            assert_eq!(groups_of(command), 1, "{}", command.get_name());
        }
    }

    fn render(line: &str) -> String {
        let words = || line.split(' ').map(OsString::from);
        fit_to_words(Braid::definition(), words()).try_get_matches_from(words()).unwrap_err().to_string()
    }

    #[test]
    fn the_first_page_has_the_daily_commands_and_leads_to_the_others() {
        for line in ["braid", "braid -h", "braid --help"] {
            let help = render(line);
            for part in ["<COMMAND>\n\nDaily work:\n  ls  ", "\n\nFirst steps:", "`braid help` lists all"] {
                assert!(help.contains(part), "{help}");
            }
            assert!(!help.contains("coordinator") && help.lines().count() <= 40, "{help}");
        }
    }

    #[test]
    fn the_command_help_lists_all_commands_and_options() {
        let help = render("braid help");
        for command in Braid::command().get_subcommands().filter(|command| !command.is_hide_set()) {
            assert!(help.contains(&format!("\n  {} ", command.get_name())), "{}", command.get_name());
        }
        assert!(help.contains("\n\nOptions:\n") && help.contains("--endpoint"), "{help}");
        assert!(!help.contains("Other:"), "{help}");
    }

    #[test]
    fn a_command_without_a_group_is_listed_too() {
        let root = Braid::command().subcommand(Command::new("novel").about("Do something new"));
        let help = with_groups(root).render_help().to_string();
        assert!(help.contains("Other:\n  novel        Do something new\n"), "{help}");
    }

    #[test]
    fn only_the_terminal_breaks_a_paragraph() {
        assert_eq!(
            joined("Examples:\n  a\n  b\n\nOne\ntwo.\n\nThree:\n  c"),
            "Examples:\n  a\n  b\n\nOne two.\n\nThree:\n  c"
        );
        let root = Braid::definition();
        let help = root.find_subcommand("put").and_then(Command::get_after_help).unwrap().to_string();
        assert!(help.contains("are listed, the others are uploaded"), "{help}");
    }

    #[test]
    fn commands_that_are_easily_confused_name_each_other() {
        let root = Braid::definition();
        let pairs = [
            ("key", "user key"),
            ("reset", "branch reset"),
            ("restore", "backup restore"),
            ("restore", "branch restore"),
            ("store", "storage"),
        ];
        for (one, other) in pairs.into_iter().flat_map(|(one, other)| [(one, other), (other, one)]) {
            let command = one.split(' ').fold(&root, |command, name| command.find_subcommand(name).unwrap());
            let help = command.get_after_help().map(ToString::to_string).unwrap_or_default();
            assert!(help.contains(&format!("`braid {other}")), "{one} does not name {other}");
        }
    }
}
