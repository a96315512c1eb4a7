//! Groups of concurrent clients.

use std::future::Future;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

use braid::Server;
use braid_client::{Client, ClientConfig, Credentials};
use braid_types::{SystemClock, SystemRandom};
use futures::future::try_join_all;

/// Clients of one server, each with its own connection.
pub(super) struct Fleet {
    clients: Vec<Client>,
}

impl Fleet {
    /// Connects `count` clients, at least one, with one key.
    pub(super) async fn connect(server: &Server, count: usize) -> anyhow::Result<Self> {
        let key = server.create_key("benchmark").await?;
        Self::with_key(
            &server.grpc_address().to_string(),
            Credentials::new(key.id, key.secret.expose())?,
            count,
        )
        .await
    }

    /// Connects as many clients as there are here, with a new key of another user.
    pub(super) async fn as_user(&self, address: &str, user: &str) -> anyhow::Result<Self> {
        let new = self.first().create_access_key(user).await?;
        Self::with_key(address, Credentials::new(new.key.id, new.secret.expose())?, self.clients.len()).await
    }

    pub(super) async fn with_key(address: &str, key: Credentials, count: usize) -> anyhow::Result<Self> {
        let config =
            ClientConfig { credentials: Some(key), ..ClientConfig::new(format!("http://{address}")) };
        let connect = || Client::connect(&config, Arc::new(SystemRandom), Arc::new(SystemClock));
        let clients = (0..count).map(|_| connect()).collect::<Result<Vec<_>, _>>()?;
        try_join_all(clients.iter().map(Client::who_am_i)).await?;
        Ok(Self { clients })
    }

    /// Returns the first `count` clients.
    pub(super) fn some(&self, count: usize) -> Self {
        Self { clients: self.clients[..count].to_vec() }
    }

    /// Returns the same clients, each with `calls` calls in flight.
    pub(super) fn deep(&self, calls: usize) -> Self {
        Self { clients: std::iter::repeat_n(&self.clients, calls).flatten().cloned().collect() }
    }

    /// Returns the first client.
    pub(super) fn first(&self) -> &Client {
        &self.clients[0]
    }

    /// Makes every call once using all clients, as [`spread`] does.
    pub(super) async fn each<Call, Answer>(
        &self,
        calls: Vec<Call>,
        call: impl Fn(Client, Call) -> Answer + Clone + Send + 'static,
    ) -> anyhow::Result<Duration>
    where
        Call: Send + 'static,
        Answer: Future<Output = anyhow::Result<()>> + Send + 'static,
    {
        spread(&self.clients, calls, call).await
    }
}

/// Makes every call once. Each caller has one call in flight and then takes the next unclaimed one. Returns
/// the time until the last response.
pub(super) async fn spread<Caller, Call, Answer>(
    callers: &[Caller],
    calls: Vec<Call>,
    call: impl Fn(Caller, Call) -> Answer + Clone + Send + 'static,
) -> anyhow::Result<Duration>
where
    Caller: Clone + Send + 'static,
    Call: Send + 'static,
    Answer: Future<Output = anyhow::Result<()>> + Send + 'static,
{
    let calls = Arc::new(Mutex::new(calls.into_iter()));
    let started = Instant::now();
    let tasks = callers.iter().map(|caller| {
        let (caller, calls, call) = (caller.clone(), Arc::clone(&calls), call.clone());
        tokio::spawn(async move {
            loop {
                let next = calls.lock().expect("nobody panics with the lock").next();
                let Some(next) = next else { return anyhow::Ok(()) };
                call(caller.clone(), next).await?;
            }
        })
    });
    for ended in try_join_all(tasks.collect::<Vec<_>>()).await? {
        ended?;
    }
    Ok(started.elapsed())
}
