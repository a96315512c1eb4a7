//! Patterns of object paths.

use std::fmt;

use crate::{Code, Error, limits};

/// A pattern of whole paths.
///
/// `*` stands for any characters but `/`, `**` for any characters, `?` for one character but `/`. `**/` at the start of a name also
/// stands for no directory at all: `a/**/b` matches `a/b`. A pattern that ends in `/` matches everything in that directory. `\` takes the
/// character after it literally.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PathPattern {
    text: String,
    /// The literal prefix of every matching path.
    start: String,
    rest: Vec<Token>,
}

/// A part of a pattern.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Token {
    Character(char),
    /// One character but `/`.
    One,
    /// Any characters but `/`.
    Run,
    /// Any characters.
    Any,
    /// The next two tokens may be left out.
    Optional,
}

impl PathPattern {
    /// Parses a pattern.
    ///
    /// # Errors
    /// [`Code::InvalidArgument`] if it is empty, longer than a path can be, or ends in a single `\`.
    pub fn new(text: impl Into<String>) -> Result<Self, Error> {
        let text = text.into();
        if text.is_empty() || text.len() > limits::MOVED_PATH_BYTES {
            let message = format!(
                "a pattern of paths must have 1 to {} bytes, not {}",
                limits::MOVED_PATH_BYTES,
                text.len()
            );
            return Err(Error::new(Code::InvalidArgument, "pattern", message));
        }
        let Some(tokens) = tokens(&text) else {
            let message =
                format!("pattern '{text}' ends in a single '\\': write '\\\\' for the character itself");
            return Err(Error::new(Code::InvalidArgument, text, message));
        };
        let literal = tokens.iter().map_while(|token| match token {
            Token::Character(character) => Some(*character),
            _ => None,
        });
        let start: String = literal.collect();
        let rest = tokens[start.chars().count()..].to_vec();
        Ok(Self { text, start, rest })
    }

    /// Returns the text of the pattern in which each character of `path` stands for itself.
    pub fn escape(path: &str) -> String {
        path.replace('\\', r"\\").replace('*', r"\*").replace('?', r"\?")
    }

    /// Returns the pattern as it was given.
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns what every matching path begins with.
    pub fn prefix(&self) -> &str {
        &self.start
    }

    /// Returns whether a path matches the pattern. This takes no more steps than the product of their
    /// lengths.
    pub fn matches(&self, path: &str) -> bool {
        match path.strip_prefix(&self.start) {
            None => false,
            Some(_) if self.rest == [Token::Any] => true,
            Some(path) => matches(&self.rest, path),
        }
    }
}

impl fmt::Display for PathPattern {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

/// Splits a pattern into tokens. Returns `None` if it ends in the middle of an escape.
fn tokens(text: &str) -> Option<Vec<Token>> {
    let mut tokens = Vec::new();
    let mut rest = text;
    while let Some(character) = rest.chars().next() {
        let is_at_name = matches!(tokens.last(), None | Some(Token::Character('/')));
        rest = &rest[character.len_utf8()..];
        match character {
            '*' if rest.starts_with('*') => {
                rest = rest.trim_start_matches('*');
                match rest.strip_prefix('/') {
                    Some(behind) if is_at_name => {
                        tokens.extend([Token::Optional, Token::Any, Token::Character('/')]);
                        rest = behind;
                    }
                    _ => tokens.push(Token::Any),
                }
            }
            '*' => tokens.push(Token::Run),
            '?' => tokens.push(Token::One),
            '\\' => {
                let literal = rest.chars().next()?;
                rest = &rest[literal.len_utf8()..];
                tokens.push(Token::Character(literal));
            }
            _ => tokens.push(Token::Character(character)),
        }
    }
    if text.ends_with('/') {
        tokens.push(Token::Any);
    }
    Some(tokens)
}

/// Matches `path` by tracking all reachable positions in the tokens at once.
fn matches(tokens: &[Token], path: &str) -> bool {
    let mut reached = vec![false; tokens.len() + 1];
    reached[0] = true;
    pass_optional(tokens, &mut reached);
    for character in path.chars() {
        let mut next = vec![false; tokens.len() + 1];
        for (at, token) in tokens.iter().enumerate().filter(|(at, _)| reached[*at]) {
            match token {
                Token::Character(wanted) => next[at + 1] |= character == *wanted,
                Token::One => next[at + 1] |= character != '/',
                Token::Run => next[at] |= character != '/',
                Token::Any => next[at] = true,
                Token::Optional => {}
            }
        }
        pass_optional(tokens, &mut next);
        reached = next;
    }
    reached[tokens.len()]
}

/// Advances past tokens that can match the empty string.
fn pass_optional(tokens: &[Token], reached: &mut [bool]) {
    for (at, token) in tokens.iter().enumerate() {
        if reached[at] {
            match token {
                Token::Run | Token::Any => reached[at + 1] = true,
                Token::Optional => (reached[at + 1], reached[at + 3]) = (true, true),
                Token::Character(_) | Token::One => {}
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn patterns_match_whole_paths() {
        for (pattern, fitting, others) in [
            ("a/b", vec!["a/b"], vec!["a/bc", "xa/b", "a"]),
            ("a/*.csv", vec!["a/x.csv", "a/.csv"], vec!["a/b/x.csv", "a/x.csv.gz"]),
            ("a?c", vec!["abc", "aéc"], vec!["a/c", "ac"]),
            ("**", vec!["a", "a/b"], vec![]),
            ("a/**", vec!["a/", "a/b/c"], vec!["a", "ab"]),
            ("a/", vec!["a/", "a/b/c"], vec!["a", "ab"]),
            ("*/", vec!["a/b", "b/c/d"], vec!["a"]),
            ("**/x", vec!["x", "a/x", "a/b/x"], vec!["ax", "a/bx"]),
            ("a/**/x", vec!["a/x", "a/b/c/x"], vec!["a/bx", "ax"]),
            ("a**x", vec!["ax", "a/b/x"], vec!["a/b"]),
            (r"a\*\\", vec![r"a*\"], vec![r"ab\"]),
        ] {
            let read = PathPattern::new(pattern).unwrap();
            fitting.into_iter().for_each(|path| assert!(read.matches(path), "{pattern} {path}"));
            others.into_iter().for_each(|path| assert!(!read.matches(path), "{pattern} {path}"));
        }
    }

    #[test]
    fn what_is_no_pattern_is_refused() {
        for text in ["", r"a\", &"a".repeat(limits::MOVED_PATH_BYTES + 1)] {
            assert_eq!(PathPattern::new(text).unwrap_err().code(), Code::InvalidArgument);
        }
    }

    /// Reference implementation: matches token by token, in exponential time.
    fn fits(tokens: &[Token], path: &str) -> bool {
        let (Some(token), next) = (tokens.first(), path.chars().next()) else { return path.is_empty() };
        let rest = &path[next.map_or(0, char::len_utf8)..];
        match token {
            Token::Character(wanted) => next == Some(*wanted) && fits(&tokens[1..], rest),
            Token::One => next.is_some_and(|next| next != '/') && fits(&tokens[1..], rest),
            Token::Run => {
                fits(&tokens[1..], path) || next.is_some_and(|next| next != '/') && fits(tokens, rest)
            }
            Token::Any => fits(&tokens[1..], path) || next.is_some() && fits(tokens, rest),
            Token::Optional => fits(&tokens[1..], path) || fits(&tokens[3..], path),
        }
    }

    proptest! {
        #[test]
        fn all_ways_through_a_pattern_are_tried(pattern in r"[ab/*?]{1,8}", path in "[ab/]{0,8}") {
            let read = PathPattern::new(&pattern).unwrap();
            prop_assert_eq!(read.matches(&path), fits(&tokens(&pattern).unwrap(), &path));
        }
    }
}
