//! A file or log that is missing, cut short, replaced, or from another time.

use super::{
    recovery::{commit, rows},
    *,
};
use redb::{ReadableDatabase, ReadableTableMetadata, TableDefinition};
use std::fs;
use tempfile::TempDir;

/// The files of a server that was killed, as the last version without stamps left them.
const UNSTAMPED: [&[u8]; 2] = [include_bytes!("format_2.redb.zst"), include_bytes!("format_2.redb.log.zst")];

/// The content of a store's file and of its log.
#[derive(Clone)]
struct Files {
    database: Vec<u8>,
    log: Vec<u8>,
}

impl Files {
    fn of(folder: &TempDir) -> Self {
        let [database, log] = ["store", "store.log"].map(|name| fs::read(folder.path().join(name)).unwrap());
        Self { database, log }
    }

    fn place(&self) -> TempDir {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("store"), &self.database).unwrap();
        fs::write(folder.path().join("store.log"), &self.log).unwrap();
        folder
    }

    fn with_log(&self, log: &[u8]) -> Self {
        Self { database: self.database.clone(), log: log.to_vec() }
    }

    /// Asserts that the store is refused, also at a second attempt, and that its log is left alone.
    #[track_caller]
    fn assert_refused(&self, reason: &str) {
        let folder = self.place();
        for _ in 0..2 {
            let refusal = open(&folder, 9).unwrap_err().to_string();
            assert!(refusal.contains(reason) && refusal.contains("from one backup"), "{refusal}");
        }
        assert!(Self::of(&folder).log == self.log);
    }
}

fn open(folder: &TempDir, seed: u64) -> Result<Embedded, KvError> {
    let settings = EmbeddedSettings::default();
    Embedded::open(&folder.path().join("store"), settings, clock(), &SeededRandom::new(seed))
}

/// Makes a commit that does not fit into the log.
async fn checkpoint(store: &Embedded) {
    let mut txn = store.begin(Mode::Optimistic).await.unwrap();
    (0..20).for_each(|number| txn.put(format!("large/{number}").into(), vec![0; 60 << 10].into()));
    assert!(matches!(txn.commit().await, Outcome::Committed(_)));
}

/// Returns the files as a kill would leave them in each of three epochs, and after the store was closed.
async fn history(seed: u64) -> Vec<Files> {
    let (folder, mut history) = (tempfile::tempdir().unwrap(), Vec::new());
    let store = open(&folder, seed).unwrap();
    for key in ["a", "b", "c"] {
        checkpoint(&store).await;
        commit(&store, key, Some("logged")).await;
        history.push(Files::of(&folder));
    }
    store.close().await;
    history.push(Files::of(&folder));
    history
}

#[tokio::test]
async fn a_log_that_was_cut_short_is_refused() {
    let killed = history(1).await.remove(0);
    for length in [1, 4096, 1 << 20, killed.log.len() - 1] {
        killed.with_log(&killed.log[..length]).assert_refused(&format!("cut short: it has {length} of"));
    }
    assert_eq!(rows(&open(&killed.place(), 2).unwrap()).await.len(), 21);
}

#[tokio::test]
async fn files_of_different_times_or_stores_are_refused() {
    let (own, other) = (history(1).await, history(2).await);
    own[0].with_log(&own[1].log).assert_refused("the database file is older");
    own[0].with_log(&own[2].log).assert_refused("the database file is older");
    for log in [&own[0].log, &own[1].log, &other[2].log, &vec![0; own[2].log.len()]] {
        own[2].with_log(log).assert_refused("from different times or stores");
    }

    let (closed, folder) = (&own[3], own[3].place());
    let store = open(&folder, 3).unwrap();
    commit(&store, "later", Some("logged")).await;
    closed.with_log(&Files::of(&folder).log).assert_refused("the database file is older");
    closed.with_log(&other[3].log).assert_refused("from different times or stores");
}

#[tokio::test]
async fn a_lost_database_file_is_not_replaced_by_an_empty_one() {
    let closed = history(1).await.remove(3);
    Files { database: Vec::new(), ..closed.clone() }.assert_refused("is missing or empty");
    let half = closed.database[..closed.database.len() / 2].to_vec();
    assert!(open(&Files { database: half, ..closed.clone() }.place(), 2).is_err());

    let folder = closed.place();
    fs::remove_file(folder.path().join("store")).unwrap();
    assert!(open(&folder, 2).unwrap_err().to_string().contains("is missing or empty"));
    fs::remove_file(folder.path().join("store.log")).unwrap();
    assert_eq!(rows(&open(&folder, 2).unwrap()).await, []);
}

#[tokio::test]
async fn a_loss_can_be_accepted_for_one_start() {
    let killed = history(1).await.remove(0);
    for (length, left) in [(0, 20), (4096, 21)] {
        let folder = killed.with_log(&killed.log[..length]).place();
        let consent = folder.path().join("store.accept-loss");
        fs::write(&consent, "").unwrap();
        let store = open(&folder, 2).unwrap();
        assert_eq!((rows(&store).await.len(), consent.exists()), (left, false));
        assert_eq!(rows(&open(&Files::of(&folder).place(), 3).unwrap()).await.len(), left);
    }
}

#[tokio::test]
async fn a_killed_store_without_stamps_opens_whole_unless_its_log_was_cut() {
    let [database, log] = UNSTAMPED.map(|file| zstd::decode_all(file).unwrap());
    let killed = Files { database, log };
    killed.with_log(&killed.log[..4096]).assert_refused("it has 4096 of 1048576 bytes");

    let alone = killed.place();
    let database = redb::Database::open(alone.path().join("store")).unwrap();
    assert_eq!(database.begin_read().unwrap().open_table(format::DATA).unwrap().len().unwrap(), 0);
    let found = rows(&open(&killed.place(), 1).unwrap()).await;
    for number in 0..5 {
        let path = format!("object-{number}");
        assert!(found.iter().any(|(key, _)| key.ends_with(path.as_bytes())), "{path}");
    }
}

/// Such a version changes the epoch, and leaves stamps and sizes as they are.
#[tokio::test]
async fn a_store_that_a_version_without_stamps_has_used_meanwhile_opens() {
    for format in [1_u32, 2] {
        let folder = history(1).await[3].place();
        let database = redb::Database::open(folder.path().join("store")).unwrap();
        let write = database.begin_write().unwrap();
        let mut facts = write.open_table(TableDefinition::<&str, &[u8]>::new("braid-kv")).unwrap();
        facts.insert("log epoch", &77_u64.to_be_bytes()[..]).unwrap();
        facts.insert("format", &format.to_be_bytes()[..]).unwrap();
        drop(facts);
        write.commit().unwrap();
        drop(database);
        assert_eq!(rows(&open(&folder, 2).unwrap()).await.len(), 23);
    }
}
