//! Braid's part of the bank transfer test, on accounts that other clients use concurrently.

use std::time::Duration;

use braid_tikv::testing::TestCluster;
use braid_tikv::{Client, Error, KeyRange, Outcome, ScanOptions, Settings, Transaction};
use futures::future::try_join_all;
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use crate::Answer;
use crate::client::Way;

/// A client that runs transfers.
struct Teller {
    client: Client,
    way: Way,
    accounts: u64,
    money: i64,
    rng: StdRng,
}

/// `transfer SEED ACCOUNTS BALANCE TRANSFERS`: runs `TRANSFERS` transfers in each commit mode concurrently,
/// retrying each until it commits. `BALANCE` is the average balance of the accounts. Returns the transfers'
/// names; each leaves a record `transfer/NAME` of what it moved. The cluster's clock runs fast meanwhile, so
/// that the locks of dead clients expire soon.
pub(crate) async fn transfer(cluster: &TestCluster, rest: &str) -> Answer {
    let numbers: Vec<u64> = rest.split(' ').map(str::parse).collect::<Result<_, _>>()?;
    let [seed, accounts, balance, transfers] = numbers[..] else {
        return Err("a seed, accounts, a balance and transfers".into());
    };
    let money = i64::try_from(accounts * balance)?;
    let tellers = (seed..).zip(Way::ALL).map(|(seed, way)| async move {
        let client = cluster
            .client(way.settings(&Settings::default()), seed)
            .await
            .map_err(|error| error.to_string())?;
        let rng = StdRng::seed_from_u64(seed);
        Teller { client, way, accounts, money, rng }.work(transfers, seed).await
    });
    let names = tokio::select! {
        names = try_join_all(tellers) => names?,
        never = hurry(cluster) => match never {},
    };
    Ok(names.concat().join(" "))
}

async fn hurry(cluster: &TestCluster) -> std::convert::Infallible {
    loop {
        tokio::time::sleep(Duration::from_millis(100)).await;
        cluster.advance(Duration::from_secs(1));
    }
}

impl Teller {
    async fn work(mut self, transfers: u64, seed: u64) -> Result<Vec<String>, String> {
        let names: Vec<String> = (0..transfers).map(|n| format!("ours-{seed}-{n}")).collect();
        for name in &names {
            self.audit().await?;
            while !self.attempt(name).await? {}
        }
        self.client.close().await;
        Ok(names)
    }

    /// Checks that the total balance is unchanged.
    async fn audit(&self) -> Result<(), String> {
        let snapshot = self.client.snapshot().await.map_err(|error| error.to_string())?;
        let accounts = KeyRange::new("account/", "account0");
        let read = snapshot.scan(&accounts, ScanOptions::first(usize::MAX)).await;
        let read = read.map_err(|error| error.to_string())?;
        let found: i64 = read.iter().map(|(_, value)| amount(value)).sum();
        if found == self.money { Ok(()) } else { Err(format!("there is {found} in {read:?}")) }
    }

    /// Attempts a transfer; returns `false` on a conflict.
    async fn attempt(&mut self, name: &str) -> Result<bool, String> {
        let from = self.rng.random_range(0..self.accounts);
        let to = (from + self.rng.random_range(1..self.accounts)) % self.accounts;
        let amount = self.rng.random_range(1..10_i64);
        let mut txn = self.client.begin(self.way.mode()).await.map_err(|error| error.to_string())?;
        for (account, change) in [(from, -amount), (to, amount)] {
            let key = format!("account/{account}");
            match balance(&mut txn, self.way, &key).await {
                Ok(balance) => txn.put(key.into(), (balance + change).to_string().into()),
                Err(Error::Locked { .. } | Error::Deadlock { .. }) => return Ok(false),
                Err(error) => return Err(error.to_string()),
            }
        }
        txn.put(format!("transfer/{name}").into(), format!("{from},{to},{amount}").into());
        match txn.commit().await {
            Outcome::Committed(_) => Ok(true),
            Outcome::Conflict(_) => Ok(false),
            other => Err(format!("nothing failed, but {name} is {other:?}")),
        }
    }
}

async fn balance(txn: &mut Transaction, way: Way, key: &str) -> Result<i64, Error> {
    let read = match way {
        Way::Pessimistic => txn.lock_for_update(key.as_bytes(), Duration::from_secs(1)).await?,
        Way::OnePhase | Way::TwoPhases | Way::AsyncCommit => txn.get(key.as_bytes()).await?,
    };
    Ok(amount(&read.expect("no account is ever closed")))
}

fn amount(value: &[u8]) -> i64 {
    std::str::from_utf8(value).ok().and_then(|text| text.parse().ok()).expect("accounts hold numbers")
}
