//! The service's errors and warnings often end with a command. Pages offer their own control in its place, if they have one.

use braid_types::RepositoryName;

use crate::link::Link;

/// The words and the address of a link that resolves a refusal.
pub(crate) type WayOut = (&'static str, Link);

/// How a command begins, the words of the link, and its page. Pages of the installation begin with `/`.
const CONTROLS: &[(&str, &str, &str)] = &[
    ("commit", "Review the uncommitted changes", "changes"),
    ("branch reset", "Review the uncommitted changes", "changes"),
    ("branch restore", "See the deleted branches", "deleted-branches"),
    ("log", "See the commits", "commits"),
    ("reflog", "See the reflog", "reflog"),
    ("pr create", "Open a pull request", "pulls"),
    ("check list", "See the checks", "checks"),
    ("check show", "See the checks", "checks"),
    ("check set", "Open the settings", "settings"),
    ("repo protect", "Open the branch protection", "settings#protection"),
    ("secret set", "Open the settings", "settings"),
    ("erase hold", "See the legal holds", "erasures"),
    ("erase list", "See the erasures", "erasures"),
    ("erase show", "See the erasures", "erasures"),
    ("gc", "Open garbage collection", "collection"),
    ("job", "See the jobs", "/jobs"),
];

/// Cuts off the last clause of a message if it names a command for which there is a page, and returns the link to that.
pub(crate) fn replace_command<'a>(
    message: &'a str,
    repository: Option<&RepositoryName>,
) -> (&'a str, Option<WayOut>) {
    let replaced = || {
        let (before, rest) = message.split_once("`braid ")?;
        let (command, _) = rest.split_once('`')?;
        let (_, label, page) = CONTROLS.iter().find(|(start, ..)| {
            command.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
        })?;
        let clause = [": ", "; ", ", or "].iter().filter_map(|mark| before.rfind(mark)).max()?;
        // The command is a user's text, such as a path, if quotes around it are still open.
        if before[clause..].matches('\'').count() % 2 == 1 || rest.ends_with('\'') {
            return None;
        }
        let link = match page.strip_prefix('/') {
            Some(page) => Link::top(page),
            None => link_in_repository(repository?, page, command),
        };
        Some((&before[..clause], Some((*label, link))))
    };
    replaced().unwrap_or((message, None))
}

/// Returns the address of a page, for the ref in the command's address.
fn link_in_repository(repository: &RepositoryName, page: &str, command: &str) -> Link {
    let address = command.split_once(&format!("braid://{repository}/")).map_or("", |(_, address)| address);
    let reference = address.split([' ', '/']).next().unwrap_or_default();
    match page {
        "changes" | "commits" => Link::of(repository, page).with("ref", reference),
        "reflog" => Link::of(repository, page).with("name", reference),
        "checks" if !reference.is_empty() => Link::of(repository, "check").with("id", reference),
        _ => Link::of(repository, page),
    }
}

/// Splits a message into pairs of plain text and the command or option that follows it, which is empty at the end.
pub(crate) fn split_at_commands(mut message: &str) -> Vec<(&str, &str)> {
    let mut parts = Vec::new();
    while let Some(start) = ["`braid ", "`--"].iter().filter_map(|mark| message.find(mark)).min()
        && let Some((command, rest)) = message[start + 1..].split_once('`')
    {
        parts.push((&message[..start], command));
        message = rest;
    }
    parts.push((message, ""));
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    fn replaced(message: &str) -> (&str, String) {
        let (text, way) = replace_command(message, Some(&"lake".parse().unwrap()));
        (text, way.map(|(_, link)| link.to_string()).unwrap_or_default())
    }

    #[test]
    fn a_command_gives_way_to_its_page() {
        for (message, text, page) in [
            ("it is held: see `braid erase hold list lake`", "it is held", "/ui/r/lake/erasures"),
            ("it runs: wait, or run `braid gc pause lake`", "it runs: wait", "/ui/r/lake/collection"),
            ("a; `braid commit braid://lake/dev` commits them", "a", "/ui/r/lake/changes?ref=dev"),
            ("no job 'x': see `braid job list --all`", "no job 'x'", "/ui/jobs"),
        ] {
            assert_eq!(replaced(message), (text, page.to_owned()));
        }
    }

    #[test]
    fn other_commands_and_the_texts_of_users_stay() {
        for message in ["it is slow: run `braid pack lake`", "there is no 'a: `braid gc`'", "a: `braid logo`"]
        {
            assert_eq!(replaced(message), (message, String::new()));
        }
        assert_eq!(split_at_commands("'`a`': run `braid pack`."), [("'`a`': run ", "braid pack"), (".", "")]);
    }
}
