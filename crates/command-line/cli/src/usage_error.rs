//! Errors in the command line, which repeat what was typed.

use clap::error::{ContextKind, ContextValue, Error};

use crate::text::{Plain, steers};

/// Commands of Git, DVC, lakectl and the shell that Braid does not have, and what does their work.
const FOREIGN_COMMANDS: [(&[&str], &str); 12] = [
    (&["upload", "push"], "`braid put` uploads; in a working copy, `braid commit` also uploads"),
    (
        &["add", "stage"],
        "nothing needs adding: in a working copy, `braid commit` takes all changes, or the paths after `--`",
    ),
    (&["download"], "`braid get` downloads; `braid clone` makes a working copy"),
    (&["fetch"], "`braid pull` updates a working copy"),
    (&["sync"], "use `braid put --changed --delete` or `braid get --changed --delete`"),
    (&["switch"], "`braid checkout` switches a working copy, and with -b creates the branch"),
    (
        &["rebase"],
        "`braid merge` brings the changes of another branch, and `braid cherry-pick` those of one commit",
    ),
    (&["sparse-checkout"], "`braid select` chooses the files of a working copy"),
    (&["stash"], "commit the changes to a new branch: `braid checkout -b NAME`, then `braid commit`"),
    (&["mkdir"], "a directory exists once it has an object: use `braid put`"),
    (&["fs"], "the commands for objects have no group: use `braid ls`, `put`, `get`, `cat`, `stat` or `rm`"),
    (
        &["local"],
        "the commands for working copies have no group: use `braid init`, `clone`, `status`, `commit` or `pull`",
    ),
];

/// Replaces the guess at a similar command, if the unknown one is a command of another tool.
fn translate_command(error: &mut Error) {
    let Some(ContextValue::String(typed)) = error.get(ContextKind::InvalidSubcommand) else { return };
    let Some((_, advice)) = FOREIGN_COMMANDS.iter().find(|(names, _)| names.contains(&typed.as_str())) else {
        return;
    };
    // The usage of a group, such as `braid user`, has its name before the options.
    let usage = error.get(ContextKind::Usage).map(ToString::to_string).unwrap_or_default();
    if usage.split_whitespace().nth(2).is_some_and(|word| word.starts_with(['[', '<'])) {
        error.remove(ContextKind::SuggestedSubcommand);
        error.insert(ContextKind::Suggested, ContextValue::StyledStrs(vec![(*advice).into()]));
    }
}

/// Returns the error as it is shown: with advice on other tools' commands, and with control characters escaped as in all other output.
pub fn escaped(mut error: Error) -> Error {
    translate_command(&mut error);
    let raw = error.context().filter_map(|(kind, value)| match value {
        ContextValue::String(text) if text.contains(steers) => Some((kind, Plain(text).to_string())),
        _ => None,
    });
    let replaced: Vec<_> = raw.collect();
    if replaced.is_empty() {
        return error;
    }
    for (kind, text) in replaced {
        error.insert(kind, ContextValue::String(text));
    }
    // The tips repeat the argument too.
    error.remove(ContextKind::Suggested);
    let reason = std::error::Error::source(&error).map(ToString::to_string);
    let (Some(value), Some(argument), Some(reason)) =
        (error.get(ContextKind::InvalidValue), error.get(ContextKind::InvalidArg), reason)
    else {
        return error;
    };
    Error::raw(error.kind(), format!("invalid value '{value}' for '{argument}': {}\n", Plain(&reason)))
}

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::*;
    use crate::Cli;

    #[test]
    fn what_was_typed_cannot_steer_a_terminal() {
        for words in [
            &["ls", "one\r\ntwo"][..],
            &["one\r\ntwo"],
            &["ls", "braid://lake/main/", "--one\r\ntwo"],
            &["ls", "braid://lake/main/", "-o", "one\r\ntwo"],
        ] {
            let error = Cli::try_parse_from([&["braid"], words].concat()).unwrap_err();
            let (kind, error) = (error.kind(), escaped(error));
            let shown = error.to_string();
            assert!(shown.contains(r"one\r\ntwo") && !shown.contains('\r'), "{shown}");
            assert_eq!((error.kind(), error.exit_code()), (kind, 2));
        }
    }
}
