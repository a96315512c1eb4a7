//! Pagination of unary lists. A page token identifies the snapshot, so that all pages read the same one.

use std::sync::Arc;

use braid_kv::{KeyRange, Snapshot, Timestamp};
use braid_types::{Code, Error, IdentityHasher, Result, limits};
use bytes::Bytes;

use crate::context::Context;

/// A request for one page.
#[derive(Debug, Clone, Default)]
pub struct PageRequest {
    /// The token from the previous page; empty for the first page.
    pub token: String,
    /// Maximum number of items; 0 for the default. Capped at [`limits::PAGE_ITEMS`].
    pub size: usize,
    /// The caller needs the next token only to know that more follows. The embedded store then keeps no state for it, which
    /// would stop it from reusing its pages.
    pub unpinned: bool,
}

impl PageRequest {
    /// Returns the maximum number of items in the page.
    pub fn limit(&self) -> usize {
        match self.size {
            0 => limits::PAGE_ITEMS,
            size => size.min(limits::PAGE_ITEMS),
        }
    }
}

/// A name filter for a list. A `&str` converts to a filter by prefix.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct NameFilter<'a> {
    /// Only names that begin with it.
    pub prefix: &'a str,
    /// Only names after it, which need not exist. A page token takes precedence.
    pub after: &'a str,
    /// Whether to include hidden branches.
    pub hidden: bool,
}

impl<'a> From<&'a str> for NameFilter<'a> {
    fn from(prefix: &'a str) -> Self {
        Self { prefix, after: "", hidden: false }
    }
}

/// One page of a list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Page<T> {
    /// The items, in order.
    pub items: Vec<T>,
    /// The token of the next page; empty on the last one.
    pub next_token: String,
}

/// The start position and the snapshot of a page.
pub struct PageStart {
    /// The state of the store from which the page is read.
    pub snapshot: Arc<dyn Snapshot>,
    /// The last key of the previous page.
    pub(crate) after: Option<Vec<u8>>,
    scope: [u8; 8],
    unpinned: bool,
}

/// What a request says about the start of its page.
pub(crate) struct PagePosition {
    /// The snapshot of the earlier pages, if there are any.
    pub(crate) pinned: Option<Arc<dyn Snapshot>>,
    /// The last key of the previous page.
    pub(crate) after: Option<Vec<u8>>,
    scope: [u8; 8],
    unpinned: bool,
}

impl PagePosition {
    /// Reads a request's token. `scope` identifies the list, so that a token of another list is not accepted.
    pub(crate) async fn of(context: &Context, request: &PageRequest, scope: &[&str]) -> Result<Self> {
        // In a restored installation, the timestamp in a token of the original would name another state.
        let salted = u64::from_be_bytes(hash_scope(scope)) ^ context.role_lease.token_salt().await?;
        let (scope, unpinned) = (salted.to_be_bytes(), request.unpinned);
        if request.token.is_empty() {
            return Ok(Self { pinned: None, after: None, scope, unpinned });
        }
        let (timestamp, after) = parse(&request.token, scope)?;
        let pinned = Some(context.parts.kv.snapshot_at(timestamp).await?);
        Ok(Self { pinned, after: Some(after), scope, unpinned })
    }

    /// Returns the start of the page, which is read from `snapshot`.
    pub(crate) fn start_in(self, snapshot: Arc<dyn Snapshot>) -> PageStart {
        PageStart { snapshot, after: self.after, scope: self.scope, unpinned: self.unpinned }
    }
}

impl PageStart {
    /// Opens the snapshot that a page is read from. `scope` is that of `PagePosition::of`.
    pub async fn open(context: &Context, request: &PageRequest, scope: &[&str]) -> Result<Self> {
        let mut position = PagePosition::of(context, request, scope).await?;
        let snapshot = context.or_newest(position.pinned.take()).await?;
        Ok(position.start_in(snapshot))
    }

    /// Returns the part of `all` that the page is read from. A first page starts after the key `name`, if a
    /// name was given.
    pub fn range(&self, all: KeyRange, after: &str, name: impl FnOnce(&str) -> Bytes) -> KeyRange {
        match &self.after {
            Some(key) => all.after(key),
            None if after.is_empty() => all,
            None => all.after(&name(after)),
        }
    }

    /// Returns the token of the page that starts after `key`. Keeps this page's snapshot readable.
    pub fn token_after(&self, key: &[u8]) -> String {
        if !self.unpinned {
            self.snapshot.pin();
        }
        let timestamp = u64::from(self.snapshot.timestamp());
        hex::encode([&timestamp.to_be_bytes()[..], &self.scope, key].concat())
    }
}

/// Builds a page from a scan of at most `limit + 1` rows.
pub(crate) fn page_of<T>(
    start: &PageStart,
    mut rows: Vec<(Bytes, Bytes)>,
    limit: usize,
    decode: impl Fn(&[u8], &[u8]) -> Result<T>,
) -> Result<Page<T>> {
    let more = rows.len() > limit;
    rows.truncate(limit);
    let next_token = match rows.last() {
        Some((key, _)) if more => start.token_after(key),
        _ => String::new(),
    };
    let items = rows.iter().map(|(key, value)| decode(key, value)).collect::<Result<_>>()?;
    Ok(Page { items, next_token })
}

fn hash_scope(scope: &[&str]) -> [u8; 8] {
    let hash = IdentityHasher::new().strings(scope).finish();
    hash[..8].try_into().expect("eight bytes of a hash are eight bytes")
}

fn parse(token: &str, scope: [u8; 8]) -> Result<(Timestamp, Vec<u8>)> {
    let invalid = || invalid_token(token);
    let bytes = hex::decode(token).map_err(|_| invalid())?;
    let (timestamp, rest) = bytes.split_first_chunk::<8>().ok_or_else(invalid)?;
    let (found, after) = rest.split_first_chunk::<8>().ok_or_else(invalid)?;
    if *found != scope {
        return Err(invalid());
    }
    Ok((Timestamp::from(u64::from_be_bytes(*timestamp)), after.to_vec()))
}

pub(crate) fn invalid_token(token: &str) -> Error {
    Error::new(
        Code::InvalidPageToken,
        token,
        "the page token belongs to another list or is damaged, or a backup was restored since it was issued",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tokens_of_other_lists_and_damaged_ones_are_refused() {
        let token = hex::encode([&7u64.to_be_bytes()[..], &hash_scope(&["branches", "a"]), b"key"].concat());
        let (timestamp, after) = parse(&token, hash_scope(&["branches", "a"])).unwrap();
        assert_eq!((u64::from(timestamp), &after[..]), (7, &b"key"[..]));
        for (token, scope) in
            [(&token[..], ["branches", "b"]), ("zz", ["branches", "a"]), ("0011", ["branches", "a"])]
        {
            assert_eq!(parse(token, hash_scope(&scope)).unwrap_err().code(), Code::InvalidPageToken);
        }
    }
}
