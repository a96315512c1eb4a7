//! Notes for the user, of which a thousand files must not give a thousand.

use crate::table::cell;

const MAX_SENTENCES: usize = 30;

/// A bounded list of different sentences.
#[derive(Debug, Default)]
pub(crate) struct Sentences {
    kept: Vec<String>,
    left_out: usize,
}

impl Sentences {
    pub(crate) fn add(&mut self, sentence: &str) {
        let sentence = cell(sentence);
        if self.kept.contains(&sentence) {
            return;
        }
        if self.kept.len() < MAX_SENTENCES {
            self.kept.push(sentence);
        } else {
            self.left_out += 1;
        }
    }

    pub(crate) fn to_vec(&self) -> Vec<String> {
        let more = (self.left_out > 0)
            .then(|| format!("This list leaves out {}.", counted(self.left_out as u64, "more note")));
        self.kept.iter().cloned().chain(more).collect()
    }
}

/// Returns "1 row" or "2 rows".
pub(crate) fn counted(count: u64, noun: &str) -> String {
    format!("{count} {noun}{}", if count == 1 { "" } else { "s" })
}
