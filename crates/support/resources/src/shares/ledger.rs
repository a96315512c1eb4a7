//! Who holds how many slots, and who may take more.

use std::collections::HashMap;
use std::hash::Hash;

use crate::shares::Tenant;

/// How many slots there are.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Capacity {
    /// Number of slots that are open to everyone.
    pub limit: usize,
    /// Number of further slots for light users.
    pub reserve: usize,
    /// The most slots that a light user holds, with those that it asks for.
    pub light: usize,
}

impl Capacity {
    /// For work that takes one slot. A quarter more, and at least one, are kept for users who have none.
    pub fn of_tasks(limit: usize) -> Self {
        Self { limit, reserve: limit.div_ceil(4), light: 1 }
    }

    /// For work that takes many slots, in several steps. A quarter more are kept for users who hold no more than that.
    pub fn of_amounts(limit: usize) -> Self {
        Self { limit, reserve: limit / 4, light: limit / 4 }
    }
}

#[derive(Debug)]
pub(crate) struct Ledger {
    pub(crate) capacity: Capacity,
    pub(crate) used: usize,
    by_user: HashMap<u64, usize>,
    by_tenant: HashMap<Tenant, usize>,
}

impl Ledger {
    pub(crate) fn new(capacity: Capacity) -> Self {
        Self { capacity, used: 0, by_user: HashMap::new(), by_tenant: HashMap::new() }
    }

    /// Returns what the tenant's user holds in all, and what it holds in the tenant's repository.
    pub(crate) fn held_by(&self, tenant: Tenant) -> (usize, usize) {
        let of_user = self.by_user.get(&tenant.user).copied().unwrap_or(0);
        (of_user, self.by_tenant.get(&tenant).copied().unwrap_or(0))
    }

    pub(crate) fn fits_limit(&self, count: usize) -> bool {
        count == 0 || self.used.saturating_add(count) <= self.capacity.limit
    }

    pub(crate) fn fits_reserve(&self, tenant: Tenant, count: usize) -> bool {
        let Capacity { limit, reserve, light } = self.capacity;
        self.held_by(tenant).0.saturating_add(count) <= light
            && self.used + count <= limit.saturating_add(reserve)
    }

    pub(crate) fn add(&mut self, tenant: Tenant, count: usize) {
        self.used += count;
        *self.by_user.entry(tenant.user).or_default() += count;
        *self.by_tenant.entry(tenant).or_default() += count;
    }

    pub(crate) fn remove(&mut self, tenant: Tenant, count: usize) {
        self.used -= count;
        subtract(&mut self.by_user, &tenant.user, count);
        subtract(&mut self.by_tenant, &tenant, count);
    }
}

fn subtract<K: Hash + Eq>(counts: &mut HashMap<K, usize>, key: &K, count: usize) {
    let Some(held) = counts.get_mut(key) else { return };
    *held -= count;
    if *held == 0 {
        counts.remove(key);
    }
}
