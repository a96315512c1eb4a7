//! `O | 0` → the [tokens](crate::guards::copies) that the servers of this store have drawn.

use bytes::Bytes;
use prost::Message;

use super::key::{self, Table};
use super::value::Row;

/// Number of tokens that are kept from before the one in the object store, because a write of theirs may arrive late.
const KEPT: u64 = 64;

/// A random value, and its place in the series of one store. The first has the number 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Token {
    pub(crate) number: u64,
    pub(crate) value: u64,
}

/// The end of a series of tokens.
#[derive(Clone, PartialEq, Message)]
pub(crate) struct Tokens {
    /// The owner id of the series. A restore or a take-over that changes the id begins another.
    #[prost(fixed64, tag = "1")]
    pub(crate) owner: u64,
    /// Where its files are. A copy looks there too, whatever its own default storage is.
    #[prost(string, tag = "2")]
    pub(crate) location: String,
    /// Number of tokens before those in `values`.
    #[prost(uint64, tag = "3")]
    forgotten: u64,
    #[prost(fixed64, repeated, tag = "4")]
    values: Vec<u64>,
    /// The [birthmarks](crate::Settings::birthmarks) of the store in which the last one was drawn.
    #[prost(string, repeated, tag = "5")]
    pub(crate) birthmarks: Vec<String>,
}

impl Row for Tokens {
    const WHAT: &str = "record of tokens";
}

impl Tokens {
    pub(crate) fn new(owner: u64, location: &str) -> Self {
        Self { owner, location: location.to_owned(), ..Self::default() }
    }

    /// Returns whether a token may be of this series. One that is too old to tell is taken for a late write.
    pub(crate) fn knows(&self, token: Token) -> bool {
        let index = token.number.checked_sub(self.forgotten + 1);
        index.is_none_or(|index| self.values.get(index as usize) == Some(&token.value))
    }

    /// Returns whether the rows were made in another store than one with these birthmarks. All must differ, because some file
    /// systems change one of them by themselves.
    pub(crate) fn are_from_elsewhere(&self, birthmarks: &[String]) -> bool {
        !birthmarks.is_empty()
            && birthmarks.len() == self.birthmarks.len()
            && birthmarks.iter().zip(&self.birthmarks).all(|(own, stored)| own != stored)
    }

    /// Appends a token. `published` is the number of the one in the object store, which a failing server never gets past.
    pub(crate) fn add(&mut self, value: u64, published: u64) -> Token {
        let old = published.saturating_sub(KEPT + self.forgotten).min(self.values.len() as u64);
        self.values.drain(..old as usize);
        self.forgotten += old;
        self.values.push(value);
        Token { number: self.forgotten + self.values.len() as u64, value }
    }
}

pub(crate) fn key() -> Bytes {
    key::key(Table::Ownership, &[&[0]])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_stays_short_and_knows_only_its_own_tokens() {
        let mut tokens = Tokens::new(0, "s3://lake");
        let drawn: Vec<_> = (0..1000).map(|published| tokens.add(published + 7, published)).collect();
        assert_eq!(tokens.values.len() as u64, KEPT + 1);
        assert!(drawn.iter().all(|token| tokens.knows(*token)));
        assert!(!tokens.knows(Token { number: 1000, value: 1 }));
        assert!(!tokens.knows(Token { number: 1001, value: 1007 }));
    }

    #[test]
    fn tokens_that_were_never_published_push_none_out() {
        let mut tokens = Tokens::new(0, "s3://lake");
        (0..1000).for_each(|value| _ = tokens.add(value, 1));
        assert!(!tokens.knows(Token { number: 2, value: 77 }));
    }
}
