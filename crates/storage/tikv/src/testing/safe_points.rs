//! Safe points, before which stores may discard old versions.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::options::Release;

/// The service that collects garbage.
const COLLECTOR: &[u8] = b"gc_worker";

/// The safe point of the cluster or of a keyspace, and those of the services that depend on its history.
#[derive(Debug, Default)]
pub(super) struct SafePoints {
    pub(super) reached: u64,
    /// By service: its safe point and its expiry, in seconds since 1970.
    services: BTreeMap<Bytes, (u64, u64)>,
}

/// The minimum safe point of all services.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Least {
    pub(super) service: Bytes,
    /// Remaining lifetime, in seconds.
    pub(super) ttl: u64,
    pub(super) safe_point: u64,
}

impl SafePoints {
    /// Moves the safe point forward; it never goes back.
    pub(super) fn raise(&mut self, safe_point: u64) -> u64 {
        self.reached = self.reached.max(safe_point);
        self.reached
    }

    /// Sets a service's safe point for `ttl` seconds (not positive: removes it), unless the minimum is
    /// already past it.
    ///
    /// # Errors
    /// PD's main branch refuses to move the collector's safe point back.
    pub(super) fn set_service(
        &mut self,
        release: Release,
        service: Bytes,
        ttl: i64,
        safe_point: u64,
        now: u64,
    ) -> Result<Least, String> {
        self.services.retain(|_, (_, lapses)| *lapses > now);
        let least = self.least(now).safe_point;
        self.services.entry(COLLECTOR.into()).or_insert((least, u64::MAX));
        let collected = self.services[COLLECTOR].0;
        if release == Release::Main && service == COLLECTOR && safe_point < collected {
            return Err(format!(
                "trying to update txn safe point to a smaller value, current value: {collected}, given: {safe_point}"
            ));
        }
        match u64::try_from(ttl) {
            Ok(ttl) if ttl > 0 && safe_point >= least => {
                self.services.insert(service, (safe_point, now.saturating_add(ttl)));
            }
            Ok(ttl) if ttl > 0 => {}
            _ => {
                self.services.remove(&service);
            }
        }
        Ok(self.least(now))
    }

    fn least(&self, now: u64) -> Least {
        let least = self.services.iter().min_by_key(|(_, (safe_point, _))| *safe_point);
        match least {
            Some((service, &(safe_point, lapses))) => {
                Least { service: service.clone(), ttl: lapses - now, safe_point }
            }
            None => Least { service: COLLECTOR.into(), ttl: u64::MAX, safe_point: 0 },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_least_service_holds_the_safe_point_until_it_lapses() {
        let mut points = SafePoints::default();
        let mut set = |service: &'static str, ttl, safe_point, now| {
            let least = points.set_service(Release::V8_5, service.into(), ttl, safe_point, now).unwrap();
            (least.service, least.safe_point)
        };
        assert_eq!(set("backup", 10, 100, 0), ("gc_worker".into(), 0));
        assert_eq!(set("gc_worker", i64::MAX, 200, 5), ("backup".into(), 100));
        assert_eq!(set("gc_worker", i64::MAX, 50, 5), ("backup".into(), 100), "the least is past it");
        assert_eq!(set("gc_worker", i64::MAX, 300, 10), ("gc_worker".into(), 300));
    }

    #[test]
    fn only_a_newer_pd_refuses_to_take_the_collector_back() {
        for (release, refused) in [(Release::V8_5, false), (Release::Main, true)] {
            let mut points = SafePoints::default();
            let mut set = |safe_point| points.set_service(release, COLLECTOR.into(), i64::MAX, safe_point, 0);
            set(200).unwrap();
            assert_eq!(set(100).is_err(), refused);
        }
    }

    #[test]
    fn a_safe_point_never_goes_back() {
        let mut points = SafePoints::default();
        assert_eq!((points.raise(5), points.raise(3)), (5, 5));
    }
}
