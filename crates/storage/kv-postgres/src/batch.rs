//! Which requests go into the next call of the function `write`, how it is written, and what its result means for each.

#[cfg(test)]
mod tests;

use crate::{connection::Values, database::Turn, keys};
use braid_kv::{Conflict, ConflictReason, Timestamp};
use bytes::Bytes;
use std::{
    collections::{HashSet, VecDeque},
    fmt::Write,
};

/// The most that one turn does, which takes a small part of a second.
const MEMBERS: usize = 256;
const KEYS: usize = 4000;
const BYTES: usize = 4 << 20;

/// What a request does with a key. `schema/schema.sql` explains the letters.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    Put(Bytes),
    Delete,
    Lock,
    Hold,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) key: Bytes,
    pub(crate) action: Action,
    /// The key must be absent.
    pub(crate) is_new: bool,
    /// A later write or lock of the key conflicts.
    pub(crate) since: Timestamp,
}

impl Step {
    pub(crate) fn hold(key: &Bytes) -> Self {
        Self { key: key.clone(), action: Action::Hold, is_new: false, since: Timestamp::default() }
    }

    fn value(&self) -> Option<&[u8]> {
        if let Action::Put(value) = &self.action { Some(value) } else { None }
    }

    fn bytes(&self) -> usize {
        self.key.len() + self.value().map_or(0, <[u8]>::len)
    }
}

/// Returns the first of the steps, as many as one turn can do.
pub(crate) fn portion(steps: &[Step]) -> &[Step] {
    let mut bytes = 0;
    let fitting = steps.iter().take(KEYS).take_while(|step| {
        let is_first = bytes == 0;
        bytes += step.bytes();
        is_first || bytes <= BYTES
    });
    &steps[..fitting.count()]
}

/// A commit or a request to hold keys, with what its sender needs back.
#[derive(Debug)]
pub(crate) struct Request<R> {
    /// The number of the transaction among those of all processes.
    pub(crate) owner: i64,
    /// The first state that the transaction has read.
    pub(crate) began: Timestamp,
    /// It relies on keys that it was given.
    pub(crate) has_held: bool,
    /// At most one [portion]. A request without any asks for a proof that all turns are durable.
    pub(crate) steps: Vec<Step>,
    pub(crate) reply: R,
}

/// What became of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Verdict {
    /// A transaction has committed at this timestamp.
    Done(Timestamp),
    /// A request to hold has got the keys before this one.
    Conflict(Conflict),
    /// The transaction is too old, or has lost a hold.
    Late,
}

/// The result of a batch.
pub(crate) struct Verdicts {
    /// The newest turn after it.
    pub(crate) turn: Turn,
    /// The database's time in milliseconds.
    pub(crate) clock: u64,
    pub(crate) of_members: Vec<Verdict>,
}

/// Takes the next batch from the front of the queue. The database checks all members against the same state, so a request waits if it has
/// a key in common with an earlier one.
pub(crate) fn take<R>(queue: &mut VecDeque<Request<R>>) -> Vec<Request<R>> {
    let (mut batch, mut passed_over) = (Vec::new(), Vec::new());
    let (mut taken, mut keys, mut bytes) = (HashSet::new(), 0, 0);
    while let Some(request) = queue.pop_front() {
        keys += request.steps.len();
        bytes += request.steps.iter().map(Step::bytes).sum::<usize>();
        if !batch.is_empty() && (batch.len() == MEMBERS || keys > KEYS || bytes > BYTES) {
            queue.push_front(request);
            break;
        }
        let own = || request.steps.iter().map(|step| &step.key);
        let is_free = !own().any(|key| taken.contains(key));
        taken.extend(own().cloned());
        if is_free { batch.push(request) } else { passed_over.push(request) }
    }
    passed_over.into_iter().rev().for_each(|request| queue.push_front(request));
    batch
}

/// Returns the statement for a batch.
pub(crate) fn statement<R>(
    schema: &str,
    history: u64,
    batch: &[Request<R>],
    released: &[i64],
    alive: Option<&[i64]>,
) -> String {
    let is_commit =
        |request: &&Request<R>| request.steps.first().is_some_and(|step| step.action != Action::Hold);
    let mut call = Call::with_steps(
        schema,
        "write",
        &batch.iter().map(|request| &request.steps[..]).collect::<Vec<_>>(),
    );
    call.array(batch.iter().map(|request| request.owner), push_text);
    call.array(batch.iter().map(|request| request.began), push_text);
    call.array(batch.iter().map(|request| request.has_held), push_text);
    call.array(released.iter(), push_text);
    call.array(
        batch.iter().filter(is_commit).filter(|request| request.has_held).map(|request| request.owner),
        push_text,
    );
    match alive {
        Some(alive) => call.array(alive.iter(), push_text),
        None => call.0.push_str("null,"),
    }
    // The function of version 1, with which an upgrade begins, has no more parameters.
    if history > 0 {
        push_text(&mut call.0, format_args!("{history},"));
    }
    call.0.pop();
    call.0 + ")"
}

/// Returns the statement that confirms the turn of a batch. Holds acknowledge nothing, so they can rely on another's confirmation.
pub(crate) fn confirmation<R>(schema: &str, batch: &[Request<R>]) -> String {
    let is_hold =
        |request: &Request<R>| request.steps.first().is_some_and(|step| step.action == Action::Hold);
    format!("select {schema}.confirm({})", !batch.iter().all(is_hold))
}

/// Returns the statement for a portion of a [large transaction](crate::large).
pub(crate) fn portion_statement(
    schema: &str,
    steps: &[Step],
    owner: i64,
    began: Timestamp,
    at: Timestamp,
) -> String {
    format!("{}'{owner}','{began}','{at}')", Call::with_steps(schema, "write_portion", &[steps]).0)
}

/// Reads the result of a batch; `None` if it is malformed.
pub(crate) fn verdicts<R>(
    history: u64,
    batch: &[Request<R>],
    values: &Values,
    is_durable: bool,
) -> Option<Verdicts> {
    let of_members = verdicts_of(batch.iter().map(|request| &request.steps[..]), values, values.number(2)?)?;
    let turn = Turn {
        history,
        newest: values.number(3)?.into(),
        written: values.number(5).unwrap_or(0),
        is_durable,
    };
    Some(Verdicts { turn, clock: values.number(4)?, of_members })
}

/// Reads the verdicts of members with these steps, of which the first commits after `base`.
pub(crate) fn verdicts_of<'a>(
    members: impl Iterator<Item = &'a [Step]>,
    values: &Values,
    base: u64,
) -> Option<Vec<Verdict>> {
    let elements = |column| Some(values.text(column)?.strip_prefix('{')?.strip_suffix('}')?.split(','));
    let (mut letters, mut culprits) = (elements(0)?, elements(1)?);
    let (mut verdicts, mut first) = (Vec::new(), 1);
    for (member, steps) in (1..).zip(members) {
        let culprit = culprits.next()?.parse::<usize>().ok()?.checked_sub(first);
        let conflict =
            |reason| Some(Verdict::Conflict(Conflict { key: steps.get(culprit?)?.key.clone(), reason }));
        verdicts.push(match letters.next()? {
            "o" => Verdict::Done((base + member).into()),
            "w" => conflict(ConflictReason::Written)?,
            "e" => conflict(ConflictReason::Exists)?,
            "h" => conflict(ConflictReason::Held)?,
            "l" => Verdict::Late,
            _ => return None,
        });
        first += steps.len();
    }
    Some(verdicts)
}

fn letter(action: &Action) -> char {
    match action {
        Action::Put(_) => 'p',
        Action::Delete => 'd',
        Action::Lock => 'l',
        Action::Hold => 'h',
    }
}

/// A call of a function, with a comma after each argument.
struct Call(String);

impl Call {
    /// Begins with the seven arrays of steps. They contain keys and values only as hexadecimal digits.
    fn with_steps(schema: &str, function: &str, members: &[&[Step]]) -> Self {
        let steps = || members.iter().copied().flatten();
        let mut call = Self(format!("select * from {schema}.{function}("));
        call.array(steps(), |text, step| push_bytes(text, Some(&keys::stored(&step.key))));
        call.array(steps().map(|step| keys::tail(&step.key)), push_bytes);
        call.array(steps().map(Step::value), push_bytes);
        call.array(steps().map(|step| letter(&step.action)), String::push);
        call.array(steps().map(|step| step.is_new), push_text);
        call.array(steps().map(|step| step.since), push_text);
        call.array(
            (1..=members.len()).zip(members).flat_map(|(member, steps)| steps.iter().map(move |_| member)),
            push_text,
        );
        call
    }

    /// Dollar quotes mean the same whatever `standard_conforming_strings` is.
    fn array<T>(&mut self, elements: impl Iterator<Item = T>, push: impl Fn(&mut String, T)) {
        self.0.push_str("$${");
        for (index, element) in elements.enumerate() {
            if index > 0 {
                self.0.push(',');
            }
            push(&mut self.0, element);
        }
        self.0.push_str("}$$,");
    }
}

fn push_bytes(text: &mut String, bytes: Option<&[u8]>) {
    let Some(bytes) = bytes else { return text.push_str("null") };
    text.push_str(r"\\x");
    text.push_str(&hex::encode(bytes));
}

fn push_text(text: &mut String, element: impl std::fmt::Display) {
    write!(text, "{element}").expect("a string takes any text");
}
