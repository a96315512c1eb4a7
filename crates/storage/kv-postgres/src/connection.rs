//! One connection to one server.

use crate::{
    failure::Failure,
    log_in::log_in,
    uri::{PostgresUri, Server},
};
use braid_kv::KvError;
use futures::TryStreamExt;
use parking_lot::Mutex;
use std::{future::poll_fn, pin::pin, sync::Arc, time::Duration};
use tokio::{task::AbortHandle, time::timeout};
use tokio_postgres::{
    AsyncMessage, Client, Row, SimpleQueryMessage, SimpleQueryRow,
    error::Severity,
    types::{ToSql, Type},
};

/// The longest wait for an answer. A statement is never cancelled: PostgreSQL would then show a commit that no standby has.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(20);

/// What every write begins with, so that the defaults of the database do not matter. A writer must see the commit before its own,
/// and hear of a commit that was not replicated.
const WRITE_SETTINGS: &str = "set transaction isolation level read committed; set local synchronous_commit = on; \
    set local client_min_messages = warning; set local statement_timeout = 0; set local lock_timeout = '5s'; \
    set local array_nulls = on; ";

/// The same settings for a turn, which does not wait for the disk, and for its confirmation. Each has only those that concern it.
const TURN_SETTINGS: &str = "begin isolation level read committed; set local synchronous_commit = off; \
    set local statement_timeout = 0; set local lock_timeout = '5s'; set local array_nulls = on; ";
const CONFIRMATION_SETTINGS: &str = "; commit; set transaction isolation level read committed; set local synchronous_commit = on; \
    set local client_min_messages = warning; set local statement_timeout = 0; set local lock_timeout = 0; ";

/// Counts round trips, by `kind`.
const STATEMENTS: &str = "braid_postgres_statements_total";
/// Counts the statements and connections that failed.
const ERRORS: &str = "braid_postgres_errors_total";

/// The parameters of a read.
pub(crate) type Parameters<'a> = [(&'a (dyn ToSql + Sync), Type)];

/// A connection that runs one statement at a time. Dropping it closes it.
pub(crate) struct Connection {
    client: Client,
    server: String,
    answer_timeout: Duration,
    /// The last warning that the server has sent.
    warning: Arc<Mutex<Option<String>>>,
    task: AbortHandle,
}

impl Connection {
    /// Connects to a server, which must not be a standby.
    pub(crate) async fn open(uri: &PostgresUri, server: &Server) -> Result<Self, KvError> {
        let opening = async {
            let connection = Self::start(uri, server).await?;
            let rows = connection
                .read("upkeep", "select pg_is_in_recovery()", &[])
                .await
                .map_err(|failure| failure.error)?;
            if rows.first().is_none_or(|row| row.try_get(0).unwrap_or(true)) {
                return Err(connection.standby().error);
            }
            Ok(connection)
        };
        let opened = timeout(uri.connect_timeout, opening).await.unwrap_or_else(|_| {
            let cause = format!("PostgreSQL at {server}: no connection within {:?}", uri.connect_timeout);
            Err(KvError::Unavailable { cause })
        });
        opened.inspect_err(|_| metrics::counter!(ERRORS).increment(1))
    }

    async fn start(uri: &PostgresUri, server: &Server) -> Result<Self, KvError> {
        let (client, mut messages) = log_in(uri, server).await?;
        let warning = Arc::<Mutex<Option<String>>>::default();
        let noted = Arc::clone(&warning);
        // A warning is noted here before the client gets the rest of its statement's answer.
        let task = tokio::spawn(async move {
            while let Some(Ok(message)) = poll_fn(|context| messages.poll_message(context)).await {
                if let AsyncMessage::Notice(notice) = message
                    && notice.parsed_severity() == Some(Severity::Warning)
                {
                    *noted.lock() = Some(notice.message().to_owned());
                }
            }
        });
        Ok(Self {
            client,
            server: server.to_string(),
            answer_timeout: ANSWER_TIMEOUT,
            warning,
            task: task.abort_handle(),
        })
    }

    /// Returns the connection for statements that may take this long.
    pub(crate) fn waiting_up_to(mut self, answer_timeout: Duration) -> Self {
        self.answer_timeout = answer_timeout;
        self
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.client.is_closed()
    }

    pub(crate) fn server(&self) -> &str {
        &self.server
    }

    /// Returns the failure for a server that has turned out to be a standby, whose state may be old.
    pub(crate) fn standby(&self) -> Failure {
        Failure::lost(format!(
            "PostgreSQL at {} is a read-only standby: give the address of the primary too",
            self.server
        ))
    }

    /// Runs a statement that changes nothing. It is not prepared, because a pooler may pass the next one to another session.
    pub(crate) async fn read(
        &self,
        kind: &'static str,
        statement: &str,
        parameters: &Parameters<'_>,
    ) -> Result<Vec<Row>, Failure> {
        self.answer(kind, self.client.query_typed(statement, parameters)).await
    }

    /// Runs statements as one transaction, and returns the last row of their results.
    ///
    /// They go as text in a single message, which the server commits without waiting for another. With parameters, it would keep its
    /// locks until a further message arrives, and a link that is cut at that moment would stop all writers.
    pub(crate) async fn write(&self, kind: &'static str, statements: &str) -> Result<Values, Failure> {
        self.run(kind, &[WRITE_SETTINGS, statements].concat()).await
    }

    /// Commits a turn and then its confirmation, in one message. Returns the row of each.
    pub(crate) async fn take_turn(
        &self,
        turn: &str,
        confirmation: &str,
    ) -> Result<(Values, Values), Failure> {
        let (statements, mut rows) =
            ([TURN_SETTINGS, turn, CONFIRMATION_SETTINGS, confirmation].concat(), Vec::new());
        match self.collect_rows("write", &statements, &mut rows).await {
            // After the turn's row, a later confirmation may still show what it has written.
            Err(failure) => {
                Err(Failure { is_rolled_back: failure.is_rolled_back && rows.is_empty(), ..failure })
            }
            Ok(()) => {
                let mut rows = rows.into_iter();
                Ok((Values(rows.next()), Values(rows.next())))
            }
        }
    }

    /// Begins a transaction of several messages. If this process is lost, the server ends it before the process's holds.
    pub(crate) async fn begin(&self) -> Result<(), Failure> {
        self.run(
            "write",
            &format!("begin; {WRITE_SETTINGS} set local idle_in_transaction_session_timeout = '3s'"),
        )
        .await
        .map(drop)
    }

    /// Sends statements in one message, and returns the last row of their results.
    pub(crate) async fn run(&self, kind: &'static str, statements: &str) -> Result<Values, Failure> {
        let mut rows = Vec::new();
        self.collect_rows(kind, statements, &mut rows).await.map(|()| Values(rows.pop()))
    }

    /// Sends statements in one message. After a failure, `rows` has those that came before it.
    async fn collect_rows(
        &self,
        kind: &'static str,
        statements: &str,
        rows: &mut Vec<SimpleQueryRow>,
    ) -> Result<(), Failure> {
        self.warning.lock().take();
        let collect = async {
            let mut messages = pin!(self.client.simple_query_raw(statements).await?);
            while let Some(message) = messages.try_next().await? {
                if let SimpleQueryMessage::Row(row) = message {
                    rows.push(row);
                }
            }
            Ok(())
        };
        self.answer(kind, collect).await?;
        // If someone cancels the wait for a synchronous standby, the server reports success, with only a warning.
        match self.warning.lock().take() {
            Some(warning) => Err(Failure::lost(format!("PostgreSQL at {} warned: {warning}", self.server))),
            None => Ok(()),
        }
    }

    async fn answer<T>(
        &self,
        kind: &'static str,
        answer: impl Future<Output = Result<T, tokio_postgres::Error>>,
    ) -> Result<T, Failure> {
        metrics::counter!(STATEMENTS, "kind" => kind).increment(1);
        let answered = match timeout(self.answer_timeout, answer).await {
            Ok(answered) => answered.map_err(|error| Failure::of(&self.server, &error)),
            Err(_) => Err(Failure::lost(format!(
                "PostgreSQL at {} did not answer within {:?}",
                self.server, self.answer_timeout
            ))),
        };
        answered.inspect_err(|_| metrics::counter!(ERRORS).increment(1))
    }
}

impl Drop for Connection {
    fn drop(&mut self) {
        // The task says goodbye to the server once the client is gone, but would wait for ever for an answer that is outstanding.
        let task = self.task.clone();
        if let Ok(runtime) = tokio::runtime::Handle::try_current() {
            runtime.spawn(async move {
                tokio::time::sleep(Duration::from_secs(1)).await;
                task.abort();
            });
        }
    }
}

/// The row that a write has returned, as text.
pub(crate) struct Values(Option<SimpleQueryRow>);

impl Values {
    pub(crate) fn text(&self, column: usize) -> Option<&str> {
        self.0.as_ref()?.try_get(column).ok().flatten()
    }

    pub(crate) fn number(&self, column: usize) -> Option<u64> {
        self.text(column)?.parse().ok()
    }
}
