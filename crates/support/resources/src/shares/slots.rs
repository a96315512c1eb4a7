//! Taking slots, and waiting for them.

use std::collections::{HashMap, VecDeque};
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};
use std::time::Duration;

use braid_boxed::boxed;
use braid_stopwatch::Part;
use parking_lot::Mutex;
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::shares::Tenant;
use crate::shares::ledger::{Capacity, Ledger};

/// A tenant's requests that have waited this long are shed if they may be, except for its newest `SHORT_QUEUE`.
const TARGET_WAIT: Duration = Duration::from_secs(1);
const SHORT_QUEUE: usize = 32;

/// The slots of one kind. Clones share them.
#[derive(Debug, Clone)]
pub struct Slots(Arc<Mutex<State>>);

/// One or more slots, which are free again when this is dropped.
#[derive(Debug)]
#[must_use]
pub struct Slot {
    slots: Option<Slots>,
    tenant: Tenant,
    count: usize,
}

/// A place in the queue, which is given up when this is dropped. It yields `None` if the request is shed.
#[derive(Debug)]
#[must_use]
pub struct Turn {
    /// `None` once it has left the queue.
    slots: Option<Slots>,
    tenant: Tenant,
    granted: oneshot::Receiver<Slot>,
}

/// The tenant has more than its share of the queue, or the queue is full.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct QueueFull;

#[derive(Debug)]
struct State {
    ledger: Ledger,
    waiting: usize,
    /// None of them is empty.
    queues: HashMap<Tenant, VecDeque<Waiter>>,
}

#[derive(Debug)]
struct Waiter {
    since: Instant,
    count: usize,
    may_be_shed: bool,
    grant: oneshot::Sender<Slot>,
}

impl Slots {
    /// Creates slots that are all free.
    pub fn new(capacity: Capacity) -> Self {
        Self(Arc::new(Mutex::new(State {
            ledger: Ledger::new(capacity),
            waiting: 0,
            queues: HashMap::new(),
        })))
    }

    /// Takes `count` slots if the tenant may have them now.
    pub fn try_take(&self, tenant: Tenant, count: usize) -> Option<Slot> {
        self.take_now(&mut self.0.lock(), tenant, count)
    }

    /// Waits for `count` slots, which must be within the limit, for any length of time.
    #[boxed]
    pub async fn take(&self, tenant: Tenant, count: usize) -> Slot {
        let turn = {
            let mut state = self.0.lock();
            if let Some(slot) = self.take_now(&mut state, tenant, count) {
                return slot;
            }
            self.enqueue(&mut state, tenant, count, false)
        };
        let _activity = Part::Slot.begin();
        turn.await.expect("it is never shed")
    }

    /// Takes one slot, or a place in a queue of about `most_waiting`, from which a request can be shed.
    pub fn enter(&self, tenant: Tenant, most_waiting: usize) -> Result<Result<Slot, Turn>, QueueFull> {
        let mut state = self.0.lock();
        if let Some(slot) = self.take_now(&mut state, tenant, 1) {
            return Ok(Ok(slot));
        }
        state.shed_old(tenant);
        let own = state.queues.get(&tenant).map_or(0, VecDeque::len);
        let is_above_share = own > 0 && own * state.queues.len() >= most_waiting;
        if is_above_share || state.waiting >= 2 * most_waiting {
            return Err(QueueFull);
        }
        Ok(Err(self.enqueue(&mut state, tenant, 1, true)))
    }

    /// Changes the capacity. Slots that are held beyond it stay with their holders.
    pub fn resize(&self, change: impl FnOnce(Capacity) -> Capacity) {
        let mut state = self.0.lock();
        state.ledger.capacity = change(state.ledger.capacity);
        self.grant(&mut state);
    }

    /// Returns the number of slots that are held, also of the reserve.
    pub fn used(&self) -> usize {
        self.0.lock().ledger.used
    }

    /// Returns whether anyone waits.
    pub fn is_queueing(&self) -> bool {
        self.0.lock().waiting > 0
    }

    /// Only a light user passes those who wait, or else a request for many slots would never get them.
    fn take_now(&self, state: &mut State, tenant: Tenant, count: usize) -> Option<Slot> {
        let is_first = state.waiting == 0 && state.ledger.fits_limit(count);
        let may_pass = || !state.queues.contains_key(&tenant) && state.ledger.fits_reserve(tenant, count);
        if !(count == 0 || is_first || may_pass()) {
            return None;
        }
        state.ledger.add(tenant, count);
        Some(Slot { slots: Some(self.clone()), tenant, count })
    }

    fn enqueue(&self, state: &mut State, tenant: Tenant, count: usize, may_be_shed: bool) -> Turn {
        let (grant, granted) = oneshot::channel();
        let waiter = Waiter { since: Instant::now(), count, may_be_shed, grant };
        state.queues.entry(tenant).or_default().push_back(waiter);
        state.waiting += 1;
        // It may come before a heavier user, who waits for more than is free.
        self.grant(state);
        Turn { slots: Some(self.clone()), tenant, granted }
    }

    fn grant(&self, state: &mut State) {
        while let Some((tenant, Waiter { count, grant, .. })) = state.next() {
            match grant.send(Slot { slots: Some(self.clone()), tenant, count }) {
                Ok(()) => state.ledger.add(tenant, count),
                // Its caller is just leaving.
                Err(mut unused) => unused.slots = None,
            }
        }
    }
}

impl State {
    fn shed_old(&mut self, tenant: Tenant) {
        let Some(queue) = self.queues.get_mut(&tenant) else { return };
        while queue.len() > SHORT_QUEUE
            && let Some(oldest) = queue.iter().position(|waiter| waiter.may_be_shed)
            && queue[oldest].since.elapsed() > TARGET_WAIT
        {
            queue.remove(oldest);
            self.waiting -= 1;
        }
    }

    /// Returns the tenant whose first request is to get its slots now.
    fn next_tenant(&self) -> Option<Tenant> {
        let firsts = || self.queues.iter().map(|(tenant, queue)| (*tenant, &queue[0]));
        let rank = |(tenant, waiter): &(Tenant, &Waiter)| (self.ledger.held_by(*tenant), waiter.since);
        let (tenant, waiter) = firsts().min_by_key(rank)?;
        if self.ledger.fits_limit(waiter.count) {
            return Some(tenant);
        }
        let light = firsts().filter(|(tenant, waiter)| self.ledger.fits_reserve(*tenant, waiter.count));
        light.min_by_key(rank).map(|(tenant, _)| tenant)
    }

    fn next(&mut self) -> Option<(Tenant, Waiter)> {
        let tenant = self.next_tenant()?;
        self.shed_old(tenant);
        self.remove(tenant, |_| true).map(|waiter| (tenant, waiter))
    }

    /// Removes the first of a tenant's requests that `is_meant`.
    fn remove(&mut self, tenant: Tenant, is_meant: fn(&Waiter) -> bool) -> Option<Waiter> {
        let queue = self.queues.get_mut(&tenant)?;
        let waiter = queue.remove(queue.iter().position(is_meant)?)?;
        if queue.is_empty() {
            self.queues.remove(&tenant);
        }
        self.waiting -= 1;
        Some(waiter)
    }
}

impl Slot {
    /// Holds at least `count` slots from now on, if the tenant may have them now. It never waits, because holders that wait
    /// for each other would deadlock.
    pub fn grow_to(&mut self, count: usize) -> bool {
        let Some(slots) = &self.slots else { return false };
        let lacking = count.saturating_sub(self.count);
        let ledger = &mut slots.0.lock().ledger;
        let fits = ledger.fits_limit(lacking) || ledger.fits_reserve(self.tenant, lacking);
        if fits {
            ledger.add(self.tenant, lacking);
            self.count += lacking;
        }
        fits
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        if let Some(slots) = self.slots.take() {
            let mut state = slots.0.lock();
            state.ledger.remove(self.tenant, self.count);
            slots.grant(&mut state);
        }
    }
}

impl Future for Turn {
    type Output = Option<Slot>;

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Self::Output> {
        let granted = ready!(Pin::new(&mut self.granted).poll(context));
        self.slots = None;
        Poll::Ready(granted.ok())
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        if let Some(slots) = self.slots.take() {
            self.granted.close();
            let mut state = slots.0.lock();
            state.remove(self.tenant, |waiter| waiter.grant.is_closed());
            slots.grant(&mut state);
        }
    }
}
