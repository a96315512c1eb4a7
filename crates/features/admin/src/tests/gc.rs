//! Collections together with backups and the clean-up.

mod backups;
mod idle_branches;
mod reuse;
