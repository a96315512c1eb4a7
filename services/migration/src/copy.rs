//! Bringing the copy of one repository up to date, and verifying it. Both passes do this, and so does the trial of a plan.

use braid_boxed::boxed;
use braid_catalog::{Migration as Record, RefsManifest, VerifiedCopy};
use braid_feature_exchange::{copy_from_lakefs, discard_copy, probe_namespace, record_verification};
use braid_metadata::{adopt_erasures, honour_erasures};
use braid_types::{Code, RepositoryName, Result};

use crate::database::Database;
use crate::plan::PlannedRepository;
use crate::repository::{Contents, Reader, Reading};
use crate::verify::Verification;
use crate::{Destination, links, refusal};

/// The number of dumps that a repository gets if it changes during each.
const DUMPS: usize = 4;

pub(crate) struct Copier<'a> {
    pub(crate) reader: Reader<'a>,
    pub(crate) into: &'a Destination,
    pub(crate) planned: &'a PlannedRepository,
    /// With it, the copy gets a stamp by which a later pass can skip it.
    pub(crate) database: Option<Database<'a>>,
    /// Whether lakeFS may change meanwhile.
    pub(crate) is_live: bool,
}

/// What a pass has found a repository to need.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Update {
    Copied,
    UpToDate,
    MigratedBefore,
}

/// A repository whose copy is up to date.
pub(crate) struct Copied {
    pub(crate) name: RepositoryName,
    pub(crate) record: Record,
    pub(crate) update: Update,
    /// The dump that was read; `None` if lakeFS's database has made that needless.
    pub(crate) manifest: Option<RefsManifest>,
    /// What was done, in words.
    pub(crate) step: String,
}

#[boxed]
impl Copier<'_> {
    pub(crate) async fn run(&self) -> Result<Copied> {
        let name = RepositoryName::new(&self.planned.name)?;
        if let Some(record) = self.planned.proven.clone() {
            let update = if record.is_finished { Update::MigratedBefore } else { Update::UpToDate };
            let step = "it has not changed since its copy was verified".to_owned();
            return Ok(Copied { name, record, update, manifest: None, step });
        }
        let reading = if self.is_live { Reading::FirstPass } else { Reading::LastPass };
        let mut contents = self.reader.contents(&self.planned.storage_namespace, reading).await?;
        if !self.is_live && self.reader.digest_outline(&contents.outline) != self.planned.outline_digest {
            return Err(crate::passes::refuse_change("it"));
        }
        let was_verified =
            self.into.load_record(&name).await?.is_some_and(|record| record.verified.is_some());
        let (update, mut step) = self.update_from_any_dump(&mut contents).await?;
        // An open repository may have changed in Braid.
        if update != Update::MigratedBefore {
            // This reads whole trees, which no writer should wait for a second time.
            if !was_verified || (self.is_live && update == Update::Copied) {
                links::refuse_unreadable(self.reader, self.into, &contents).await?;
            }
            step.push_str(self.verify(&contents).await?);
        }
        let record = self.into.load_record(&name).await?.filter(|record| record.digest == contents.digest);
        let record = record.ok_or_else(|| refusal("its copy was replaced: is another migration running?"))?;
        Ok(Copied { name, record, update, manifest: Some(contents.repository.manifest), step })
    }

    /// lakeFS dumps without a snapshot, and the commits before the refs, so a ref that has just moved may lack its commit. lakeFS
    /// deletes no commit, so a later dump has all that these refs need.
    async fn update_from_any_dump(&self, contents: &mut Contents) -> Result<(Update, String)> {
        let mut updated = self.update(contents).await;
        for _ in 1..DUMPS {
            if !(self.is_live && updated.as_ref().is_err_and(|error| error.code() == Code::InvalidDump)) {
                break;
            }
            let commits = self.reader.dump().await?.commits;
            if commits == contents.repository.manifest.commits {
                break;
            }
            self.reader.replace_commits(contents, commits);
            updated = self.update(contents).await;
        }
        updated
    }

    /// Replaces a copy that is out of date. Returns what it did, also in words.
    async fn update(&self, contents: &Contents) -> Result<(Update, String)> {
        let (original, into) = (&contents.repository, self.into);
        let (catalog, service) = (into.catalog(), into.metadata.service());
        match into.load_record(&original.name).await? {
            Some(record) if record.digest == contents.digest => {
                return Ok(match record.is_finished {
                    true => (Update::MigratedBefore, "it was migrated before".to_owned()),
                    false => (Update::UpToDate, "its copy is up to date".to_owned()),
                });
            }
            Some(record) if record.is_finished => {
                return Err(refusal(
                    "it was migrated before, and has changed in lakeFS since: leave it with --skip, or release its hold and delete it in Braid, without --data",
                ));
            }
            Some(_) => discard_copy(catalog, &original.name, &into.new_request()).await?,
            None => {}
        }
        honour_erasures(&service, &original.storage_namespace).await?;
        let source = self.reader.lakefs.url().to_owned();
        let record = Record { source, digest: contents.digest.clone(), ..Record::default() };
        let counts = copy_from_lakefs(catalog, original, &record, &into.new_request()).await?;
        adopt_erasures(&service, &original.storage_namespace).await?;
        let (commits, changes) = (counts.commits, contents.count_changes());
        let mut step = format!("copied with its commits ({commits}) and uncommitted changes ({changes})");
        if let left_out @ 1.. = counts.commits_total.saturating_sub(commits) {
            step.push_str(&format!(", without damaged commits that no ref reaches ({left_out})"));
        }
        Ok((Update::Copied, step))
    }

    /// Compares the copy with lakeFS's answers, and records that. Returns the result in words.
    async fn verify(&self, contents: &Contents) -> Result<&'static str> {
        let (catalog, original) = (self.into.catalog(), &contents.repository);
        probe_namespace(catalog, &original.storage_namespace).await.map_err(|error| {
            refusal(format!("Braid cannot write to '{}': {}", original.storage_namespace, error.message()))
        })?;
        let (reader, stores, is_live) = (self.reader, &*self.into.stores, self.is_live);
        let compared = Verification { reader, catalog, stores, contents, is_live }.run().await?;
        let is_exact = compared.is_exact && contents.is_exact;
        let mut stamp = Vec::new();
        if let Some((database, state)) = self.database.zip(self.planned.state.as_ref())
            && is_exact
            && database.confirm(state, &original.changes).await?
        {
            stamp = state.stamp(&reader.digest_outline(&contents.outline));
        }
        let verified = VerifiedCopy {
            stamp,
            changes: contents.count_changes() as u64,
            samples: compared.samples as u64,
        };
        record_verification(catalog, &original.name, &contents.digest, &verified).await?;
        Ok(if is_exact { ", and verified" } else { ", while lakeFS changed it" })
    }
}
