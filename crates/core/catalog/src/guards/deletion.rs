//! The one decision on whether files in a bucket may be deleted or replaced.
//!
//! A caller first finds files that no ref, staged change or row names any more, and describes them by a [`FileUsage`].
//! [`DeletionGuard::permit`] then checks the owner of the storage and its copies, the clock, legal holds and all backups. If any of them cannot be
//! read, the files stay. Only a [`DeletionPermit`] deletes: `clippy.toml` forbids the deleting methods of the stores elsewhere.

pub(crate) mod permit;
pub(crate) mod retired;

use braid_boxed::boxed;
use braid_types::{CLOCK_SKEW, Code, Error, Result, Time};
use tokio::sync::OnceCell;

pub(crate) use self::permit::DeletionPermit;
use crate::context::Context;
use crate::guards::backup_list::list_kept_backups;
use crate::guards::legal_holds::refuse_held;
use crate::guards::ownership::{find_objection, load_ownership};
use crate::primary::own_tokens::Occasion;
use crate::record::{BackupRecord, RepositoryRecord};

/// A backup that began this many seconds before a file was published may still name it. Both clocks may be off, and the
/// backup takes its snapshot a little after it begins.
const BACKUP_MARGIN: i64 = 4 * CLOCK_SKEW;

/// Describes who may have used some files. Times are Unix seconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum FileUsage {
    /// The running operation wrote them, and nothing has ever named them.
    Scratch,
    /// A restored installation would not read them, and no clock decided that they go. An example is an old GC ledger.
    Unreferenced,
    /// Like `Unreferenced`, but they go because of their age. An example is an abandoned upload.
    Expired,
    /// An erasure has published their erasure markers. No backup keeps them, because a restore honours the erasure.
    Erased,
    /// Refs, staged changes or other rows may have named them in this period, so a backup of that time needs them.
    Referenced {
        /// No backup that began earlier names them.
        from: i64,
        /// They were found unused at this time, and have been ever since.
        until: i64,
    },
}

impl FileUsage {
    /// Returns the usage of a file that rows named between two times, by the clocks of their writers.
    pub fn named_between(from: i64, until: i64) -> Self {
        Self::Referenced { from: from.saturating_sub(BACKUP_MARGIN), until }
    }

    /// Returns the usage of files of unknown age that have been garbage since `time`.
    pub fn garbage_since(time: i64) -> Self {
        Self::Referenced { from: i64::MIN, until: time }
    }
}

/// Decides about deletions in one storage namespace, or in the folder of one backup.
///
/// It reads the backups once. Create it after the files were found unused: a backup that begins later cannot name them.
pub struct DeletionGuard<'a> {
    context: &'a Context,
    namespace: &'a str,
    /// The repository whose data the files are, if they are.
    repository: Option<&'a RepositoryRecord>,
    holds: OnceCell<Vec<BackupHold>>,
}

/// What one backup keeps.
pub struct BackupHold {
    /// The name of the backup.
    pub backup: String,
    started: i64,
    /// The backup does not need what was garbage by this time.
    pub cutoff: i64,
}

impl BackupHold {
    fn new(backup: BackupRecord, owner_since: i64, now: Time) -> Self {
        // A date in the future does not tell when the backup was made.
        let is_misdated = backup.started > now.seconds + 2 * CLOCK_SKEW;
        // Until the take-over, two installations shared the files. What was garbage in one may be in a backup of the other.
        let cutoff = if is_misdated || backup.pin < owner_since { i64::MIN } else { backup.pin };
        let started = if backup.pin == BackupRecord::UNDATED { i64::MAX } else { backup.started };
        Self { backup: backup.name, started, cutoff }
    }

    fn keeps(&self, usage: FileUsage) -> bool {
        matches!(usage, FileUsage::Referenced { from, until } if from <= self.started && self.cutoff < until)
    }
}

/// Returns a guard for the files below the URI `namespace`.
pub fn guard_namespace<'a>(context: &'a Context, namespace: &'a str) -> DeletionGuard<'a> {
    DeletionGuard { context, namespace, repository: None, holds: OnceCell::new() }
}

/// Returns a guard for the data and the trees of a repository, which its legal holds protect too.
pub fn guard_data<'a>(context: &'a Context, repository: &'a RepositoryRecord) -> DeletionGuard<'a> {
    DeletionGuard { repository: Some(repository), ..guard_namespace(context, &repository.storage_namespace) }
}

impl<'a> DeletionGuard<'a> {
    /// Allows one batch of files to be deleted or replaced now.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`] if another installation owns or shares the storage, the clock is wrong, or a legal hold or a backup keeps the
    /// files. Any other error means that one of these could not be checked.
    #[boxed]
    pub async fn permit(&self, usage: FileUsage) -> Result<DeletionPermit<'a>> {
        let (context, namespace) = (self.context, self.namespace);
        if usage != FileUsage::Scratch {
            find_objection(context, namespace, Occasion::Deletion).await?.map_or(Ok(()), Err)?;
        }
        if matches!(usage, FileUsage::Expired | FileUsage::Referenced { .. }) {
            context.checked_now().await?;
        }
        if let (Some(repository), FileUsage::Referenced { .. }) = (self.repository, usage) {
            refuse_held(&context.snapshot().await?, repository).await?;
        }
        let needing = self.backups_needing(usage).await?.join(", ");
        if needing.is_empty() {
            return Ok(DeletionPermit::new(context, namespace));
        }
        let message = format!(
            "backups need the data in '{namespace}': delete them first, or keep the data ({needing})"
        );
        Err(Error::new(Code::PreconditionFailed, namespace, message))
    }

    /// Returns the names of the backups that may need files of this usage.
    pub async fn backups_needing(&self, usage: FileUsage) -> Result<Vec<&str>> {
        if !matches!(usage, FileUsage::Referenced { .. }) {
            return Ok(Vec::new());
        }
        let holds = self.holds().await?;
        Ok(holds.iter().filter(|hold| hold.keeps(usage)).map(|hold| hold.backup.as_str()).collect())
    }

    /// Returns the backup that keeps the most garbage.
    pub async fn oldest_hold(&self) -> Result<Option<&BackupHold>> {
        Ok(self.holds().await?.iter().min_by_key(|hold| hold.cutoff))
    }

    async fn holds(&self) -> Result<&Vec<BackupHold>> {
        self.holds.get_or_try_init(|| load_holds(self.context)).await
    }
}

#[boxed]
async fn load_holds(context: &Context) -> Result<Vec<BackupHold>> {
    // By a clock that is ahead, a running backup would count as failed.
    let now = context.checked_now().await?;
    let owner_since = load_ownership(&context.snapshot().await?).await?.since;
    let backups = list_kept_backups(context).await?;
    Ok(backups.into_iter().map(|backup| BackupHold::new(backup, owner_since, now)).collect())
}
