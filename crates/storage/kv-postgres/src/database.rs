//! The database as this process knows it: which server is the primary, its history, a pool of connections to it, and its time.

use crate::{
    connection::{Connection, Parameters, Values},
    failure::Failure,
    history::{self, History, Known},
    schema,
    uri::{PostgresUri, Server},
};
use braid_kv::{
    KvError, Timestamp,
    backend::{Age, Ages, LOGICAL_BITS},
};
use parking_lot::Mutex;
use std::{
    sync::{
        OnceLock,
        atomic::{AtomicBool, AtomicUsize, Ordering},
    },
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
    history: History,
    /// By how much the newest timestamp was behind the database's clock.
    pub(crate) lag: Duration,
    /// The age of the newest state.
    pub(crate) age: Age,
}

impl Head {
    /// Fails unless the state at `timestamp` was whole.
    pub(crate) fn check(&self, timestamp: Timestamp) -> Result<(), KvError> {
        if (self.floor..=self.newest).contains(&timestamp) && !self.history.has_skipped(timestamp) {
            Ok(())
        } else {
            Err(KvError::SnapshotExpired { timestamp })
        }
    }
}

/// What a statement has said of the newest turn.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Turn {
    pub(crate) history: u64,
    pub(crate) newest: Timestamp,
    /// The last commit.
    pub(crate) written: u64,
    /// Whether that is known to survive a fail-over, as far as the database's settings allow.
    pub(crate) is_durable: bool,
}

pub(crate) struct Database {
    pub(crate) uri: PostgresUri,
    /// The quoted name of the schema.
    pub(crate) schema: String,
    pub(crate) ages: Ages,
    /// The store's random id. Until it is known, the schema may not exist.
    id: OnceLock<String>,
    known: Mutex<Known>,
    /// The index of the server that was last found to be the primary.
    primary: AtomicUsize,
    /// With the time of their last use, the most recent last.
    idle: Mutex<Vec<(Connection, Instant)>>,
    connections: Semaphore,
    is_closed: AtomicBool,
}

impl Database {
    pub(crate) fn new(uri: &PostgresUri, ages: Ages) -> Self {
        Self {
            uri: uri.clone(),
            schema: format!("\"{}\"", uri.schema),
            ages,
            id: OnceLock::new(),
            known: Mutex::default(),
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

    /// Closes the connections that have been idle for this long.
    pub(crate) fn close_unused(&self, time: Duration) {
        self.idle.lock().retain(|(_, used)| used.elapsed() < time);
    }

    /// Connects to the first server that is neither a standby nor a former primary, beginning with the last primary.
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

    async fn open_current(&self, server: &Server) -> Result<Connection, KvError> {
        let connection = Connection::open(&self.uri, server).await?;
        if self.id.get().is_some() {
            self.follow(&connection).await?;
        }
        Ok(connection)
    }

    /// Begins to follow the store that a server has, and returns its id.
    pub(crate) async fn attach(&self, connection: &Connection) -> Result<&str, KvError> {
        let (version, id) = schema::read_head(self, connection).await?;
        let found = history::find(connection, &self.schema, version, 0).await?;
        *self.known.lock() = Known::begin_with(&found);
        Ok(self.id.get_or_init(|| id))
    }

    /// Compares a server's history with what this process has seen. Fails if the server must not be used.
    pub(crate) async fn follow(&self, connection: &Connection) -> Result<(), KvError> {
        let (before, server) = (self.known(), connection.server());
        // The schema was in order before, so a dump may be replacing it.
        let (version, id) = schema::read_head(self, connection).await.map_err(|error| match error {
            KvError::Cluster { cause } => KvError::Unavailable { cause },
            other => other,
        })?;
        if self.id.get() != Some(&id) {
            let cause = format!(
                "PostgreSQL at {server} has another store in the schema '{}' than when this server started",
                self.uri.schema
            );
            return Err(KvError::Cluster { cause });
        }
        let found = history::find(connection, &self.schema, version, before.history.began).await?;
        let mut known = self.known.lock();
        if known.follow(&before, &found, self.ages.newest()) {
            return Ok(());
        }
        Err(KvError::Unavailable {
            cause: format!(
                "PostgreSQL at {server} is a former primary, whose standby was promoted: stop it. \
                 If the new primary is gone for good, restart Braid's servers to go back to this one, which loses all later changes"
            ),
        })
    }

    /// Opens a history if the server has none, or records that it has lost commits.
    pub(crate) async fn open_history(&self, connection: &Connection) -> Result<(), KvError> {
        let before = self.known();
        if let Some(statement) = before.opening(&self.schema, self.ages.newest()) {
            let write = async |statement| {
                connection.write("upkeep", statement).await.map_err(|failure| failure.error)
            };
            let history = write(&statement).await?.number(0).ok_or_else(crate::reads::malformed)?;
            self.known.lock().note_opened(&before);
            write(&format!(
                "update {}.run set is_confirmed = true where history = {history} and not is_confirmed",
                self.schema
            ))
            .await?;
            self.follow(connection).await?;
        }
        self.known().check()
    }

    pub(crate) fn known(&self) -> Known {
        *self.known.lock()
    }

    /// Returns whether the schema is still version 1, which has no histories.
    pub(crate) fn is_outdated(&self) -> bool {
        self.known().history.began == 0
    }

    /// Records a turn that the database has reported after `age` began. A late answer from an earlier history counts for nothing.
    pub(crate) fn note(&self, turn: Turn, age: Age) -> Result<(), Failure> {
        let mut known = self.known.lock();
        known.check().map_err(|error| Failure { error, is_rolled_back: false })?;
        if turn.history != known.history.began {
            return Err(Failure::lost(
                "PostgreSQL has restarted or failed over during a statement".to_owned(),
            ));
        }
        known.note(turn.written, turn.is_durable);
        self.ages.note(turn.newest, age);
        Ok(())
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
            // Another process may replace the functions of version 1 during the statement.
            let is_outdated = self.is_outdated();
            let read = self.with_connection(async |connection| {
                let (before, age) = (self.known(), self.ages.young());
                let mut rows = connection.read(kind, statement, parameters).await?;
                let answer = Answer::parse(connection, rows.first())?;
                rows.remove(0);
                Ok(self.accept(connection, &answer, &before, age).await?.map(|head| (head, rows)))
            });
            match read.await.flatten() {
                Err(error) if (error.is_retryable() || is_outdated) && begun.elapsed() < PATIENCE => {
                    sleep(PAUSE).await;
                }
                read => return read,
            }
        }
    }

    /// Returns the head of an answer to a statement that was sent when `before` was known. The inner error leaves the connection usable.
    async fn accept(
        &self,
        connection: &Connection,
        Answer { turn, floor, clock, is_in_doubt }: &Answer,
        before: &Known,
        age: Age,
    ) -> Result<Result<Head, KvError>, Failure> {
        if turn.history != before.history.began || turn.written < before.written {
            Box::pin(self.follow(connection))
                .await
                .map_err(|error| Failure { error, is_rolled_back: false })?;
        }
        if turn.written < before.written {
            self.known().check().map_err(Failure::refused)?;
            return Err(Failure::lost(format!(
                "PostgreSQL at {} has answered from an old state",
                connection.server()
            )));
        }
        if *is_in_doubt {
            return Ok(Err(KvError::Unavailable {
                cause: format!(
                    "PostgreSQL at {} has restarted, and its synchronous standby has not yet confirmed its last commits: start the \
                     standby, or empty synchronous_standby_names",
                    connection.server()
                ),
            }));
        }
        self.ages.note_time(*clock);
        self.note(*turn, age)?;
        let lag = Duration::from_millis(clock.saturating_sub(u64::from(turn.newest) >> LOGICAL_BITS));
        Ok(Ok(Head { newest: turn.newest, floor: *floor, history: self.known().history, lag, age }))
    }

    /// Runs a write that may be repeated, whatever became of it. `statements` gets the history, which it must check.
    pub(crate) async fn upkeep(&self, statements: impl FnOnce(u64) -> String) -> Result<Values, KvError> {
        self.with_connection(async |connection| {
            connection.write("upkeep", &statements(self.known().history.began)).await
        })
        .await
    }

    /// Lends a connection of the pool. It goes back only after a success.
    async fn with_connection<T>(
        &self,
        work: impl AsyncFnOnce(&Connection) -> Result<T, Failure>,
    ) -> Result<T, KvError> {
        let _permit = self.connections.acquire().await.map_err(|_| KvError::Closed)?;
        self.not_closed()?;
        self.known().check()?;
        let idle =
            std::iter::from_fn(|| self.idle.lock().pop()).find(|(connection, _)| !connection.is_closed());
        let connection = match idle {
            Some((connection, _)) => connection,
            None => self.connect().await?,
        };
        self.known().check()?;
        let done = work(&connection).await;
        match &done {
            Ok(_) => self.idle.lock().push((connection, Instant::now())),
            // The others may lead to the same lost server, or to tables that are being replaced. A new one checks both.
            Err(_) => self.drop_connections(),
        }
        done.map_err(|failure| failure.error)
    }
}

/// The first row of what a read returns.
struct Answer {
    turn: Turn,
    floor: Timestamp,
    /// The database's time in milliseconds.
    clock: u64,
    is_in_doubt: bool,
}

impl Answer {
    fn parse(connection: &Connection, row: Option<&Row>) -> Result<Self, Failure> {
        let number = |column| row?.try_get::<_, i64>(column).ok().map(i64::cast_unsigned);
        let flag = |column| row?.try_get::<_, bool>(column).ok();
        let (Some(newest), Some(floor), Some(clock)) = (number("ts"), number("floor"), number("clock"))
        else {
            let what = "the table 'turn' has no rows: wait until its dump is loaded".to_owned();
            return Err(Failure::lost(what));
        };
        // A proxy may have passed the connection on to another server.
        if flag("is_standby") != Some(false) {
            return Err(connection.standby());
        }
        // It is null without a synchronous standby. All that can be read is then on the only disk that commits wait for.
        let is_in_doubt = flag("is_in_doubt");
        let turn = Turn {
            // Version 1 of the schema lacks these.
            history: number("history").unwrap_or(0),
            written: number("written").unwrap_or(0),
            newest: newest.into(),
            is_durable: is_in_doubt.is_none(),
        };
        Ok(Self { turn, floor: floor.into(), clock, is_in_doubt: is_in_doubt == Some(true) })
    }
}
