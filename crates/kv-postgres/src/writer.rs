//! The task that sends all commits and holds of this process, in batches and on one connection. The database runs them one after
//! the other anyway.

use crate::{
    batch::{self, Request, Verdict},
    connection::Connection,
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
}

/// The handle of the task, which ends with the last clone.
#[derive(Clone)]
pub(crate) struct Writer {
    messages: mpsc::UnboundedSender<Message>,
    shared: Arc<Shared>,
}

impl Writer {
    /// Starts the task after a first heartbeat: a transaction that reads a timestamp from long ago could not commit.
    pub(crate) async fn start(database: Arc<Database>, connection: Connection) -> Self {
        // The limit of open transactions bounds the queue.
        let (messages, received) = mpsc::unbounded_channel();
        let (shared, now) = (Arc::<Shared>::default(), Instant::now());
        let mut task = Task {
            database,
            shared: Arc::clone(&shared),
            connection: Some(connection),
            queue: VecDeque::new(),
            released: Vec::new(),
            next_heartbeat: now,
            next_settings: now,
            is_failing: false,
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
        let (answer, answered) = oneshot::channel();
        (since.elapsed() < HEARTBEAT).then(|| {
            self.submit(Request {
                owner: 0,
                began: Timestamp::default(),
                has_held: false,
                steps: Vec::new(),
                reply: Reply::Hold(answer),
            });
        })?;
        let (_, newest, age) = timeout_at(since + HEARTBEAT, answered).await.ok()?.ok()?.ok()?;
        Some((newest, age))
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
    queue: VecDeque<Request<Reply>>,
    released: Vec<i64>,
    next_heartbeat: Instant,
    next_settings: Instant,
    is_failing: bool,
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
        let (statement, age) = (
            batch::statement(&self.database.schema, &batch, &released, alive.as_deref()),
            self.database.ages.young(),
        );
        let written = connection.write("write", &statement).await.and_then(|values| {
            batch::verdicts(&batch, &values)
                .ok_or_else(|| Failure { error: malformed(), is_rolled_back: false })
        });
        match written {
            Ok(verdicts) => {
                self.connection = Some(connection);
                self.is_failing = false;
                *self.shared.unanswered_since.lock() = None;
                self.database.note(verdicts.newest, verdicts.clock, age);
                for (request, verdict) in batch.into_iter().zip(verdicts.of_members) {
                    answer(request, Ok((verdict, verdicts.newest, age)));
                }
            }
            Err(failure) => {
                if !failure.is_rolled_back {
                    self.database.drop_connections();
                }
                self.fail(batch, &failure);
            }
        }
    }

    /// Takes the connection, or opens another. A server may have changed its settings, or be another one.
    async fn connected(&mut self) -> Result<Connection, KvError> {
        let (connection, is_new) = match self.connection.take().filter(|connection| !connection.is_closed()) {
            Some(connection) => (connection, false),
            None => (self.database.connect().await?, true),
        };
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
            self.shared.alive.lock().iter().copied().collect()
        })
    }

    fn fail(&mut self, requests: Vec<Request<Reply>>, failure: &Failure) {
        if !std::mem::replace(&mut self.is_failing, true) {
            tracing::warn!(error = %failure.error, "cannot write to PostgreSQL");
        }
        requests.into_iter().for_each(|request| answer(request, Err(failure.clone())));
    }
}

fn answer(request: Request<Reply>, answer: Answer) {
    match request.reply {
        Reply::Commit(commit) => commit.decide(request.steps, answer.map(|(verdict, ..)| verdict)),
        // The caller may have given up.
        Reply::Hold(sender) => _ = sender.send(answer),
    }
}
