//! `braid kv move`: copies an installation's rows into another key-value store, where it goes on as the same primary.

use std::path::PathBuf;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Context, bail, ensure};
use braid_audit::Target;
use braid_auth::MasterKey;
use braid_auth::installation::{self, InstallationError, Move, Occupant, Restore, StoreContents};
use braid_boxed::boxed;
use braid_feature_admin::adopt_move;
use braid_kv::{KeyRange, Kv, ScanOptions};
use bytes::Bytes;
use clap::Args;

use crate::bootstrap::{Bootstrap, LEASES_END, OpenKv, pass_time};
use crate::config::KvConfig;
use crate::data_folder::DataFolder;
use crate::key::Store;
use crate::kv_uri::{Discreet, KvUri};
use crate::options::MasterKeyOptions;
use crate::target_store::{Purpose, TargetStore};

/// The rows of one read.
const PAGE: usize = 2000;
/// The bytes after which a transaction takes no more rows.
const TRANSACTION_BYTES: usize = 2 << 20;
const PROGRESS_INTERVAL: Duration = Duration::from_secs(2);

const UNFINISHED: &str = "the move has not finished: run it again, or undo it with --cancel in place of --to";

type Rows = Vec<(Bytes, Bytes)>;

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  \
    braid kv move --from ./braid-data --to postgres://braid@db/lake?password-file=db.password\n  \
    braid kv move --from postgres://braid@db/lake?password-file=db.password --to tikv://pd1:2379 --master-key-file master.key\n\n\
    Stop the servers first; those of a cluster also stop by themselves. Users, keys, uncommitted changes and positions in the change \
    feed are kept. Objects stay where they are. If a move fails or is interrupted, run it again, or undo it with --cancel.")]
pub(crate) struct MoveCommand {
    /// Data folder, PostgreSQL or TiKV that has the installation
    #[arg(long, value_name = "DIR|URI", value_parser = Discreet(place))]
    from: KvLocation,

    /// Data folder, PostgreSQL or TiKV that is empty, or that an installation has moved away from
    #[arg(long, value_name = "DIR|URI", value_parser = Discreet(place), required_unless_present = "cancel")]
    to: Option<KvLocation>,

    /// Undo a move that has not finished, so that servers can open the old store again
    #[arg(long, conflicts_with = "to")]
    cancel: bool,

    #[command(flatten)]
    master_key: MasterKeyOptions,
}

#[derive(Debug, Clone)]
enum KvLocation {
    Folder(PathBuf),
    Cluster(KvUri),
}

/// A mistyped address must not become a folder.
fn place(text: &str) -> Result<KvLocation, String> {
    match text.contains([':', '@', '=']) && !text.starts_with(['.', '/']) {
        true => text
            .parse()
            .map(KvLocation::Cluster)
            .map_err(|error| format!("{error}; begin a folder with './'")),
        false => crate::values::path(text.into()).map(KvLocation::Folder).map_err(str::to_owned),
    }
}

impl KvLocation {
    fn open_target(&self, master: MasterKey) -> anyhow::Result<Bootstrap> {
        match self {
            Self::Folder(path) => {
                Bootstrap::open(Some(DataFolder::open(path)?), &KvConfig::Embedded, Some(master))
            }
            Self::Cluster(uri) => Bootstrap::open(None, &KvConfig::Cluster(uri.clone()), Some(master)),
        }
    }

    /// Returns a name that has a meaning in any working directory.
    fn name(&self) -> String {
        match self {
            Self::Folder(path) => {
                format!("the data folder '{}'", std::path::absolute(path).as_ref().unwrap_or(path).display())
            }
            Self::Cluster(uri) => uri.to_string(),
        }
    }
}

/// An open store.
struct Side {
    bootstrap: Bootstrap,
    store: OpenKv,
    name: String,
}

impl Side {
    fn as_target(&self) -> TargetStore<'_> {
        TargetStore { raw: &self.store, place: &self.name, purpose: Purpose::Move }
    }
}

#[boxed]
impl MoveCommand {
    pub(crate) async fn run(self) -> anyhow::Result<()> {
        if let (KvLocation::Folder(from), Some(KvLocation::Folder(to))) = (&self.from, &self.to) {
            ensure!(
                !from.exists() || from.canonicalize().ok() != to.canonicalize().ok(),
                "--from and --to are the same store"
            );
        }
        let (data, kv) = match self.from.clone() {
            KvLocation::Folder(path) => (path, None),
            KvLocation::Cluster(uri) => (PathBuf::new(), Some(uri)),
        };
        let bootstrap = Store { data, kv, master_key: self.master_key }.open("kv.move")?;
        ensure!(bootstrap.has_store().await?, "{} holds no installation", self.from.name());
        let source = Side { store: bootstrap.connect_kv().await?, bootstrap, name: self.from.name() };
        let done = match &self.to {
            Some(to) => move_to(&source, to).await,
            None => cancel(&source).await,
        };
        source.store.kv.close().await;
        done?;
        if let (KvLocation::Folder(path), Some(_)) = (&self.from, &self.to) {
            println!(
                "Keep '{}': it still has any master key and any objects that were stored in it.",
                path.display()
            );
        }
        Ok(())
    }
}

async fn cancel(source: &Side) -> anyhow::Result<()> {
    match Move::cancel(&*source.store.kv, &source.store.home).await? {
        true => println!("The move is cancelled. Start the servers on {} again.", source.name),
        false => println!("{} is not being moved.", source.name),
    }
    Ok(())
}

#[boxed]
async fn move_to(source: &Side, to: &KvLocation) -> anyhow::Result<()> {
    let checked = installation::check(&*source.store.kv.snapshot().await?, &source.store.home).await;
    match checked {
        Ok(())
        | Err(
            InstallationError::Older { .. }
            | InstallationError::Leaving { .. }
            | InstallationError::Moved { .. },
        ) => {}
        Err(InstallationError::Absent { .. }) => bail!("{} holds no installation", source.name),
        Err(error) => return Err(error.into()),
    }
    // This refuses a wrong master key.
    source.bootstrap.keys(&source.store.kv).await?;
    let bootstrap = to.open_target(source.bootstrap.master.clone())?;
    let target = Side { store: bootstrap.connect_raw_kv().await?, bootstrap, name: to.name() };
    let moved = move_between(source, &target).await;
    target.store.kv.close().await;
    let records = moved?;
    println!("Moved {records} records from {} to {}.", source.name, target.name);
    println!("Start the servers there, with the same master key and the same --storage.");
    Ok(())
}

#[boxed]
async fn move_between(source: &Side, target: &Side) -> anyhow::Result<usize> {
    let (from, to, random) = (&*source.store.kv, &*target.store.kv, &*source.bootstrap.random);
    ensure!(
        source.store.home != target.store.home,
        "--from and --to are the same store, or one is a copy of the other"
    );
    let erasable = target.as_target().inspect().await?;
    if erasable.contents == StoreContents::FirstStart {
        eprintln!(
            "{} has an installation without repositories, which this replaces with its first user and key.",
            target.name
        );
    }
    pass_time(to, from.snapshot().await?.timestamp(), &source.name).await?;
    let begun = Move::begin(from, &source.store.home, to, &target.name, random).await?;
    let (restore, kv) = match empty_target(source, target, &begun, &erasable.occupant).await {
        Ok(emptied) => emptied,
        Err(error) => {
            let outcome = match begun.withdraw(from, &source.store.home).await {
                Ok(true) => format!("nothing has moved, and servers can start on {} again", source.name),
                Ok(false) => {
                    "this run has moved nothing: run it again, unless another one has finished the move"
                        .to_owned()
                }
                Err(_) => UNFINISHED.to_owned(),
            };
            return Err(error.context(outcome));
        }
    };
    let moved = async {
        let records = fill(source, target, &restore, &kv).await?;
        begun.finish(from, &restore, to, &target.store.home).await?;
        anyhow::Ok(records)
    };
    moved.await.context(UNFINISHED)
}

/// Takes the target and clears it, once no server can use either store. Returns it as [`TargetStore::clear`] does.
#[boxed]
async fn empty_target(
    source: &Side,
    target: &Side,
    begun: &Move,
    inspected: &Occupant,
) -> anyhow::Result<(Restore, Arc<dyn Kv>)> {
    let (from, to) = (&*source.store.kv, &*target.store.kv);
    let restore = begun.take(to, inspected, &source.name, &*source.bootstrap.random).await?;
    if from.is_remote() || to.is_remote() {
        eprintln!("Waiting {} seconds, until no server can use either store.", LEASES_END.as_secs());
        tokio::time::sleep(LEASES_END).await;
    }
    pass_time(to, from.snapshot().await?.timestamp(), &source.name).await?;
    let kv = target.as_target().clear(&restore, target.bootstrap.wants_spread() == Some(true)).await?;
    Ok((restore, kv))
}

/// Makes the rows in the target's `kv` those of the source, and returns their number.
#[boxed]
async fn fill(source: &Side, target: &Side, restore: &Restore, kv: &Arc<dyn Kv>) -> anyhow::Result<usize> {
    let from = &*source.store.kv;
    let records = copy(from, &**kv, restore).await?;
    compare(from, &**kv).await?;
    adopt_move(
        target.bootstrap.open_without_storage(kv).await?.catalog(),
        from.lineage(),
        &source.store.birthmarks,
    )
    .await?;
    let other = format!("from {} to {}", source.name, target.name);
    target.bootstrap.audit(kv, "kv.move", Target { other, ..Target::default() }).await;
    Ok(records)
}

async fn copy(from: &dyn Kv, to: &dyn Kv, restore: &Restore) -> anyhow::Result<usize> {
    let (mut pages, mut progress) = (Pages::of(from), Progress::new("Copied"));
    while let Some(rows) = pages.next().await? {
        progress.add(rows.len());
        let (mut part, mut bytes) = (Vec::new(), 0);
        for (key, value) in rows {
            bytes += key.len() + value.len();
            part.push((key, value));
            if bytes >= TRANSACTION_BYTES {
                restore.write(to, std::mem::take(&mut part)).await?;
                bytes = 0;
            }
        }
        restore.write(to, part).await?;
    }
    Ok(progress.records)
}

/// A server of release 0.5 or earlier does not stop by itself.
async fn compare(one: &dyn Kv, other: &dyn Kv) -> anyhow::Result<()> {
    let (mut one, mut other, mut progress) = (Pages::of(one), Pages::of(other), Progress::new("Verified"));
    loop {
        let (expected, found) = tokio::try_join!(one.next(), other.next())?;
        ensure!(
            expected == found,
            "the records have changed while they were copied: stop all servers of both stores"
        );
        let Some(rows) = found else { return Ok(()) };
        progress.add(rows.len());
    }
}

/// All rows that a move copies. Nobody writes them, so each page is read from a new snapshot, and none expires.
struct Pages<'a> {
    kv: &'a dyn Kv,
    rest: KeyRange,
}

impl<'a> Pages<'a> {
    fn of(kv: &'a dyn Kv) -> Self {
        Self { kv, rest: KeyRange::all() }
    }

    async fn next(&mut self) -> anyhow::Result<Option<Rows>> {
        let mut rows = self.kv.snapshot().await?.scan(&self.rest, ScanOptions::first(PAGE)).await?;
        let Some((last, _)) = rows.last() else { return Ok(None) };
        self.rest = self.rest.after(last);
        rows.retain(|(key, _)| Move::copies(key));
        Ok(Some(rows))
    }
}

struct Progress {
    verb: &'static str,
    records: usize,
    shown: Instant,
}

impl Progress {
    fn new(verb: &'static str) -> Self {
        Self { verb, records: 0, shown: Instant::now() }
    }

    fn add(&mut self, records: usize) {
        self.records += records;
        if self.shown.elapsed() >= PROGRESS_INTERVAL {
            eprintln!("{} {} records so far.", self.verb, self.records);
            self.shown = Instant::now();
        }
    }
}

#[cfg(test)]
mod tests {
    use braid_kv::{Memory, MemorySettings, Mode, Outcome};
    use braid_types::SystemClock;

    use super::*;

    #[tokio::test]
    async fn a_row_that_was_written_behind_the_copy_is_noticed() {
        let [one, other] = [(); 2].map(|()| Memory::new(MemorySettings::default(), Arc::new(SystemClock)));
        compare(&one, &other).await.unwrap();
        let mut txn = one.begin(Mode::Optimistic).await.unwrap();
        txn.put("late".into(), "row".into());
        assert!(matches!(txn.commit().await, Outcome::Committed(_)));
        assert!(compare(&one, &other).await.is_err());
    }
}
