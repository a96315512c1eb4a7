use braid_types::{Code, RangeId};
use parking_lot::Mutex;

use super::*;
use crate::hot_files::HOT_READS;

/// A worker that records its requests. Worker `b` fails.
#[derive(Debug)]
struct Asked(String, Arc<Mutex<Vec<String>>>);

#[boxed]
impl Worker for Asked {
    async fn read(&self, _: &TreeFile, _: Option<ByteRange>) -> Result<Option<Bytes>, Error> {
        self.1.lock().push(self.0.clone());
        if self.0 == "b" { Err(Error::new(Code::Unavailable, "b", "gone")) } else { Ok(Some(Bytes::new())) }
    }

    async fn fetch(&self, file: &TreeFile) -> Result<bool, Error> {
        self.read(file, None).await.map(|_| true)
    }

    async fn keep(&self, _: &TreeFile, _: Bytes) -> Result<(), Error> {
        Ok(())
    }

    async fn find(&self, _: &TreeFile, _: &[u8]) -> Result<Option<Value>, Error> {
        Ok(None)
    }

    async fn compute(&self, task: Bytes) -> Result<Bytes, Error> {
        self.read(&TreeFile { namespace: "".into(), id: RangeId::from_bytes([0; 32]).into() }, None)
            .await
            .map(|_| task)
    }
}

struct Ground {
    workers: Workers,
    asked: Arc<Mutex<Vec<String>>>,
    connected: Mutex<Vec<String>>,
}

impl Ground {
    fn new(zone: &str) -> Self {
        let workers = Workers::new([]).seen_from(Some(zone.to_owned()));
        Self { workers, asked: Arc::default(), connected: Mutex::default() }
    }

    /// Replaces the workers, each given as `name@zone`. Those in zone `kv` have access to the key-value
    /// store.
    fn change(&self, epoch: u64, places: &[&str]) -> bool {
        let place = |text: &&str| {
            let (name, zone) = text.split_once('@').unwrap();
            WorkerPlace { name: name.to_owned(), zone: Some(zone.to_owned()), has_kv: zone == "kv" }
        };
        self.workers.change(epoch, places.iter().map(place).collect(), |name| {
            self.connected.lock().push(name.to_owned());
            Some(Arc::new(Asked(name.to_owned(), Arc::clone(&self.asked))))
        })
    }

    fn names(&self) -> Vec<String> {
        self.workers.places().into_iter().map(|place| place.name).collect()
    }

    /// Reads some files and returns the workers that were called.
    async fn asked(&self) -> Vec<String> {
        for number in 0..20 {
            let file =
                TreeFile { namespace: "s3://lake".into(), id: RangeId::from_bytes([number; 32]).into() };
            self.workers.read(&file, None).await;
        }
        std::mem::take(&mut self.asked.lock())
    }
}

#[test]
fn an_old_ring_is_ignored() {
    let ground = Ground::new("x");
    assert!(ground.change(7, &["a@x", "b@x"]));
    assert!(!ground.change(6, &["c@x"]));
    assert!(!ground.change(7, &["c@x"]));
    assert_eq!(ground.names(), ["a", "b"]);
    assert!(ground.change(8, &["c@x"]));
    assert_eq!(ground.names(), ["c"]);
}

#[tokio::test(start_paused = true)]
async fn who_stays_keeps_connection_and_health() {
    let ground = Ground::new("x");
    ground.change(1, &["b@x"]);
    assert_eq!(ground.asked().await.len(), 3, "then it is left alone");
    ground.change(2, &["b@x", "a@x"]);
    assert_eq!(*ground.connected.lock(), ["b", "a"]);
    let asked = ground.asked().await;
    assert!(asked.iter().all(|name| name == "a"), "{asked:?}");
}

#[tokio::test(start_paused = true)]
async fn a_part_that_one_worker_fails_to_compute_is_given_to_another() {
    let ground = Ground::new("x");
    let task = Bytes::from_static(b"task");
    assert!(ground.workers.compute(task.clone()).await.is_err(), "there is none");
    ground.change(1, &["b@x", "a@x"]);
    for _ in 0..5 {
        assert_eq!(ground.workers.compute(task.clone()).await, Ok(task.clone()));
    }
    assert_eq!(ground.workers.computing(), 1, "the other one is left alone");
    assert_eq!(ground.asked.lock().iter().filter(|name| *name == "b").count(), 3);
    ground.change(2, &["b@x"]);
    assert!(ground.workers.compute(task).await.is_err());
}

#[test]
fn tasks_belong_to_workers_with_the_key_value_store_and_without_them_to_nobody() {
    let workers = |own: Option<&str>| {
        let mut ground = Ground::new("x");
        ground.workers = ground.workers.seen_by(own.map(str::to_owned));
        ground
    };
    let (node, a, b) = (workers(None), workers(Some("a")), workers(Some("b")));
    let stand_by = |epoch, places: &[&str]| {
        [&node, &a, &b].map(|ground| {
            ground.change(epoch, places);
            ground.workers.have_task("clean-up")
        })
    };
    assert_eq!(stand_by(1, &["a@x", "b@x"]), [false; 3]);
    assert_eq!(stand_by(2, &["a@kv", "b@x"]), [true, false, true]);
    let [node, a, b] = stand_by(3, &["a@kv", "b@kv"]);
    assert!(node && a != b, "it is the task of one of them");
    assert_eq!(stand_by(4, &[]), [false; 3]);
}

#[tokio::test(start_paused = true)]
async fn two_owners_share_the_reads_of_a_file_while_it_is_hot() {
    let ground = Ground::new("x");
    let file = TreeFile { namespace: "s3://lake".into(), id: RangeId::from_bytes([1; 32]).into() };
    let shares = async |reads: u32| {
        for _ in 0..reads {
            ground.workers.read(&file, None).await;
        }
        let asked = std::mem::take(&mut *ground.asked.lock());
        let mut shares = ["a", "c", "d"].map(|name| asked.iter().filter(|found| *found == name).count());
        shares.sort_unstable();
        shares
    };
    ground.change(1, &["a@x", "c@x", "d@x"]);
    assert_eq!(shares(HOT_READS).await, [0, 0, HOT_READS as usize]);
    assert_eq!(shares(100).await, [0, 50, 50]);
    ground.change(2, &["a@x", "c@y"]);
    assert_eq!(shares(100).await, [0, 0, 100], "reads stay in the zone");
    ground.change(3, &["a@x", "c@x"]);
    tokio::time::advance(Duration::from_secs(1)).await;
    assert_eq!(shares(100).await, [0, 0, 100]);
}

#[tokio::test]
async fn the_owner_in_the_own_zone_is_asked_first() {
    let ground = Ground::new("y");
    ground.change(1, &["a@x", "c@y"]);
    assert_eq!(ground.asked().await, vec!["c"; 20]);
    ground.change(2, &["a@x", "c@z"]);
    let asked = ground.asked().await;
    assert!(["a", "c"].iter().all(|name| asked.iter().any(|found| found == name)), "{asked:?}");
}

/// A worker that never answers.
#[derive(Debug)]
struct Silent;

#[boxed]
impl Worker for Silent {
    async fn read(&self, _: &TreeFile, _: Option<ByteRange>) -> Result<Option<Bytes>, Error> {
        std::future::pending().await
    }

    async fn fetch(&self, _: &TreeFile) -> Result<bool, Error> {
        std::future::pending().await
    }

    async fn keep(&self, _: &TreeFile, _: Bytes) -> Result<(), Error> {
        std::future::pending().await
    }

    async fn find(&self, _: &TreeFile, _: &[u8]) -> Result<Option<Value>, Error> {
        std::future::pending().await
    }

    async fn compute(&self, _: Bytes) -> Result<Bytes, Error> {
        std::future::pending().await
    }
}

#[tokio::test(start_paused = true)]
async fn callers_that_give_up_on_a_silent_worker_make_it_rest() {
    let workers = Workers::new([("a".to_owned(), Arc::new(Silent) as Arc<dyn Worker>)]);
    let file = TreeFile { namespace: "s3://lake".into(), id: RangeId::from_bytes([0; 32]).into() };
    let deadline = READ_TIMEOUT * 3 / 4;
    timeout(deadline, workers.find(&file, b"a")).await.unwrap_err();
    timeout(deadline, workers.read(&file, None)).await.unwrap_err();
    timeout(deadline, workers.fetch(&file)).await.unwrap_err();
    assert_eq!(workers.used_and_resting(), (0, 1));
}
