//! Beginning the chain, which *adopts* the segments that exist: from then on it shows tampering with them too.
//!
//! The links are written in many transactions, under the intent and with a key that is only in memory. The last transaction stores
//! that key and the head. So there is no stored state in which a process would sign whatever it finds with the chain's key.

use std::collections::BTreeSet;

use braid_auth::{Keys, Signer};
use braid_boxed::boxed;
use braid_kv::{Mode, Transaction};
use braid_types::Result;
use bytes::Bytes;

use crate::chain::{Chain, ForeignFile, Head, Link, PURPOSE, Signed, Stored, hash};
use crate::index::{Index, Listing, list};
use crate::intent::Intent;
use crate::keys;
use crate::log::{AuditLog, commit_if_first};
use crate::segment::{Segment, SegmentStore, has_signed_name};

/// Number of files that are read between two renewals of the intent.
const ADOPTED_AT_ONCE: usize = 16;
/// Number of foreign files that one transaction records.
const NOTED_AT_ONCE: usize = 1000;

#[boxed]
impl AuditLog {
    /// Begins the chain, unless it is intact. Returns `false` if another process is at work.
    ///
    /// If there has been a chain before, the new one records that break, so that sealing goes on and the break stays visible.
    pub async fn begin_chain(&self, keys: &Keys, store: &dyn SegmentStore, location: &str) -> Result<bool> {
        self.adopt(keys, store, location, false).await
    }

    /// Accounts for a restore: for the files that the original has sealed after the backup, and for a key that was dropped with the
    /// other secrets. Call it only when an administrator has taken over.
    pub async fn follow_take_over(
        &self,
        keys: &Keys,
        store: &dyn SegmentStore,
        location: &str,
    ) -> Result<()> {
        let stored = Stored::load(keys, &*self.kv.begin(Mode::Optimistic).await?).await?;
        let (index, strays) = self.survey(store, location).await?;
        match stored {
            Stored::Intact(chain) => self.note_foreign(&chain.signer, &strays).await.map(drop),
            Stored::Nothing if index.segments.is_empty() && strays.is_empty() => Ok(()),
            Stored::Nothing | Stored::Keyless => self.adopt(keys, store, location, true).await.map(drop),
            Stored::Broken => Ok(()),
        }
    }

    async fn adopt(
        &self,
        keys: &Keys,
        store: &dyn SegmentStore,
        location: &str,
        is_restored: bool,
    ) -> Result<bool> {
        let mut txn = self.kv.begin(Mode::Optimistic).await?;
        let had_chain = match Stored::load(keys, &*txn).await? {
            Stored::Intact(_) => return Ok(true),
            stored => !matches!(stored, Stored::Nothing),
        };
        let earlier = Intent::load(&*txn).await?;
        // A backup can have the intent of the original.
        if earlier.is_held(self.clock.now()) && !is_restored {
            return Ok(false);
        }
        earlier.abandon(&mut *txn, self.clock.now());
        let claim = Segment::named(location, format!("{:032x}", u128::from_be_bytes(self.random.bytes())));
        self.hold(&mut *txn, &claim);
        if !commit_if_first(txn).await? {
            return Ok(false);
        }

        let (index, strays) = self.survey(store, location).await?;
        let mut names =
            index.segments.keys().map(|key| keys::segment_name(key)).chain(strays.keys().cloned());
        let follows_break = !is_restored && (had_chain || names.any(|name| has_signed_name(&name)));
        let signer = keys.new_signer();
        let last_hash = hash(&signer.public_key().0);
        let head = Head { last_hash, began: self.clock.now().seconds, follows_break, ..Head::default() };
        let mut chain = Chain { signer, head };
        // After a break they are evidence, and else an earlier restore has left them.
        if !follows_break && !self.note_foreign(&chain.signer, &strays).await? {
            return Ok(false);
        }
        Ok(self.link_all(&mut chain, store, index, &claim).await?
            && self.finish(keys, &chain, &claim).await?)
    }

    /// Returns the index, and the files that it does not name.
    async fn survey(&self, store: &dyn SegmentStore, location: &str) -> Result<(Index, Listing)> {
        let mut files = list(store, &self.locations(location).await?).await?;
        let index = Index::load(&*self.kv.begin(Mode::Optimistic).await?).await?;
        index.keep_strays(&mut files);
        Ok((index, files))
    }

    async fn locations(&self, current: &str) -> Result<BTreeSet<String>> {
        let index = Index::load(&*self.kv.begin(Mode::Optimistic).await?).await?;
        Ok(index.readable().map(|segment| segment.location).chain([current.to_owned()]).collect())
    }

    async fn link_all(
        &self,
        chain: &mut Chain,
        store: &dyn SegmentStore,
        index: Index,
        claim: &Segment,
    ) -> Result<bool> {
        let rows: Vec<(Bytes, Bytes)> = index.segments.into_iter().collect();
        for page in rows.chunks(ADOPTED_AT_ONCE) {
            let mut links = Vec::new();
            for (key, row) in page {
                let Ok(segment) = Segment::from_row(row) else { continue };
                let file = store.read(&segment).await?;
                let file_hash = if segment.is_in(&file) { hash(&file) } else { Vec::new() };
                links.push(Link { is_adopted: true, ..Link::of(key.clone(), row, file_hash) });
            }
            let Some(mut txn) = self.under(claim).await? else { return Ok(false) };
            links.into_iter().for_each(|link| chain.append(&mut *txn, link));
            self.hold(&mut *txn, claim);
            if !commit_if_first(txn).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn finish(&self, keys: &Keys, chain: &Chain, claim: &Segment) -> Result<bool> {
        let Some(mut txn) = self.under(claim).await? else { return Ok(false) };
        keys.store_signer(&mut *txn, PURPOSE, &chain.signer).await?;
        chain.save(&mut *txn);
        Intent { is_fenced: true, segment: None }.save(&mut *txn);
        commit_if_first(txn).await
    }

    async fn note_foreign(&self, signer: &Signer, strays: &Listing) -> Result<bool> {
        let names: Vec<&String> = strays.keys().collect();
        for page in names.chunks(NOTED_AT_ONCE) {
            let mut txn = self.kv.begin(Mode::Optimistic).await?;
            for name in page {
                let row = ForeignFile { name: (*name).clone() }.signed_by(signer);
                txn.put(keys::foreign(&signer.public_key(), name), row);
            }
            if !commit_if_first(txn).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Takes or renews the intent.
    fn hold(&self, txn: &mut dyn Transaction, claim: &Segment) {
        let mut segment = claim.clone();
        segment.created = self.clock.now().seconds;
        Intent { is_fenced: true, segment: Some(segment) }.save(txn);
    }

    /// Begins a transaction, unless the intent was taken over.
    async fn under(&self, claim: &Segment) -> Result<Option<Box<dyn Transaction>>> {
        let txn = self.kv.begin(Mode::Optimistic).await?;
        let is_own = Intent::load(&*txn).await?.is_for(claim);
        Ok(is_own.then_some(txn))
    }
}
