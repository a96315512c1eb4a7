//! Commands executed by Braid's client.

use std::io;
use std::time::Duration;

use braid_tikv::{Client, KeyRange, Mode, ScanOptions, Settings};
use tokio::runtime::{Builder, Runtime};

use crate::Answer;
use crate::words::{self, Pair};

/// The commit mode of a transaction.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Way {
    OnePhase,
    TwoPhases,
    AsyncCommit,
    Pessimistic,
}

impl Way {
    pub(crate) const ALL: [Self; 4] = [Self::OnePhase, Self::TwoPhases, Self::AsyncCommit, Self::Pessimistic];

    pub(crate) fn parse(word: &str) -> Result<Self, String> {
        match word {
            "one-phase" => Ok(Self::OnePhase),
            "two-phases" => Ok(Self::TwoPhases),
            "async-commit" => Ok(Self::AsyncCommit),
            "pessimistic" => Ok(Self::Pessimistic),
            _ => Err(format!("'{word}' is no way to commit")),
        }
    }

    pub(crate) fn settings(self, others: &Settings) -> Settings {
        Settings {
            one_phase: self == Self::OnePhase,
            async_commit: self == Self::AsyncCommit,
            ..others.clone()
        }
    }

    pub(crate) fn mode(self) -> Mode {
        if self == Self::Pessimistic { Mode::Pessimistic } else { Mode::Optimistic }
    }
}

pub(crate) async fn put(client: &Client, way: Way, pairs: Vec<Pair>) -> Answer {
    let mut txn = client.begin(way.mode()).await?;
    for (key, value) in pairs {
        if way == Way::Pessimistic {
            txn.lock_for_update(&key, Duration::from_secs(5)).await?;
        }
        txn.put(key, value);
    }
    Ok(words::outcome(&txn.commit().await))
}

/// `insert PAIR...`: writes keys that must not exist.
pub(crate) async fn insert(client: &Client, pairs: &str) -> Answer {
    let mut txn = client.begin(Mode::Optimistic).await?;
    words::pairs(pairs)?.into_iter().for_each(|(key, value)| txn.insert(key, value));
    Ok(words::outcome(&txn.commit().await))
}

/// `get KEY...`: returns the keys that exist in the newest state, with their values.
pub(crate) async fn get(client: &Client, keys: &str) -> Answer {
    let values = client.snapshot().await?.batch_get(&words::keys(keys)).await?;
    Ok(words::found(keys, &values))
}

/// `scan up` or `scan down`: all pairs of the newest state.
pub(crate) async fn scan(client: &Client, direction: &str) -> Answer {
    let options = ScanOptions { reverse: direction == "down", ..ScanOptions::first(usize::MAX) };
    let pairs = client.snapshot().await?.scan(&KeyRange::all(), options).await?;
    Ok(words::show(&pairs))
}

/// A runtime that stops all its tasks at once, like a killed process.
pub(crate) struct Process(Runtime);

impl Process {
    pub(crate) fn start() -> io::Result<Self> {
        Ok(Self(Builder::new_multi_thread().worker_threads(1).enable_all().build()?))
    }

    /// Connects a client and commits the pairs.
    pub(crate) fn commit(&self, endpoints: Vec<String>, way: Way, settings: Settings, pairs: Vec<Pair>) {
        drop(self.0.spawn(async move {
            let client = Client::connect(&endpoints, settings, 3).await.map_err(|error| error.to_string())?;
            put(&client, way, pairs).await.map_err(|error| error.to_string())?;
            std::future::pending::<Result<(), String>>().await
        }));
    }

    pub(crate) fn kill(self) {
        self.0.shutdown_background();
    }
}
