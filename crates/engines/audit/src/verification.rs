//! Verifying the log: its rows as of one moment, and then its files one by one.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::sync::Arc;
use std::time::Duration;

use braid_auth::Keys;
use braid_boxed::boxed;
use braid_kv::{KeyRange, Kv, Mode, ScanOptions, Transaction};
use braid_types::{Result, Time};
use bytes::Bytes;

use crate::batches::read_rows;
use crate::chain::{Chain, ForeignFile, Link, Signed, Stored, hash};
use crate::comparison::Comparison;
use crate::index::{Index, Listing, list};
use crate::keys;
use crate::log::AuditLog;
use crate::report::{Checkpoint, Expected, Finding, Kind, Summary};
use crate::segment::{Segment, SegmentStore, has_signed_name};

/// Running servers seal a record within 90 minutes.
const LATE_SECONDS: i64 = 3 * 3600;

/// A verification in progress.
pub struct Verification {
    kv: Arc<dyn Kv>,
    keys: Arc<Keys>,
    store: Arc<dyn SegmentStore>,
    findings: Vec<Finding>,
    /// The files that are still to be read. They have no link while there is no chain.
    unread: VecDeque<(Option<Link>, Segment)>,
    summary: Summary,
}

fn time_of(micros: u64) -> Time {
    Time::default().plus(Duration::from_micros(micros))
}

#[boxed]
impl AuditLog {
    /// Begins to verify the log, whose new files go under the URI `location`. It changes nothing.
    pub async fn verify(
        &self,
        keys: Arc<Keys>,
        store: Arc<dyn SegmentStore>,
        location: &str,
        expected: &Expected,
    ) -> Result<Verification> {
        let summary = Summary { unsealed_since: self.unsealed_since().await?, ..Summary::default() };
        let kv = Arc::clone(&self.kv);
        let mut verification =
            Verification { kv, keys, store, findings: Vec::new(), unread: VecDeque::new(), summary };
        verification.begin(location, expected).await?;
        Ok(verification)
    }

    async fn unsealed_since(&self) -> Result<Option<Time>> {
        let (_, rows) =
            read_rows(&*self.kv.snapshot().await?, keys::ALL, ScanOptions::first(1).keys_only()).await?;
        Ok(rows.first().map(|oldest| time_of((oldest.id >> 64) as u64)))
    }
}

#[boxed]
impl Verification {
    /// Returns the state of the log, and how many files were read so far.
    pub fn summary(&self) -> &Summary {
        &self.summary
    }

    /// Returns whether all files were read.
    pub fn is_done(&self) -> bool {
        self.unread.is_empty()
    }

    /// Reads the next file, if there is one. Returns what was found since the last call.
    pub async fn step(&mut self) -> Result<Vec<Finding>> {
        if let Some((link, segment)) = self.unread.pop_front() {
            self.check_file(link.as_ref(), &segment).await?;
            self.summary.checked_files += 1;
        }
        Ok(std::mem::take(&mut self.findings))
    }

    async fn begin(&mut self, location: &str, expected: &Expected) -> Result<()> {
        let txn = self.kv.begin(Mode::Optimistic).await?;
        let index = Index::load(&*txn).await?;
        let stored = Stored::load(&self.keys, &*txn).await?;
        let mut known = BTreeSet::new();
        let mut foreign = BTreeSet::new();
        match &stored {
            Stored::Intact(chain) => {
                foreign = foreign_files(chain, &*txn).await?;
                let links = braid_kv::scan_all(&*txn, keys::links(&chain.signer.public_key())).await?;
                known = self.compare(chain, &links, index.segments, expected);
            }
            stored => self.check_without_chain(stored, &index, expected),
        }
        drop(txn);
        self.summary.files = self.unread.len() as u64;
        let mut strays = self.strays(location).await?;
        strays.retain(|name, _| !known.contains(name));
        let has_chain = matches!(stored, Stored::Intact(_));
        for (name, file) in strays {
            let (kind, what) = if foreign.contains(&name) {
                (Kind::Foreign, "it was outside the index at a take-over, or when signing began")
            } else if expected.is_standby {
                (Kind::Unverified, "the index lacks it; the original may have sealed it after the backup")
            } else if has_chain || has_signed_name(&name) {
                (
                    Kind::Inserted,
                    "neither the index nor the chain has it: it was added, or both were set back",
                )
            } else {
                (Kind::Unverified, "the index lacks it, and there is no chain yet")
            };
            self.add(kind, self.store.uri(&file), what);
        }
        Ok(())
    }

    /// Returns the names of the files that the chain knows.
    fn compare(
        &mut self,
        chain: &Chain,
        links: &BTreeMap<Bytes, Bytes>,
        segments: BTreeMap<Bytes, Bytes>,
        expected: &Expected,
    ) -> BTreeSet<String> {
        let Chain { signer, head } = chain;
        if expected.public_key.is_some_and(|key| key != signer.public_key()) {
            self.add(
                Kind::Broken,
                "the public key",
                "the log is signed with another key than the expected one",
            );
        }
        self.summary.public_key = Some(signer.public_key());
        self.summary.checkpoint = Some(Checkpoint { number: head.last, hash: head.last_hash.clone() });
        self.summary.signed_since = Some(Time::from_seconds(head.began));
        self.summary.expired_before = (head.expired_before > 0).then(|| time_of(head.expired_before));
        let comparison = Comparison::new(chain, links, segments, expected.checkpoint.as_ref());
        self.findings.extend(comparison.findings);
        self.unread.extend(comparison.segments.into_iter().map(|(link, segment)| (Some(link), segment)));
        comparison.linked.into_iter().collect()
    }

    fn check_without_chain(&mut self, stored: &Stored, index: &Index, expected: &Expected) {
        let was_signed = expected.public_key.is_some()
            || expected.checkpoint.is_some()
            || index.segments.keys().any(|key| has_signed_name(&keys::segment_name(key)));
        match stored {
            Stored::Keyless => self.add(
                Kind::Broken,
                "the chain",
                "its key was removed, or dropped by a restore without secrets",
            ),
            Stored::Broken => {
                self.add(Kind::Broken, "the chain", "its head was removed, or its head or key was changed");
            }
            _ if was_signed => {
                self.add(Kind::Broken, "the chain", "the log has been signed, but its head and key are gone");
            }
            _ => {}
        }
        for (key, row) in &index.segments {
            match Segment::from_row(row) {
                Ok(segment) => self.unread.push_back((None, segment)),
                Err(_) => {
                    self.add(Kind::Changed, keys::segment_name(key), "its row in the index cannot be read");
                }
            }
        }
    }

    /// Returns the files that no row names.
    async fn strays(&self, location: &str) -> Result<Listing> {
        let trusted = self.unread.iter().map(|(_, segment)| segment.location.as_str());
        let locations = trusted.chain([location]).map(str::to_owned).collect();
        let mut files = list(&*self.store, &locations).await?;
        Index::load(&*self.kv.begin(Mode::Optimistic).await?).await?.keep_strays(&mut files);
        if !files.is_empty() {
            // A retired file may have been deleted and forgotten after it was listed.
            let again = list(&*self.store, &locations).await?;
            files.retain(|name, _| again.contains_key(name));
        }
        Ok(files)
    }

    async fn check_file(&mut self, link: Option<&Link>, segment: &Segment) -> Result<()> {
        let uri = self.store.uri(segment);
        let mut longer = segment.clone();
        // One more byte shows whatever was appended.
        longer.size = longer.size.saturating_add(1);
        let file = self.store.read(&longer).await?;
        let is_intact = match link.filter(|link| !link.file_hash.is_empty()) {
            Some(link) => hash(&file) == link.file_hash,
            None => segment.is_in(&file),
        };
        if is_intact {
            self.note_limits(link, segment, uri)?;
        } else if !file.is_empty() {
            self.add(Kind::Changed, uri, "its content is not what was sealed");
        } else if !self.has_expired_meanwhile(link).await? {
            self.add(Kind::Missing, uri, "the file is missing or empty");
        }
        Ok(())
    }

    /// Says what the chain does not prove about an intact file.
    fn note_limits(&mut self, link: Option<&Link>, segment: &Segment, uri: String) -> Result<()> {
        let newest = time_of((segment.newest()? >> 64) as u64);
        match link {
            None => self.add(Kind::Unverified, uri, "it can be read, but no chain covers it"),
            Some(link) if link.is_adopted && has_signed_name(&segment.name) => {
                self.add(
                    Kind::Unsigned,
                    uri,
                    "its signature was lost with an earlier chain; it is unchanged since this one began",
                );
            }
            Some(link) if link.is_adopted => {
                self.add(
                    Kind::Unsigned,
                    uri,
                    "an earlier release or data format sealed it; it is unchanged since signing began",
                );
            }
            Some(_) if segment.created > newest.seconds + LATE_SECONDS => {
                let sealed = Time::from_seconds(segment.created);
                self.add(Kind::Late, uri, format!("its records were unprotected until {sealed}"));
            }
            Some(_) => {}
        }
        Ok(())
    }

    async fn has_expired_meanwhile(&self, link: Option<&Link>) -> Result<bool> {
        let Some(link) = link else { return Ok(false) };
        let txn = self.kv.begin(Mode::Optimistic).await?;
        let Stored::Intact(chain) = Stored::load(&self.keys, &*txn).await? else { return Ok(false) };
        Ok(chain.head.has_expired(link) && txn.get(&link.key).await?.is_none())
    }

    fn add(&mut self, kind: Kind, subject: impl Into<String>, what: impl Into<String>) {
        self.findings.push(Finding::new(kind, subject, what));
    }
}

async fn foreign_files(chain: &Chain, txn: &dyn Transaction) -> Result<BTreeSet<String>> {
    let key = chain.signer.public_key();
    let rows = braid_kv::scan_all(txn, KeyRange::prefix(&keys::foreign(&key, ""))).await?;
    Ok(rows.values().filter_map(|row| ForeignFile::verified(row, &key)).map(|file| file.name).collect())
}
