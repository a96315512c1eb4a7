//! The layout of `--help`: the list of commands in groups, and paragraphs that fit the terminal.

use clap::Command;

const GROUPS: [(&str, &str); 9] = [
    ("Daily work", "ls put get cp rm diff commit log branch tag merge pr"),
    ("Start", "demo up migrate repo whoami info completion"),
    ("More on objects", "cat stat find du attr mv apply import warm mount umount table"),
    ("More on versions", "show blame reflog contains merge-base revert cherry-pick commit-set check"),
    ("Working copies", "init clone status pull checkout select reset cache"),
    ("Change feed", "watch consumer webhook"),
    ("Access", "login logout token user group policy grant revoke grants can-i audit secret key"),
    ("Administration", "job gc erase fsck pack backup dump restore host admin"),
    ("Servers", "metadata gateway worker coordinator csi store config storage kv health dev-s3"),
];

/// The group of the commands that no group names.
const OTHER: &str = "Other";

/// Replaces the flat list of `root`'s commands by the groups.
pub(crate) fn with_groups(root: Command) -> Command {
    let style = *root.get_styles().get_header();
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n".to_owned();
    for (title, commands) in grouped(&root) {
        template += &format!("\n{style}{title}:{style:#}\n");
        for command in commands {
            let about = command.get_about().map(ToString::to_string).unwrap_or_default();
            template += &format!("  {:<12} {about}\n", command.get_name());
        }
    }
    root.help_template(format!("{template}\n{style}Options:{style:#}\n{{options}}{{after-help}}"))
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

    #[test]
    fn the_help_leads_with_the_dozen_of_daily_work() {
        let root = Braid::command();
        let (title, commands) = grouped(&root).remove(0);
        assert_eq!((title, commands.len()), ("Daily work", 12));
        let help = Braid::definition().render_help().to_string();
        for part in
            ["<COMMAND>\n\nDaily work:\n  ls  ", "Working copies:\n  init  ", "--endpoint", "First steps:"]
        {
            assert!(help.contains(part), "{help}");
        }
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
