//! What the service says about a merge, in terms of the pages' controls.

use crate::advice::WayOut;
use crate::visit::Visit;

/// Returns whether a warning says that the sides of an empty comparison differ. Compare says so itself, beside its control.
pub(crate) fn is_about_empty_diff(text: &str) -> bool {
    text.contains("' differ, but this diff is empty: ") && text.ends_with("compares them directly")
}

/// Drops the advice for the command line from a note of a diff of rows.
pub(super) fn without_two_dot(note: &str) -> &str {
    note.trim_end_matches(" A two-dot diff (--two-dot) compares the two directly.")
}

/// Rewords a warning about the cause of a conflict, or about a merge that was undone. Returns `None` for other warnings.
pub(crate) fn reword(visit: &Visit, text: &str) -> Option<(String, Option<WayOut>)> {
    let plain = without_options(text);
    if plain != text {
        return Some((plain, None));
    }
    let (undo, _) = text.strip_prefix("commit ")?.split_once(" undid the merge ")?;
    let (fact, command) = text.split_once(": `braid revert braid://")?;
    // The service does not know the branch if the page has compared commits.
    let named = command.split(['/', ' ']).nth(1).filter(|branch| *branch != "BRANCH");
    let branch = Some(visit.query.get("base")).filter(|base| !base.is_empty()).or(named);
    let commit = branch.map(|branch| visit.link("commit").with("id", undo).with("branch", branch));
    Some((
        format!("{fact}. Revert {undo} to get them back."),
        commit.map(|commit| ("Open that commit", commit)),
    ))
}

/// How the options of the command line begin that resolve a conflict.
const CHOOSING: &str = ": choose with `--take ";
/// The same for the rows of a file.
const CHOOSING_ROWS: [&str; 3] =
    [": decide it with `--", ": decide them with `--", ": merge its rows with `--"];

/// Drops those options from each clause of a message, because the page of the conflicts has controls for them.
pub(super) fn without_options(message: &str) -> String {
    let message = CHOOSING_ROWS.iter().fold(message.to_owned(), |text, start| text.replace(start, CHOOSING));
    let mut parts = message.split(CHOOSING);
    let mut text = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        text.extend(part.find("`; ").map(|end| &part[end + 1..]));
    }
    if message.ends_with('.') && !text.ends_with('.') {
        text.push('.');
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_cause_stays_and_its_options_go() {
        let options = ": choose with `--take ours:a` or `--take theirs:a`";
        let message =
            format!("2 paths conflict; one moved{options}, or `--follow-moves`; both rewrote{options}.");
        assert_eq!(without_options(&message), "2 paths conflict; one moved; both rewrote.");
    }

    #[test]
    fn the_options_for_rows_go_too() {
        let message = "no key matches 'a': merge its rows with `--key a=COLUMN`, or take it whole with `--take`; \
                       the rows of 'b' have 1 conflict: decide it with `--take-row`; \
                       the rows of 'c' have 2 conflicts: decide them with `--take-row`.";
        assert_eq!(
            without_options(message),
            "no key matches 'a'; the rows of 'b' have 1 conflict; the rows of 'c' have 2 conflicts."
        );
    }
}
