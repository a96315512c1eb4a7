//! Following the store through restarts and fail-overs, and noticing when it has gone back.
//!
//! Each start of a server begins a *history*, whose row says which state it follows. A process remembers its history and the last
//! commit that it has seen, and every statement checks both. When it finds another history, the rows tell whether that commit is
//! still there, however many processes have written since. If it is not, the process records the loss for all others, and uses the
//! store no more: its caches may have anything from the lost commits.

#[cfg(test)]
mod tests;

use crate::{connection::Connection, reads::malformed, schema};
use braid_kv::{KvError, Timestamp};
use tokio_postgres::types::Type;

/// A row of the table `history`. Version 1 of the schema has none, and its history is all zeros.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct History {
    /// Its first timestamp, which names it.
    pub(crate) began: u64,
    /// The last timestamp of the history before it.
    after: u64,
    pub(crate) lineage: u32,
    /// The last history that began with a recorded loss, or 0.
    pub(crate) lost: u64,
}

/// Each promotion and each recovery gives a system a greater timeline.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Timeline {
    system: i64,
    number: i64,
}

/// What a server has.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct ServerHistory {
    history: History,
    /// The last state that it has in common with the history that the process knew.
    common: u64,
    /// A managed service may hide it.
    timeline: Option<Timeline>,
    is_open: bool,
}

/// Whether a process can use the store.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Standing {
    #[default]
    Following,
    /// The store lacks commits that the process has seen, which is not recorded yet.
    MissesCommits,
    Left,
}

/// What a process knows of the store's past.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Known {
    pub(crate) history: History,
    /// The last commit that it has seen.
    pub(crate) written: u64,
    /// The last commit that it knows to be durable.
    durable: u64,
    timeline: Option<Timeline>,
    is_open: bool,
    standing: Standing,
}

impl Known {
    pub(crate) fn begin_with(found: &ServerHistory) -> Self {
        Self { history: found.history, timeline: found.timeline, is_open: found.is_open, ..Self::default() }
    }

    /// Takes in what a server has. `before` is what was known when it was asked, and `newest` the greatest timestamp seen.
    /// Returns `false`, and changes nothing, if the server is a former primary.
    pub(crate) fn follow(&mut self, before: &Self, found: &ServerHistory, newest: Timestamp) -> bool {
        let timelines = self.timeline.zip(found.timeline);
        if timelines.is_some_and(|(own, its)| its.system == own.system && its.number < own.number) {
            return false;
        }
        if self.standing != Standing::Following || self.history != before.history {
            return true;
        }
        let is_same = found.history == self.history;
        // Within one history, a commit that was seen after the question may be missing from the answer.
        let written = if is_same { before.written } else { self.written };
        if found.history.began == 0 && !is_same {
            self.standing = Standing::Left;
        } else if found.common < written {
            self.standing = Standing::MissesCommits;
        } else if !is_same
            && (found.history.lost != self.history.lost || found.history.began <= newest.into())
        {
            // If the clock is behind, timestamps that were only read before are now given to other states.
            self.standing = Standing::Left;
        } else {
            (self.history, self.timeline, self.is_open) = (found.history, found.timeline, found.is_open);
        }
        true
    }

    /// Fails once the store has gone back.
    pub(crate) fn check(&self) -> Result<(), KvError> {
        match self.standing {
            Standing::Following => Ok(()),
            Standing::MissesCommits => Err(KvError::Unavailable {
                cause: "PostgreSQL lacks commits that this server has seen, which goes on once it has recorded that there"
                    .to_owned(),
            }),
            Standing::Left => Err(KvError::WentBack),
        }
    }

    /// Notes a commit that a statement in this history has shown.
    pub(crate) fn note(&mut self, written: u64, is_durable: bool) {
        self.written = self.written.max(written);
        if is_durable {
            self.durable = self.durable.max(written);
        }
    }

    pub(crate) fn is_durable(&self, written: u64) -> bool {
        written <= self.durable
    }

    /// Returns the statement with which a history is opened or a loss recorded, if either is due.
    pub(crate) fn opening(&self, schema: &str, newest: Timestamp) -> Option<String> {
        let known_loss = match self.standing {
            Standing::MissesCommits => self.history.lost.to_string(),
            Standing::Following if !self.is_open => "null".to_owned(),
            Standing::Following | Standing::Left => return None,
        };
        Some(format!("select {schema}.open_history({newest}, {known_loss})"))
    }

    /// Notes that the statement which `before` has asked for is durable.
    pub(crate) fn note_opened(&mut self, before: &Self) {
        if before.standing == Standing::MissesCommits {
            self.standing = Standing::Left;
        }
    }
}

impl History {
    /// Returns whether only a server that has been replaced can have issued this timestamp.
    pub(crate) fn has_skipped(&self, timestamp: Timestamp) -> bool {
        (self.after + 1..self.began).contains(&timestamp.into())
    }
}

/// Asks a server how its history relates to the one that began at `known`.
pub(crate) async fn find(
    connection: &Connection,
    schema: &str,
    version: u32,
    known: u64,
) -> Result<ServerHistory, KvError> {
    if version < schema::VERSION {
        return Ok(ServerHistory { is_open: true, ..ServerHistory::default() });
    }
    let statement = format!(
        "select h.began, h.after, h.lineage, h.lost, o.system, o.timeline, \
           least(n.ts, (select min(after) from {schema}.history where began > $1 or (began = h.began and began <> $1))), \
           h.origin = o.name and exists (select from {schema}.this_run where history = h.began and is_confirmed) \
         from {schema}.newest n join {schema}.history h on h.began = n.history, {schema}.origin() o \
         where (select count(*) from pg_constraint where contype = 'p' \
           and conrelid in ('{schema}.base'::regclass, '{schema}.version'::regclass, '{schema}.turn'::regclass, \
             '{schema}.confirmation'::regclass)) = 4"
    );
    let rows = connection
        .read("upkeep", &statement, &[(&known.cast_signed(), Type::INT8)])
        .await
        .map_err(|failure| failure.error)?;
    let found = |row: &tokio_postgres::Row| {
        let number = |column: usize| row.try_get::<_, i64>(column).ok();
        let stamp = |column| number(column).map(i64::cast_unsigned);
        let lineage = row.try_get::<_, i32>(2).ok()?.cast_unsigned();
        Some(ServerHistory {
            history: History { began: stamp(0)?, after: stamp(1)?, lineage, lost: stamp(3)? },
            timeline: number(4).zip(number(5)).map(|(system, number)| Timeline { system, number }),
            common: stamp(6)?,
            is_open: row.try_get(7).ok()?,
        })
    };
    // A dump adds the key of a table after its rows.
    let row = rows.first().ok_or_else(|| KvError::Unavailable {
        cause: format!("the tables in the schema {schema} lack rows or keys: wait until its dump is loaded, or load it again"),
    })?;
    found(row).ok_or_else(malformed)
}
