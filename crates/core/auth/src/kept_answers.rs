//! Answers to a browser's forms, kept for an hour so that any server can show them after a redirect.
//!
//! An answer can hold a new secret or the names in an erasure. It is therefore encrypted under a key that only its *ticket*
//! has, which the browser gets. Neither the store nor a backup reveals it, and it opens only for the user who sent the form.

use std::time::Duration;

use braid_boxed::boxed;
use braid_kv::{KeyRange, ScanOptions, Transaction};
use braid_types::Time;
use bytes::Bytes;

use crate::change::{Change, carry_out};
use crate::record::{self, KEPT_ANSWERS};
use crate::seal::Sealer;
use crate::{AuthError, Keys, MAX_LISTED};

/// Maximum size of an answer that can be kept.
pub const MAX_KEPT_ANSWER_BYTES: usize = 1 << 20;

/// A user's oldest answers make way beyond this number, so that nobody can fill the store.
const MAX_PER_USER: usize = 32;
const LIFETIME: Duration = Duration::from_secs(3600);

/// Finds and opens one answer: its end in microseconds, big endian, and 16 random bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct AnswerTicket([u8; 24]);

impl AnswerTicket {
    /// Reads what [`Self::to_text`] has written.
    pub fn parse(text: &str) -> Option<Self> {
        hex::decode(text).ok()?.try_into().ok().map(Self)
    }

    /// Returns it in hexadecimal.
    pub fn to_text(&self) -> String {
        hex::encode(self.0)
    }

    fn row(&self, user: &str) -> Bytes {
        let name = record::digest(&["row", &self.to_text()]);
        [&rows_of(user)[..], &self.0[..8], &name[..8]].concat().into()
    }

    fn sealer(&self) -> Sealer {
        Sealer::with_key(&record::digest(&["key", &self.to_text()]))
    }
}

fn rows_of(user: &str) -> Vec<u8> {
    [KEPT_ANSWERS, user.as_bytes(), b"\0"].concat()
}

fn encode_time(time: Time) -> [u8; 8] {
    (time.seconds.max(0).cast_unsigned() * 1_000_000 + u64::from(time.nanos / 1_000)).to_be_bytes()
}

fn has_expired(row: &[u8], now: Time) -> bool {
    row.last_chunk::<16>().is_none_or(|tail| tail[..8] <= encode_time(now)[..])
}

impl Keys {
    /// Stores an answer of at most [`MAX_KEPT_ANSWER_BYTES`] for a user.
    #[boxed]
    pub async fn keep_answer(&self, user: &str, answer: &[u8]) -> Result<AnswerTicket, AuthError> {
        let mut ticket = AnswerTicket(self.random.bytes());
        ticket.0[..8].copy_from_slice(&encode_time(self.clock.now().plus(LIFETIME)));
        let value = [record::NOTHING, &ticket.sealer().seal(user, answer, &*self.random)].concat().into();
        carry_out(&self.kv, "answer", &KeepAnswer { user, row: ticket.row(user), value }).await?;
        Ok(ticket)
    }

    /// Returns a kept answer; `None` if it has expired, or is not this user's.
    #[boxed]
    pub async fn load_answer(&self, user: &str, ticket: AnswerTicket) -> Result<Option<Vec<u8>>, AuthError> {
        let row = ticket.row(user);
        if has_expired(&row, self.clock.now()) {
            return Ok(None);
        }
        let value = self.reads().await?.get(&row).await?;
        let opened =
            value.and_then(|value| ticket.sealer().open(user, value.strip_prefix(record::NOTHING)?).ok());
        Ok(opened.map(|answer| answer.to_vec()))
    }

    /// Deletes a kept answer.
    #[boxed]
    pub async fn forget_answer(&self, user: &str, ticket: AnswerTicket) -> Result<(), AuthError> {
        carry_out(&self.kv, "answer", &DeleteRows(vec![ticket.row(user)])).await
    }

    /// Deletes the answers that have expired.
    #[boxed]
    pub async fn forget_expired_answers(&self) -> Result<(), AuthError> {
        let (mut rest, now) = (KeyRange::prefix(KEPT_ANSWERS), self.clock.now());
        loop {
            let rows =
                self.kv.snapshot().await?.scan(&rest, ScanOptions::first(MAX_LISTED).keys_only()).await?;
            let Some((last, _)) = rows.last() else { return Ok(()) };
            rest = rest.after(last);
            let expired: Vec<_> =
                rows.into_iter().map(|(row, _)| row).filter(|row| has_expired(row, now)).collect();
            if !expired.is_empty() {
                carry_out(&self.kv, "answer", &DeleteRows(expired)).await?;
            }
        }
    }
}

struct KeepAnswer<'a> {
    user: &'a str,
    row: Bytes,
    value: Bytes,
}

#[boxed]
impl Change for KeepAnswer<'_> {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _again: bool) -> Result<(), AuthError> {
        let own = KeyRange::prefix(&rows_of(self.user));
        let rows = txn.scan(&own, ScanOptions::first(MAX_LISTED).keys_only()).await?;
        for (oldest, _) in rows.into_iter().rev().skip(MAX_PER_USER - 1) {
            txn.delete(oldest);
        }
        txn.put(self.row.clone(), self.value.clone());
        Ok(())
    }
}

struct DeleteRows(Vec<Bytes>);

#[boxed]
impl Change for DeleteRows {
    type Answer = ();

    async fn attempt(&self, txn: &mut dyn Transaction, _again: bool) -> Result<(), AuthError> {
        self.0.iter().for_each(|row| txn.delete(row.clone()));
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tests::Installation;

    async fn rows(installation: &Installation) -> Vec<(Bytes, Bytes)> {
        let snapshot = installation.kv.snapshot().await.unwrap();
        snapshot.scan(&KeyRange::prefix(KEPT_ANSWERS), ScanOptions::first(100)).await.unwrap()
    }

    #[tokio::test]
    async fn any_server_opens_an_answer_but_only_with_its_ticket_and_for_its_user() {
        let (installation, keys, _) = Installation::with_users().await;
        let ticket = keys.keep_answer("ada", b"a new secret").await.unwrap();
        let other_server = installation.open().await.unwrap();
        let ticket = AnswerTicket::parse(&ticket.to_text()).unwrap();
        assert_eq!(other_server.load_answer("ada", ticket).await.unwrap().unwrap(), b"a new secret");
        assert_eq!(keys.load_answer("root", ticket).await.unwrap(), None);

        let [(row, value)] = &rows(&installation).await[..] else { panic!("one row is written") };
        let contains = |bytes: &[u8], part: &[u8]| bytes.windows(part.len()).any(|window| window == part);
        assert!(!contains(value, b"secret") && !contains(row, &ticket.0[8..16]));
        installation.put(ticket.row("root"), value.clone()).await;
        assert_eq!(keys.load_answer("root", ticket).await.unwrap(), None);

        keys.forget_answer("ada", ticket).await.unwrap();
        assert_eq!(keys.load_answer("ada", ticket).await.unwrap(), None);
    }

    #[tokio::test]
    async fn answers_end_after_an_hour_and_a_user_has_only_the_newest() {
        let (installation, keys, _) = Installation::with_users().await;
        let of_root = keys.keep_answer("root", b"first").await.unwrap();
        let mut tickets = Vec::new();
        for _ in 0..=MAX_PER_USER {
            installation.clock.advance(Duration::from_secs(1));
            tickets.push(keys.keep_answer("ada", b"later").await.unwrap());
        }
        assert_eq!(keys.load_answer("ada", tickets[0]).await.unwrap(), None);
        assert!(keys.load_answer("ada", tickets[1]).await.unwrap().is_some());
        assert!(keys.load_answer("root", of_root).await.unwrap().is_some());

        installation.clock.advance(LIFETIME - Duration::from_secs(MAX_PER_USER as u64));
        assert_eq!(keys.load_answer("root", of_root).await.unwrap(), None);
        assert_eq!(rows(&installation).await.len(), MAX_PER_USER + 1);
        keys.forget_expired_answers().await.unwrap();
        assert_eq!(rows(&installation).await.len(), MAX_PER_USER);
    }
}
