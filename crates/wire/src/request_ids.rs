//! Request ids of one client or server.

use braid_types::{Random, RequestId, StagingToken};
use parking_lot::Mutex;

/// Number of consecutive ids that share a random prefix.
const ROW: u16 = 4096;

/// An id that begins with this promises that no other request of its user has it.
const SINGLE_USE: &str = "once-";

/// The header in which a server suggests how the ids of further changes to a branch should begin.
pub const ID_PREFIX_HEADER: &str = "braid-id-prefix";

/// Generates request ids in runs that share a random prefix. A store's records of one client's requests are
/// then adjacent, which is cheaper to write, while those of different clients are spread out.
#[derive(Debug, Default)]
pub struct RequestIds(Mutex<Option<Row>>);

#[derive(Debug)]
struct Row {
    beginning: RequestId,
    next: u16,
}

impl RequestIds {
    /// Returns a unique id.
    pub fn next(&self, random: &dyn Random) -> RequestId {
        let mut row = self.0.lock();
        let row = match &mut *row {
            Some(row) if row.next < ROW => row,
            ended => ended.insert(Row { beginning: RequestId::random(random), next: 0 }),
        };
        let id = format!("{}-{:04x}", row.beginning, row.next);
        row.next += 1;
        RequestId::new(id).expect("a request id may be that long")
    }

    /// Returns a unique id that tells the server so, which then needs no row to notice a second use.
    pub fn next_single_use(&self, random: &dyn Random) -> RequestId {
        RequestId::new(format!("{SINGLE_USE}{}", self.next(random))).expect("a request id may be that long")
    }

    /// Returns whether an id promises that no other request has it.
    pub fn is_single_use(id: &RequestId) -> bool {
        id.as_str().starts_with(SINGLE_USE)
    }

    /// Returns the beginning of single-use ids whose results can be stored in the layer with this token.
    pub fn suggest_prefix(token: &StagingToken) -> String {
        format!("{SINGLE_USE}{token}@")
    }

    /// Returns the token that an id names by such a beginning.
    pub fn find_token(id: &RequestId) -> Option<StagingToken> {
        id.as_str().strip_prefix(SINGLE_USE)?.split_once('@')?.0.parse().ok()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use braid_types::SeededRandom;

    use super::*;

    #[test]
    fn only_an_id_with_a_suggested_beginning_names_a_token() {
        let (random, token) = (SeededRandom::new(3), StagingToken::from_bytes([7; 16]));
        let suggested = RequestId::new(RequestIds::suggest_prefix(&token) + "a@b").unwrap();
        assert!(RequestIds::is_single_use(&suggested));
        assert_eq!(RequestIds::find_token(&suggested), Some(token));
        for other in [RequestIds::default().next_single_use(&random), RequestId::new("once-me@host").unwrap()]
        {
            assert_eq!(RequestIds::find_token(&other), None);
        }
    }

    #[test]
    fn ids_follow_one_another_and_none_comes_twice() {
        let random = SeededRandom::new(3);
        let (one, other) = (RequestIds::default(), RequestIds::default());
        let ids: Vec<String> = (0..10_000).map(|_| one.next(&random).to_string()).collect();
        assert!(ids.chunks(usize::from(ROW)).all(<[String]>::is_sorted));
        let beginnings: BTreeSet<_> = ids.iter().map(|id| &id[..32]).collect();
        assert_eq!(beginnings.len(), 3);
        let mut all: BTreeSet<_> = ids.into_iter().collect();
        all.extend((0..10_000).map(|_| other.next(&random).to_string()));
        assert_eq!(all.len(), 20_000);
    }
}
