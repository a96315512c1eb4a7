//! Which of the named sources are uploaded. The answer for one does not depend on the others.

use std::fs::{self, Metadata};
use std::path::PathBuf;

use super::Put;
use crate::failure::Failure;
use crate::text::Few;
use crate::transfer::{Outcome, RulesAbove, refuse_own};

/// Number of sources that a refusal names.
const NAMED: usize = 3;

/// The sources of a command.
#[derive(Default)]
pub(super) struct Sources {
    /// Files and folders; there is at least one.
    pub(super) taken: Vec<(PathBuf, Metadata)>,
    /// Those that ignore rules leave out.
    pub(super) skipped: Vec<Outcome>,
}

impl Put {
    /// Looks at all sources, so that a wrong one is refused before anything is uploaded.
    pub(super) fn sort_sources(&self) -> Result<Sources, Failure> {
        let (mut sources, mut rules) = (Sources::default(), RulesAbove::default());
        for source in &self.sources {
            let shown = source.display();
            let found = fs::metadata(source).map_err(Failure::local(format!("read '{shown}'")))?;
            let ignored = if self.allow_ignored { Ok(None) } else { rules.judge(source, found.is_dir()) };
            let ignored = ignored.map_err(|fault| {
                Failure::Unfit(format!("nothing was uploaded: {fault}. Mend it, or give --allow-ignored"))
            })?;
            if let Some(reason) = ignored {
                sources.skipped.push(Outcome::Skipped { path: shown.to_string(), reason });
                continue;
            }
            refuse_own(source, "upload")?;
            if !found.is_dir() && !found.is_file() {
                let message = format!("'{shown}' is neither a file nor a folder; `-` reads from a pipe");
                return Err(Failure::Unfit(message));
            }
            sources.taken.push((source.clone(), found));
        }
        match sources.skipped.first().filter(|_| sources.taken.is_empty()) {
            Some(Outcome::Skipped { path, reason }) => Err(self.refuse_all(path, reason)),
            _ => Ok(sources),
        }
    }

    fn refuse_all(&self, first: &str, reason: &str) -> Failure {
        let others: Vec<String> =
            self.sources.iter().skip(1).take(NAMED).map(|source| source.display().to_string()).collect();
        let others = match others.is_empty() {
            true => String::new(),
            false => format!(", and so are {}", Few(&others, self.sources.len() as u64 - 1)),
        };
        Failure::Unfit(format!(
            "nothing was uploaded: '{first}' is left out, because {reason}{others}. --allow-ignored uploads the sources \
             that you name"
        ))
    }
}
