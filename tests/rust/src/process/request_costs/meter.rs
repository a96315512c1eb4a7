//! A server whose allocations and calls to its stores are counted.

use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use braid_dev_s3::{ACCESS_KEY_ID, DevS3, Options, SECRET_ACCESS_KEY, Settings};
use braid_kv_tikv::TestPlace;
use braid_tikv::testing::Call;
use braid_types::{SystemClock, SystemRandom};
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{UnixListener, UnixStream};

use crate::process::server::{Key, Server};

/// A server that allocates nothing for this long has finished what a request began.
const QUIET: Duration = Duration::from_millis(5);
/// The wait for a quiet server ends after this many tries.
const QUIET_TRIES: usize = 100;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Cost {
    pub(super) allocations: u64,
    pub(super) kib: u64,
    pub(super) tikv_calls: u64,
    pub(super) s3_requests: u64,
}

impl Cost {
    pub(super) const MAX: Self =
        Self { allocations: u64::MAX, kib: u64::MAX, tikv_calls: u64::MAX, s3_requests: u64::MAX };

    /// Returns the lower one of each count.
    pub(super) fn min(self, other: Self) -> Self {
        self.combined(other, u64::min)
    }

    pub(super) fn is_within(self, bound: Self) -> bool {
        self.min(bound) == self
    }

    fn combined(self, other: Self, combine: fn(u64, u64) -> u64) -> Self {
        Self {
            allocations: combine(self.allocations, other.allocations),
            kib: combine(self.kib, other.kib),
            tikv_calls: combine(self.tikv_calls, other.tikv_calls),
            s3_requests: combine(self.s3_requests, other.s3_requests),
        }
    }
}

pub(super) struct Meter {
    pub(super) server: Server,
    pub(super) key: Key,
    allocator: UnixStream,
    s3: DevS3,
    tikv: Option<TestPlace>,
    _folder: TempDir,
}

impl Meter {
    /// Starts `braid up` over a local S3, with its rows in the TiKV mock or else in the embedded store.
    pub(super) async fn start(tikv: Option<TestPlace>) -> Self {
        let options = Options {
            buckets: vec!["bucket".parse().unwrap()],
            settings: Settings::instant(),
            ..Options::default()
        };
        let s3 = DevS3::start(options, Arc::new(SystemClock), Arc::new(SystemRandom)).await.unwrap();
        let folder = tempfile::tempdir().unwrap();
        let socket = folder.path().join("allocations");
        let listener = UnixListener::bind(&socket).unwrap();
        let endpoint = s3.url();
        let kv = tikv.as_ref().map(|place| place.uri().to_string());
        let mut environment = vec![
            ("ALLOCATIONS_SOCKET", socket.to_str().unwrap()),
            ("AWS_ACCESS_KEY_ID", ACCESS_KEY_ID),
            ("AWS_SECRET_ACCESS_KEY", SECRET_ACCESS_KEY),
            ("BRAID_STORAGE", "s3://bucket/braid"),
            ("BRAID_S3_ENDPOINT", &endpoint),
        ];
        environment.extend(kv.as_deref().map(|kv| ("BRAID_KV", kv)));
        let program = Path::new(env!("CARGO_BIN_EXE_braid-counting"));
        let mut server = Server::start_program(program, &folder.path().join("data"), &[], &environment).await;
        let key = server.key().await;
        let allocator = listener.accept().await.unwrap().0;
        Self { server, key, allocator, s3, tikv, _folder: folder }
    }

    /// Returns the cost of some work, and of what the server does at once because of it.
    pub(super) async fn cost_of(&mut self, work: impl Future<Output = ()>) -> Cost {
        let before = self.totals_when_quiet().await;
        work.await;
        self.totals_when_quiet().await.combined(before, u64::saturating_sub)
    }

    async fn totals_when_quiet(&mut self) -> Cost {
        let mut totals = self.totals().await;
        for _ in 0..QUIET_TRIES {
            tokio::time::sleep(QUIET).await;
            let earlier = totals;
            totals = self.totals().await;
            if totals == earlier {
                break;
            }
        }
        totals
    }

    async fn totals(&mut self) -> Cost {
        self.allocator.write_u8(0).await.unwrap();
        let allocations = self.allocator.read_u64_le().await.unwrap();
        let bytes = self.allocator.read_u64_le().await.unwrap();
        let calls = self.tikv.as_ref().map(|place| place.server().unwrap().counts());
        Cost {
            allocations,
            kib: bytes / 1024,
            tikv_calls: calls.map_or(0, |calls| calls.total() - calls.of(Call::Tso)),
            s3_requests: self.s3.counts().operations.iter().map(|count| count.requests).sum(),
        }
    }
}
