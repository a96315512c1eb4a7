//! The database as this process knows it: which server is the primary, a pool of connections to it, and its time.

use crate::{
    connection::{Connection, Parameters, Values},
    failure::Failure,
    uri::{PostgresUri, Server},
};
use braid_kv::{
    KvError, Timestamp,
    backend::{Age, Ages, LOGICAL_BITS},
};
use parking_lot::Mutex;
use std::{
    sync::atomic::{AtomicBool, AtomicUsize, Ordering},
    time::Duration,
};
use tokio::{
    sync::Semaphore,
    time::{Instant, sleep},
};
use tokio_postgres::Row;

/// The time for which a read is repeated, so that callers do not notice a restart or a quick fail-over.
const PATIENCE: Duration = Duration::from_secs(5);
const PAUSE: Duration = Duration::from_millis(100);

/// The states that could be read when a statement ran.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Head {
    pub(crate) newest: Timestamp,
    pub(crate) floor: Timestamp,
    /// By how much the newest timestamp was behind the database's clock.
    pub(crate) lag: Duration,
    /// The age of the newest state.
    pub(crate) age: Age,
}

impl Head {
    /// Fails unless the state at `timestamp` was whole.
    pub(crate) fn check(&self, timestamp: Timestamp) -> Result<(), KvError> {
        if (self.floor..=self.newest).contains(&timestamp) {
            Ok(())
        } else {
            Err(KvError::SnapshotExpired { timestamp })
        }
    }
}

pub(crate) struct Database {
    pub(crate) uri: PostgresUri,
    /// The quoted name of the schema.
    pub(crate) schema: String,
    pub(crate) ages: Ages,
    /// The index of the server that was last found to be the primary.
    primary: AtomicUsize,
    idle: Mutex<Vec<Connection>>,
    connections: Semaphore,
    is_closed: AtomicBool,
}

impl Database {
    pub(crate) fn new(uri: &PostgresUri, ages: Ages) -> Self {
        Self {
            uri: uri.clone(),
            schema: format!("\"{}\"", uri.schema),
            ages,
            primary: AtomicUsize::new(0),
            idle: Mutex::default(),
            connections: Semaphore::new(uri.connections),
            is_closed: AtomicBool::new(false),
        }
    }

    pub(crate) fn not_closed(&self) -> Result<(), KvError> {
        if self.is_closed.load(Ordering::Acquire) { Err(KvError::Closed) } else { Ok(()) }
    }

    pub(crate) fn close(&self) {
        self.is_closed.store(true, Ordering::Release);
        self.drop_connections();
    }

    /// Closes the idle connections. After one has failed, the others most likely lead to the same lost server.
    pub(crate) fn drop_connections(&self) {
        self.idle.lock().clear();
    }

    /// Connects to the first server that is neither a standby nor behind, beginning with the last primary.
    pub(crate) async fn connect(&self) -> Result<Connection, KvError> {
        let (servers, first) = (&self.uri.servers, self.primary.load(Ordering::Relaxed));
        let (mut causes, mut may_pass) = (Vec::new(), false);
        for index in (first..servers.len()).chain(0..first) {
            match self.open_current(&servers[index]).await {
                Ok(connection) => {
                    if self.primary.swap(index, Ordering::Relaxed) != index {
                        self.drop_connections();
                    }
                    return Ok(connection);
                }
                Err(KvError::Cluster { cause }) => causes.push(cause),
                Err(KvError::Unavailable { cause } | KvError::DiskFull { cause }) => {
                    may_pass = true;
                    causes.push(cause);
                }
                Err(other) => return Err(other),
            }
        }
        let cause = causes.join("; ");
        Err(if may_pass { KvError::Unavailable { cause } } else { KvError::Cluster { cause } })
    }

    /// A heartbeat would give a former primary a new timestamp, and so hide that it is behind.
    async fn open_current(&self, server: &Server) -> Result<Connection, KvError> {
        let known = self.ages.newest();
        let connection = Connection::open(&self.uri, server).await?;
        // Before anything is known, the schema may not exist.
        if known > Timestamp::default() {
            let rows = connection.read("upkeep", &format!("select * from {}.answer", self.schema), &[]).await;
            rows.and_then(|rows| head_of(&connection, rows.first(), known, self.ages.young()))
                .map_err(|failure| failure.error)?;
        }
        Ok(connection)
    }

    /// Records a state that the database has reported after `age` began, with its time in milliseconds.
    pub(crate) fn note(&self, newest: Timestamp, clock: u64, age: Age) {
        self.ages.note_time(clock);
        self.ages.note(newest, age);
    }

    /// Calls a function that returns an `answer`, and returns the head and the other rows.
    pub(crate) async fn read(
        &self,
        kind: &'static str,
        statement: &str,
        parameters: &Parameters<'_>,
    ) -> Result<(Head, Vec<Row>), KvError> {
        let begun = Instant::now();
        loop {
            let read = self.with_connection(async |connection| {
                let (known, age) = (self.ages.newest(), self.ages.young());
                let mut rows = connection.read(kind, statement, parameters).await?;
                let (head, clock) = head_of(connection, rows.first(), known, age)?;
                self.note(head.newest, clock, age);
                rows.remove(0);
                Ok((head, rows))
            });
            match read.await {
                Err(error) if error.is_retryable() && begun.elapsed() < PATIENCE => sleep(PAUSE).await,
                read => return read,
            }
        }
    }

    /// Runs a write that may be repeated, whatever became of it.
    pub(crate) async fn upkeep(&self, statements: &str) -> Result<Values, KvError> {
        self.with_connection(async |connection| connection.write("upkeep", statements).await).await
    }

    /// Lends a connection of the pool. It goes back only after a success.
    async fn with_connection<T>(
        &self,
        work: impl AsyncFnOnce(&Connection) -> Result<T, Failure>,
    ) -> Result<T, KvError> {
        let _permit = self.connections.acquire().await.map_err(|_| KvError::Closed)?;
        self.not_closed()?;
        let idle = std::iter::from_fn(|| self.idle.lock().pop()).find(|connection| !connection.is_closed());
        let connection = match idle {
            Some(connection) => connection,
            None => self.connect().await?,
        };
        let done = work(&connection).await;
        match &done {
            Ok(_) => self.idle.lock().push(connection),
            Err(failure) if failure.is_rolled_back => {}
            Err(_) => self.drop_connections(),
        }
        done.map_err(|failure| failure.error)
    }
}

/// Returns the head and the time in the first row of an answer. The state at `known` was seen before the statement was sent.
fn head_of(
    connection: &Connection,
    row: Option<&Row>,
    known: Timestamp,
    age: Age,
) -> Result<(Head, u64), Failure> {
    let number = |column| row?.try_get::<_, i64>(column).ok().map(i64::cast_unsigned);
    let (Some(newest), Some(floor), Some(clock)) = (number("ts"), number("floor"), number("clock")) else {
        let what = "the table 'head' has lost its row".to_owned();
        return Err(Failure::refused(KvError::Corrupted { what }));
    };
    // A proxy may have passed the connection on to another server.
    if row.is_some_and(|row| row.try_get("is_standby").unwrap_or(true)) {
        return Err(connection.standby());
    }
    if Timestamp::from(newest) < known {
        return Err(Failure::lost(format!(
            "PostgreSQL at {} lacks commits that Braid has seen: if it is a former primary, stop it; if it has taken over without \
             them, restart Braid's servers to accept the loss",
            connection.server()
        )));
    }
    let lag = Duration::from_millis(clock.saturating_sub(newest >> LOGICAL_BITS));
    Ok((Head { newest: newest.into(), floor: floor.into(), lag, age }, clock))
}
