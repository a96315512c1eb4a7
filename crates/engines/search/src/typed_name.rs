//! Names that look like queries, such as `year=2026` and `Q1 - final.txt`. A search finds them beside what the query means.
//!
//! The condition of a write never does, because a path must not stand in for the attribute that guards it.

use std::sync::Arc;

use braid_types::{Code, Error, Result};

use crate::fragment::{Edge, Fragment};
use crate::parser::{Purpose, parse};
use crate::query::{Node, Operand, Query, Test};
use crate::terms::WORD;

impl Query {
    /// Parses what a user searches for.
    ///
    /// A text that is no valid query can still be a name. It is then searched as one, and the error is for the case
    /// that nothing has this name.
    pub fn parse_search(text: &str) -> Result<(Self, Option<Error>)> {
        let typed = text.trim();
        let could_be_name = !typed.contains(['<', '>', '"', '*']);
        let (root, refusal) = match parse(text, Purpose::Search) {
            Ok(root) if !could_be_name || has_only_words(&root) || !root.prefix().is_empty() => (root, None),
            Ok(root) => (Node::Any(vec![root, match_name(typed, false)]), None),
            Err(error) if could_be_name && error.code() == Code::InvalidArgument => {
                (match_name(typed, false), Some(error))
            }
            Err(error) => return Err(error),
        };
        Ok((Self { text: text.into(), root: Arc::new(root) }, refusal))
    }
}

/// Matches the paths that have a text between the borders of words.
pub(crate) fn match_name(text: &str, is_prefix: bool) -> Node {
    // `-1` must not find `a_-1`, nor `NOT used` find `not used`: each would be the opposite of what the query asks for.
    let before = if text.starts_with('-') { Edge::Name } else { Edge::Word };
    let after = if is_prefix || text.ends_with('/') { Edge::Anything } else { Edge::Word };
    let fragment = Node::Fragment(match text.contains("NOT") {
        true => Fragment::in_this_case(text, [before, after]),
        false => Fragment::in_any_case(text, [before, after]),
    });
    Node::All(match_first_word(text).into_iter().chain([fragment]).collect())
}

/// Matches the word with which a name begins. The index answers that, so `label:cat` reads the paths only of ranges in which
/// one has the word `label`.
fn match_first_word(text: &str) -> Option<Node> {
    let (word, rest) = text.split_at(text.find(|c: char| !c.is_ascii_alphanumeric())?);
    let is_whole = !word.is_empty() && rest.starts_with(|c: char| c.is_ascii());
    is_whole.then(|| Node::Term(WORD.into(), Test::Equal(Operand::new(word.to_ascii_lowercase()))))
}

/// Returns whether a query finds a name that is written like it anyway.
fn has_only_words(node: &Node) -> bool {
    match node {
        Node::All(nodes) | Node::Any(nodes) => nodes.iter().all(has_only_words),
        Node::Term(field, _) => field == WORD,
        Node::ComposedWord(_) => true,
        _ => false,
    }
}
