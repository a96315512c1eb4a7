//! A journal of the calls that decide or query a transaction's outcome. Tests use it to determine what a
//! client could know.

use std::collections::BTreeMap;

use parking_lot::Mutex;
use tokio::time::Instant;

use crate::proto::errorpb;

/// The role of a call in a transaction's outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// It commits the transaction: the commit of its primary, or a prewrite of a one-phase or async commit.
    Decides,
    /// It queries the outcome, and forces one if there is none yet.
    Settles,
}

/// A call that decides or queries an outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct EndingCall {
    /// Its role.
    pub role: Role,
    /// Time of arrival.
    pub came: Instant,
    /// Time and content of the response; `None` if there was none, or the caller saw its connection break.
    pub answered: Option<(Instant, ResponseKind)>,
}

/// The content of a response.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ResponseKind {
    /// The transaction's outcome.
    TheEnd,
    /// Something else.
    Other {
        /// Whether the call may have been executed anyway.
        in_doubt: bool,
    },
}

impl ResponseKind {
    /// Classifies a region error.
    pub(super) fn by(error: &errorpb::Error) -> Self {
        let unclear = [
            error.region_not_found.is_some(),
            error.stale_command.is_some(),
            error.undetermined_result.is_some(),
        ];
        Self::Other { in_doubt: unclear.contains(&true) }
    }
}

/// The position of a call's journal entry.
#[derive(Clone, Copy, Debug)]
pub(super) struct Place {
    transaction: u64,
    number: usize,
}

#[derive(Debug, Default)]
struct Book {
    calls: BTreeMap<u64, Vec<EndingCall>>,
    lost_look_ups: Vec<Instant>,
}

/// The journal of a cluster; `None`: it keeps none.
#[derive(Debug)]
pub(super) struct Journal(Option<Mutex<Book>>);

impl Journal {
    pub(super) fn new(kept: bool) -> Self {
        Self(kept.then(Mutex::default))
    }

    /// Records the arrival of a call.
    pub(super) fn enter(&self, transaction: u64, role: Role) -> Option<Place> {
        let mut book = self.0.as_ref()?.lock();
        let calls = book.calls.entry(transaction).or_default();
        calls.push(EndingCall { role, came: Instant::now(), answered: None });
        Some(Place { transaction, number: calls.len() - 1 })
    }

    /// Records the response to a call.
    pub(super) fn answer(&self, place: Option<Place>, said: ResponseKind) {
        let (Some(book), Some(place)) = (&self.0, place) else { return };
        let calls = &mut book.lock().calls;
        let call = calls.get_mut(&place.transaction).and_then(|calls| calls.get_mut(place.number));
        call.expect("it was entered").answered = Some((Instant::now(), said));
    }

    /// Records a failed call to PD.
    pub(super) fn lose_look_up(&self) {
        if let Some(book) = &self.0 {
            book.lock().lost_look_ups.push(Instant::now());
        }
    }

    /// Returns the calls about a transaction's outcome, in order of arrival.
    pub(super) fn of(&self, transaction: u64) -> Vec<EndingCall> {
        let calls = self.0.as_ref().and_then(|book| book.lock().calls.get(&transaction).cloned());
        calls.unwrap_or_default()
    }

    /// Returns the number of failed calls to PD since `since`.
    pub(super) fn lost_look_ups_since(&self, since: Instant) -> usize {
        let count = |book: &Mutex<Book>| book.lock().lost_look_ups.iter().filter(|&&at| at >= since).count();
        self.0.as_ref().map_or(0, count)
    }
}
