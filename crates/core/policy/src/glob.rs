//! Patterns in which `*` is any run of characters, `/` included, and `?` is one character.

/// How many of the texts with some prefix are in a set. `None` and `All` are certain; `Some` is not.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Coverage {
    /// None of them.
    None,
    /// Possibly some of them.
    Some,
    /// All of them.
    All,
}

impl Coverage {
    pub(crate) fn of(is_member: bool) -> Self {
        if is_member { Self::All } else { Self::None }
    }

    /// Returns the coverage of all that is not in the set.
    pub(crate) fn inverse(self) -> Self {
        match self {
            Self::None => Self::All,
            Self::Some => Self::Some,
            Self::All => Self::None,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Token {
    Char(char),
    One,
    Any,
}

/// A pattern. Most texts differ from it within `head`, which is compared first.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Glob {
    head: String,
    /// Empty, or begins with a wildcard. No `Any` follows another.
    tail: Vec<Token>,
}

/// Returns the tokens of a pattern.
pub(crate) fn pattern(text: &str) -> impl Iterator<Item = Token> {
    text.chars().map(|c| match c {
        '*' => Token::Any,
        '?' => Token::One,
        c => Token::Char(c),
    })
}

/// Returns the tokens that match only `text`.
pub(crate) fn literal(text: &str) -> impl Iterator<Item = Token> {
    text.chars().map(Token::Char)
}

impl FromIterator<Token> for Glob {
    fn from_iter<I: IntoIterator<Item = Token>>(tokens: I) -> Self {
        let (mut head, mut tail) = (String::new(), Vec::new());
        for token in tokens {
            match (token, tail.last()) {
                (Token::Char(c), None) => head.push(c),
                (Token::Any, Some(Token::Any)) => {}
                _ => tail.push(token),
            }
        }
        Self { head, tail }
    }
}

impl Glob {
    pub(crate) fn parse(text: &str) -> Self {
        pattern(text).collect()
    }

    /// Returns the pattern of all texts that begin with `prefix`.
    pub(crate) fn under(prefix: &str) -> Self {
        Self { head: prefix.to_owned(), tail: vec![Token::Any] }
    }

    /// Returns the text with which every match begins.
    pub(crate) fn head(&self) -> &str {
        &self.head
    }

    pub(crate) fn matches_everything(&self) -> bool {
        self.head.is_empty() && self.tail == [Token::Any]
    }

    /// Backtracks only to the last `*`, so the time is at most the product of both lengths.
    pub(crate) fn matches(&self, text: &str) -> bool {
        let Some(text) = text.strip_prefix(&self.head) else { return false };
        let (mut tokens, mut rest, mut retry) = (&self.tail[..], text.chars(), None);
        loop {
            let mut after = rest.clone();
            match (tokens, after.next()) {
                ([Token::Any], _) | ([], None) => return true,
                ([Token::Any, later @ ..], _) => (tokens, retry) = (later, Some((later, rest.clone()))),
                ([Token::One, later @ ..], Some(_)) => (tokens, rest) = (later, after),
                ([Token::Char(wanted), later @ ..], Some(c)) if *wanted == c => {
                    (tokens, rest) = (later, after);
                }
                _ => {
                    let Some((later, skipped)) = &mut retry else { return false };
                    if skipped.next().is_none() {
                        return false;
                    }
                    (tokens, rest) = (*later, skipped.clone());
                }
            }
        }
    }

    /// Returns how many of the texts that begin with `prefix` match.
    pub(crate) fn coverage(&self, prefix: &str) -> Coverage {
        let Some(rest) = prefix.strip_prefix(&self.head) else {
            return if self.head.starts_with(prefix) { Coverage::Some } else { Coverage::None };
        };
        // A pattern that ends in `*` and matches the prefix matches all that begins with it.
        if self.tail.last() == Some(&Token::Any) && self.matches(prefix) {
            return Coverage::All;
        }
        let mut chars = rest.chars();
        for token in &self.tail {
            match (token, chars.next()) {
                (Token::Any, _) | (_, None) => return Coverage::Some,
                (Token::Char(wanted), Some(c)) if *wanted != c => return Coverage::None,
                _ => {}
            }
        }
        if chars.next().is_none() { Coverage::Some } else { Coverage::None }
    }

    /// Returns patterns that together match what follows `prefix` in the matches of this one.
    pub(crate) fn after(&self, prefix: &str) -> Vec<Self> {
        if let Some(head) = self.head.strip_prefix(prefix) {
            return vec![Self { head: head.to_owned(), tail: self.tail.clone() }];
        }
        let Some(rest) = prefix.strip_prefix(&self.head) else { return Vec::new() };
        let positions = rest.chars().fold(vec![0], |positions, c| self.step(&positions, c));
        positions.into_iter().map(|at| self.tail[at..].iter().copied().collect()).collect()
    }

    /// Returns the positions in the tail that one more character leads to.
    fn step(&self, positions: &[usize], c: char) -> Vec<usize> {
        let takes =
            |at: usize| self.tail.get(at).is_some_and(|token| [Token::One, Token::Char(c)].contains(token));
        let mut next = Vec::new();
        for &at in positions {
            let is_any = self.tail.get(at) == Some(&Token::Any);
            let taker = at + usize::from(is_any);
            next.extend(is_any.then_some(at).into_iter().chain(takes(taker).then_some(taker + 1)));
        }
        next.sort_unstable();
        next.dedup();
        next
    }
}
