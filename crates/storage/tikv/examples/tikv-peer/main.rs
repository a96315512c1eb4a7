//! An in-memory TiKV cluster and Braid's client, driven by commands on standard input. Used to test clients
//! in other languages together with ours (`tests/compatibility/tikv-go`).
//!
//! The first output line has PD's address. After that, each input line is a command with its arguments and
//! produces one output line. Keys and values contain no spaces; pairs are written `key=value`.

mod bank;
mod client;
mod words;

use std::error::Error;
use std::time::Duration;

use braid_tikv::testing::{Call, Filter, Options, TestCluster, When};
use braid_tikv::{Client, Settings, Transaction};
use clap::Parser;
use tokio::io::{AsyncBufReadExt, BufReader, stdin};

use client::{Process, Way};

type Answer = Result<String, Box<dyn Error>>;

/// The id of the keyspace, if there is one.
const KEYSPACE: u32 = 7;

#[derive(Debug, Parser)]
struct Flags {
    /// Work in a keyspace of this name.
    #[arg(long)]
    keyspace: Option<String>,
    /// Start keys of the regions after the first.
    split_at: Vec<String>,
}

impl Flags {
    fn cluster(&self) -> Options {
        let [_, id @ ..] = KEYSPACE.to_be_bytes();
        let prefix = self.keyspace.as_ref().map_or_else(Vec::new, |_| [&b"x"[..], &id].concat());
        let split_at = self.split_at.iter().map(|key| [&prefix, key.as_bytes()].concat().into());
        let keyspaces = self.keyspace.iter().map(|name| (name.clone(), KEYSPACE));
        Options {
            stores: 3,
            split_at: split_at.collect(),
            keyspaces: keyspaces.collect(),
            ..Options::default()
        }
    }
}

/// The cluster and the operations in progress on it.
struct Peer {
    cluster: TestCluster,
    settings: Settings,
    client: Client,
    open: Option<Transaction>,
}

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    let flags = Flags::parse();
    let cluster = TestCluster::start(flags.cluster()).await?;
    let settings = Settings { keyspace: flags.keyspace, ..Settings::default() };
    let client = cluster.client(settings.clone(), 1).await?;
    println!("{}", cluster.endpoints().join(","));
    let mut peer = Peer { cluster, settings, client, open: None };
    let mut lines = BufReader::new(stdin()).lines();
    while let Some(line) = lines.next_line().await? {
        match peer.obey(&line).await {
            Ok(answer) => println!("{answer}"),
            Err(error) => println!("error: {error}"),
        }
    }
    Ok(())
}

impl Peer {
    async fn obey(&mut self, line: &str) -> Answer {
        let (command, rest) = line.split_once(' ').unwrap_or((line, ""));
        match command {
            "put" => self.put(rest).await,
            "insert" => client::insert(&self.client, rest).await,
            "get" => client::get(&self.client, rest).await,
            "scan" => client::scan(&self.client, rest).await,
            "begin" => self.begin(rest).await,
            "commit" => self.commit(rest).await,
            "transfer" => bank::transfer(&self.cluster, rest).await,
            "die" => self.die(rest).await,
            "sweep" => self.sweep().await,
            "advance" => self.advance(rest),
            "locks" => Ok(words::join(self.cluster.locks().iter().map(|lock| &lock.key))),
            "batches" => Ok(self.cluster.totals().batches.to_string()),
            "calls" => Ok(self.calls()),
            _ => Err(format!("'{command}' is no command").into()),
        }
    }

    /// `put WAY PAIR...`: one transaction.
    async fn put(&self, rest: &str) -> Answer {
        let (way, pairs) = rest.split_once(' ').ok_or("a way to commit, and pairs")?;
        let way = Way::parse(way)?;
        let client = self.cluster.client(way.settings(&self.settings), 2).await?;
        let outcome = client::put(&client, way, words::pairs(pairs)?).await?;
        client.close().await;
        Ok(outcome)
    }

    /// `begin KEY...`: begins a transaction that reads the keys.
    async fn begin(&mut self, keys: &str) -> Answer {
        let txn = self.client.begin(braid_tikv::Mode::Optimistic).await?;
        let read = txn.batch_get(&words::keys(keys)).await?;
        self.open = Some(txn);
        Ok(words::found(keys, &read))
    }

    /// `commit PAIR...`: writes them in the transaction that was begun, and commits it.
    async fn commit(&mut self, pairs: &str) -> Answer {
        let mut txn = self.open.take().ok_or("no transaction was begun")?;
        words::pairs(pairs)?.into_iter().for_each(|(key, value)| txn.put(key, value));
        Ok(words::outcome(&txn.commit().await))
    }

    /// `die WAY KEY PAIR...`: kills a client just before it commits the key.
    async fn die(&self, rest: &str) -> Answer {
        let mut parts = rest.splitn(3, ' ');
        let (Some(way), Some(key), Some(pairs)) = (parts.next(), parts.next(), parts.next()) else {
            return Err("a way to commit, a key and pairs".into());
        };
        let (way, pairs) = (Way::parse(way)?, words::pairs(pairs)?);
        let filter = Filter::on(Call::KvCommit).with_key(key.to_owned());
        let mut stop = self.cluster.stop(filter, When::Before);
        let victim = Process::start()?;
        victim.commit(self.cluster.endpoints(), way, way.settings(&self.settings), pairs);
        let held = stop.reached().await;
        drop(stop);
        victim.kill();
        held.lose();
        Ok("dead".to_owned())
    }

    /// `sweep`: ends all started transactions and returns the number of their locks.
    async fn sweep(&self) -> Answer {
        Ok(self.client.resolve_locks(self.client.timestamp().await?).await?.to_string())
    }

    /// `advance SECONDS`: advances the cluster's clock.
    fn advance(&self, seconds: &str) -> Answer {
        self.cluster.advance(Duration::from_secs(seconds.parse()?));
        Ok(String::new())
    }

    /// `calls`: returns the number of calls of each kind since the last `calls`.
    fn calls(&self) -> String {
        let counts = self.cluster.take_counts();
        words::join(counts.iter().map(|(call, count)| format!("{call:?}={count}")))
    }
}
