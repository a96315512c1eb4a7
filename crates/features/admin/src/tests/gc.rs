mod backups;
mod idle_branches;
mod reuse;
