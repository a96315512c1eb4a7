//! Confirmation prompts for destructive commands.

use std::fmt::Display;

use tokio::io::{AsyncBufReadExt, BufReader};

use crate::failure::Failure;
use crate::session::Session;
use crate::text::Plain;

/// Asks the user to confirm `what`, unless `yes` is set.
///
/// # Errors
/// [`Failure::Declined`] if the answer is not yes; [`Failure::Usage`] if the session is not interactive.
pub(crate) async fn confirm(session: &mut Session<'_>, yes: bool, what: impl Display) -> Result<(), Failure> {
    if yes {
        return Ok(());
    }
    let what = what.to_string();
    if !session.may_ask {
        return Err(Failure::Usage(format!(
            "there is no terminal to ask for a confirmation: use --yes to {what}"
        )));
    }
    session.console.ask(&format_args!("{}? [y/N] ", Plain(&capitalised(&what))));
    let mut answer = String::new();
    let read = BufReader::new(&mut session.stdin).read_line(&mut answer).await;
    read.map_err(Failure::local("read the answer"))?;
    if is_yes(&answer) { Ok(()) } else { Err(Failure::Declined) }
}

fn is_yes(answer: &str) -> bool {
    ["y", "yes"].iter().any(|yes| answer.trim().eq_ignore_ascii_case(yes))
}

fn capitalised(text: &str) -> String {
    let mut chars = text.chars();
    chars.next().map(|first| first.to_uppercase().chain(chars).collect()).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn anything_but_yes_is_no() {
        assert!(["y", "Y\n", " yes \r\n", "YES"].iter().all(|answer| is_yes(answer)));
        assert!(!["", "\n", "n", "yess", "no", "ye"].iter().any(|answer| is_yes(answer)));
    }
}
