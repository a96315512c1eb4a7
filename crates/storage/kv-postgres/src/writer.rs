//! The task that sends all commits and holds of this process, in batches and on one connection. The database runs them one after
//! the other anyway.

use crate::{
    batch::{self, Request, Verdict},
    connection::{Connection, Values},
    database::Database,
    failure::Failure,
    reads::malformed,
    schema,
    transaction::Commit,
};
use braid_kv::{KvError, Timestamp, backend::Age};
use parking_lot::Mutex;
use std::{
    collections::{HashSet, VecDeque},
    sync::Arc,
    time::Duration,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, timeout_at},
};

/// The interval at which holds are renewed and time advances.
const HEARTBEAT: Duration = Duration::from_secs(1);

/// The interval at which the server's settings are read again.
const SETTINGS_INTERVAL: Duration = Duration::from_secs(30);

/// The time for which writes fail or hang before the store counts as not writable.
const STALL: Duration = Duration::from_secs(3);

/// A verdict, and the newest state after its batch.
pub(crate) type Answer = Result<(Verdict, Timestamp, Age), Failure>;

/// Who waits for a request.
pub(crate) enum Reply {
    Commit(Box<Commit>),
    Hold(oneshot::Sender<Answer>),
}

enum Message {
    Request(Request<Reply>),
    Release(i64),
    /// The sender is dropped once all earlier requests are decided.
    Close(oneshot::Sender<()>),
}

#[derive(Default)]
struct Shared {
    /// The transactions whose holds are renewed.
    alive: Mutex<HashSet<i64>>,
    warnings: Mutex<Vec<String>>,
    /// The start of the first batch since the last one that has succeeded.
    unanswered_since: Mutex<Option<Instant>>,
    /// The last failure since then.
    failure: Mutex<Option<KvError>>,
}

/// The handle of the task, which ends with the last clone.
#[derive(Clone)]
pub(crate) struct Writer {
    messages: mpsc::UnboundedSender<Message>,
    shared: Arc<Shared>,
}

impl Writer {
    /// Starts the task after a first heartbeat: a transaction that reads a timestamp from long ago could not commit.
    pub(crate) async fn start(database: Arc<Database>, connection: Connection, idle_time: Duration) -> Self {
        // The limit of open transactions bounds the queue.
        let (messages, received) = mpsc::unbounded_channel();
        let (shared, now) = (Arc::<Shared>::default(), Instant::now());
        let mut task = Task {
            database,
            shared: Arc::clone(&shared),
            connection: Some(connection),
            is_connection_new: true,
            queue: VecDeque::new(),
            released: Vec::new(),
            next_heartbeat: now,
            next_settings: now,
            idle_time,
        };
        task.send_next().await;
        tokio::spawn(task.run(received));
        Self { messages, shared }
    }

    /// Queues a request. After the store was closed, its reply is dropped.
    pub(crate) fn submit(&self, request: Request<Reply>) {
        let _ = self.messages.send(Message::Request(request));
    }

    /// Returns a state whose timestamp is the present. While writes fail or hang, it returns `None` without a wait, so that reads go on.
    pub(crate) async fn advance_time(&self) -> Option<(Timestamp, Age)> {
        let since = self.shared.unanswered_since.lock().unwrap_or_else(Instant::now);
        if since.elapsed() >= HEARTBEAT {
            return None;
        }
        timeout_at(since + HEARTBEAT, self.confirm_turn()).await.ok()?.ok()
    }

    /// Takes a turn, waits until it is durable, and returns its state.
    pub(crate) async fn confirm_turn(&self) -> Result<(Timestamp, Age), KvError> {
        let (answer, answered) = oneshot::channel();
        self.submit(Request {
            owner: 0,
            began: Timestamp::default(),
            has_held: false,
            steps: Vec::new(),
            reply: Reply::Hold(answer),
        });
        let (_, newest, age) =
            answered.await.map_err(|_| KvError::Closed)?.map_err(|failure| failure.error)?;
        Ok((newest, age))
    }

    /// Fails while no turn succeeds. The heartbeat tries one every second.
    pub(crate) fn writable(&self) -> Result<(), KvError> {
        let waited = self.shared.unanswered_since.lock().map_or(Duration::ZERO, |since| since.elapsed());
        if waited < STALL {
            return Ok(());
        }
        Err(self.shared.failure.lock().clone().unwrap_or_else(|| KvError::Unavailable {
            cause: "PostgreSQL does not answer a write, which may be waiting for a synchronous standby"
                .to_owned(),
        }))
    }

    /// Renews the holds of a transaction from now on.
    pub(crate) fn keep_alive(&self, owner: i64) {
        self.shared.alive.lock().insert(owner);
    }

    /// Stops renewing the holds of a transaction, and ends them unless its commit has done that.
    pub(crate) fn release(&self, owner: i64, is_released: bool) {
        if self.shared.alive.lock().remove(&owner) && !is_released {
            let _ = self.messages.send(Message::Release(owner));
        }
    }

    pub(crate) fn warnings(&self) -> Vec<String> {
        self.shared.warnings.lock().clone()
    }

    /// Waits for the queued requests, and ends the task.
    pub(crate) async fn close(&self) {
        let (done, closed) = oneshot::channel();
        let _ = self.messages.send(Message::Close(done));
        let _ = closed.await;
    }
}

struct Task {
    database: Arc<Database>,
    shared: Arc<Shared>,
    connection: Option<Connection>,
    is_connection_new: bool,
    queue: VecDeque<Request<Reply>>,
    released: Vec<i64>,
    next_heartbeat: Instant,
    next_settings: Instant,
    /// The time after which the pool's connections are closed.
    idle_time: Duration,
}

impl Task {
    async fn run(mut self, mut messages: mpsc::UnboundedReceiver<Message>) {
        let mut closers = Vec::new();
        loop {
            let mut next = messages.try_recv().ok();
            if next.is_none() && self.is_idle() {
                match timeout_at(self.next_heartbeat, messages.recv()).await {
                    Ok(None) => return,
                    Ok(message) => next = message,
                    Err(_) => {}
                }
            }
            while let Some(message) = next {
                match message {
                    Message::Request(request) => self.queue.push_back(request),
                    Message::Release(owner) => self.released.push(owner),
                    Message::Close(done) => {
                        messages.close();
                        closers.push(done);
                    }
                }
                next = messages.try_recv().ok();
            }
            if closers.is_empty() || !self.is_idle() {
                self.send_next().await;
            }
        }
    }

    fn is_idle(&self) -> bool {
        self.queue.is_empty() && self.released.is_empty()
    }

    /// Holds whose release is lost end by themselves.
    async fn send_next(&mut self) {
        self.shared.unanswered_since.lock().get_or_insert_with(Instant::now);
        let released = std::mem::take(&mut self.released);
        let connection = match self.connected().await {
            Ok(connection) => connection,
            Err(error) => {
                self.next_heartbeat = Instant::now() + HEARTBEAT;
                let waiting = std::mem::take(&mut self.queue);
                return self.fail(waiting.into(), &Failure::refused(error));
            }
        };
        // The release of a hold that was given up may come in the same batch, and would be done before it.
        self.queue.retain(|request| !matches!(&request.reply, Reply::Hold(answer) if answer.is_closed()));
        let (batch, alive) = (batch::take(&mut self.queue), self.heartbeat());
        let (history, age) = (self.database.known().history.began, self.database.ages.young());
        let statement = batch::statement(&self.database.schema, history, &batch, &released, alive.as_deref());
        let written = self.take_turn(&connection, history, &statement, &batch).await.and_then(
            |(values, is_durable)| {
                let verdicts = batch::verdicts(history, &batch, &values, is_durable)
                    .ok_or_else(|| Failure { error: malformed(), is_rolled_back: false })?;
                self.database.ages.note_time(verdicts.clock);
                self.database.note(verdicts.turn, age).map(|()| verdicts)
            },
        );
        match written {
            Ok(verdicts) => {
                self.connection = Some(connection);
                *self.shared.failure.lock() = None;
                *self.shared.unanswered_since.lock() = None;
                for (request, verdict) in batch.into_iter().zip(verdicts.of_members) {
                    answer(request, Ok((verdict, verdicts.turn.newest, age)));
                }
            }
            // Another process may have replaced the functions of version 1, which the next connection finds out.
            Err(Failure { error: KvError::Cluster { cause }, is_rolled_back: true }) if history == 0 => {
                self.fail(batch, &Failure::refused(KvError::Unavailable { cause }));
            }
            Err(failure) => {
                if !failure.is_rolled_back {
                    self.database.drop_connections();
                }
                self.fail(batch, &failure);
            }
        }
    }

    /// Returns the row of a batch, and whether this process has a proof that it is durable.
    async fn take_turn(
        &self,
        connection: &Connection,
        history: u64,
        statement: &str,
        batch: &[Request<Reply>],
    ) -> Result<(Values, bool), Failure> {
        // In version 1 of the schema, the turn itself waits for the disk.
        if history == 0 {
            return Ok((connection.write("write", statement).await?, false));
        }
        let confirmation = batch::confirmation(&self.database.schema, batch);
        let (values, confirmed) = connection.take_turn(statement, &confirmation).await?;
        Ok((values, confirmed.text(0) == Some("t")))
    }

    /// Takes the connection, or opens another. A server may have changed its settings, or be another one.
    async fn connected(&mut self) -> Result<Connection, KvError> {
        let (connection, is_new) = match self.connection.take().filter(|connection| !connection.is_closed()) {
            Some(connection) => (connection, std::mem::take(&mut self.is_connection_new)),
            None => (self.database.connect().await?, true),
        };
        self.database.open_history(&connection).await?;
        if is_new && !self.database.is_outdated() {
            let statement = format!("select {}.wait_for_confirmations()", self.database.schema);
            connection.write("upkeep", &statement).await.map_err(|failure| failure.error)?;
        }
        if is_new || self.next_settings <= Instant::now() {
            let found = schema::warnings(&connection).await.map_err(|failure| failure.error)?;
            self.next_settings = Instant::now() + SETTINGS_INTERVAL;
            let mut known = self.shared.warnings.lock();
            found
                .iter()
                .filter(|warning| !known.contains(warning))
                .for_each(|warning| tracing::warn!("{warning}"));
            *known = found;
        }
        Ok(connection)
    }

    /// Returns the living holders if a heartbeat is due.
    fn heartbeat(&mut self) -> Option<Vec<i64>> {
        let now = Instant::now();
        (self.next_heartbeat <= now).then(|| {
            self.next_heartbeat = now + HEARTBEAT;
            self.database.close_unused(self.idle_time);
            self.shared.alive.lock().iter().copied().collect()
        })
    }

    fn fail(&self, requests: Vec<Request<Reply>>, failure: &Failure) {
        if self.shared.failure.lock().replace(failure.error.clone()).as_ref() != Some(&failure.error) {
            tracing::warn!(error = %failure.error, "cannot write to PostgreSQL");
        }
        requests.into_iter().for_each(|request| answer(request, Err(failure.clone())));
    }
}

fn answer(request: Request<Reply>, answer: Answer) {
    match request.reply {
        Reply::Commit(commit) => commit.decide(answer.map(|(verdict, ..)| verdict)),
        // The caller may have given up.
        Reply::Hold(sender) => _ = sender.send(answer),
    }
}
