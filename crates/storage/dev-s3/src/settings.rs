//! Settings that can be changed while the server runs.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::bucket::BucketKind;
use crate::faults::Fault;
use crate::quirks::Quirk;

/// Run-time settings of the server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Settings {
    /// Median latency of requests to ordinary buckets, in milliseconds; 0 turns it off.
    pub latency_ms: f64,
    /// Median latency of requests to directory buckets, in milliseconds; 0 turns it off.
    pub directory_latency_ms: f64,
    /// Maximum bytes per second for each request, in each direction; 0 for no limit.
    pub bandwidth: u64,
    /// Lifetime of new sessions, in seconds.
    pub session_seconds: u32,
    /// Lifetime of new temporary credentials, in seconds.
    pub credentials_seconds: u32,
    /// Whether listings of directory buckets have short and empty pages.
    pub short_pages: bool,
    /// Probability of each fault, 0 to 1.
    pub faults: BTreeMap<Fault, f64>,
    /// The behaviours of other stores that ordinary buckets imitate.
    pub quirks: BTreeSet<Quirk>,
    /// A zone outage that affects all requests to directory buckets.
    pub directory_outage: Option<Outage>,
}

/// The kind of a zone outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Outage {
    /// Every request gets 503 `ServiceUnavailable`, as from a bucket that has been unused for months.
    Unavailable,
    /// No request ever gets a response.
    Silent,
}

/// Error for invalid settings.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("invalid settings: {0}")]
pub struct InvalidSettings(pub(crate) String);

impl Default for Settings {
    /// Returns settings with latencies like AWS's and no faults.
    fn default() -> Self {
        Self {
            latency_ms: 30.0,
            directory_latency_ms: 5.0,
            bandwidth: 0,
            session_seconds: 300,
            credentials_seconds: 3600,
            short_pages: true,
            faults: BTreeMap::new(),
            quirks: BTreeSet::new(),
            directory_outage: None,
        }
    }
}

impl Settings {
    /// Returns settings without latency, for tests that do not measure time.
    #[must_use]
    pub fn instant() -> Self {
        Self { latency_ms: 0.0, directory_latency_ms: 0.0, ..Self::default() }
    }

    /// Validates the settings.
    ///
    /// # Errors
    /// If a latency is negative or above an hour, a rate is outside 0 to 1, or sessions or credentials have a
    /// lifetime of zero.
    pub fn check(&self) -> Result<(), InvalidSettings> {
        let invalid = |rule: &str| Err(InvalidSettings(rule.to_owned()));
        let is_latency = |milliseconds: f64| (0.0..=3_600_000.0).contains(&milliseconds);
        if !is_latency(self.latency_ms) || !is_latency(self.directory_latency_ms) {
            return invalid("latency must be 0 to 3,600,000 milliseconds");
        }
        if !self.faults.values().all(|rate| (0.0..=1.0).contains(rate)) {
            return invalid("a fault rate must be 0 to 1");
        }
        if self.session_seconds == 0 || self.credentials_seconds == 0 {
            return invalid("sessions and credentials must last at least a second");
        }
        Ok(())
    }

    /// Returns these settings, overridden by the fields of a JSON object.
    pub(crate) fn changed_by(&self, json: &[u8]) -> Result<Self, InvalidSettings> {
        let invalid = |error: serde_json::Error| InvalidSettings(error.to_string());
        let changes: serde_json::Map<String, serde_json::Value> =
            serde_json::from_slice(json).map_err(invalid)?;
        braid_types::json_keys::refuse_repeated(json)
            .map_err(|repeated| InvalidSettings(repeated.to_string()))?;
        let mut all = serde_json::to_value(self).map_err(invalid)?;
        all.as_object_mut().expect("settings have fields").extend(changes);
        let changed: Self = serde_json::from_value(all).map_err(invalid)?;
        changed.check()?;
        Ok(changed)
    }

    pub(crate) fn latency(&self, kind: BucketKind) -> Duration {
        let milliseconds = match kind {
            BucketKind::Ordinary => self.latency_ms,
            BucketKind::Directory => self.directory_latency_ms,
        };
        Duration::from_secs_f64(milliseconds / 1000.0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_leaves_the_other_settings_as_they_are() {
        let settings = Settings { bandwidth: 7, ..Settings::default() };
        let changed = settings.changed_by(br#"{"latency_ms": 1, "faults": {"slow-down": 0.5}}"#).unwrap();
        assert_eq!((changed.latency_ms, changed.bandwidth), (1.0, 7));
        assert_eq!(changed.faults, [(Fault::SlowDown, 0.5)].into());
        for refused in [
            r#"{"latency": 1}"#,
            r#"{"faults": {"slow-down": 2}}"#,
            r#"{"latency_ms": -1}"#,
            r#"{"session_seconds": 0}"#,
            r#"{"credentials_seconds": 0}"#,
            "1",
        ] {
            assert!(settings.changed_by(refused.as_bytes()).is_err(), "{refused}");
        }
    }
}
