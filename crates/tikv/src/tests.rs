//! Tests of the client's guarantees against a protocol server with fault injection.

mod bank;
mod commits;
mod events;
mod garbage;
mod held_keys;
mod justified;
mod keyspaces;
mod locks;
mod lookup_moments;
mod lookups;
mod lost;
mod memory_locks;
mod meters;
mod pessimistic;
mod primaries;
mod region_errors;
mod round_trips;
mod scans;
mod snapshots;
mod steps;
mod stores;
mod support;
mod timestamps;
mod tls;
mod truth;
mod write_skew;
