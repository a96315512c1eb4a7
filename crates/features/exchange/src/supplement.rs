//! The supplement of a dump: what Braid knows of a repository, and lakeFS's format has no place for.
//!
//! It is a file named after the dump's three trees, so it is found whichever way the dump is named. Dumps of lakeFS have none.

use std::collections::BTreeMap;

use braid_catalog::extend::{
    CheckState, CheckedRepository, CommitExpiry, DumpSection, GcKey, HookMode, Reads, Row, check,
    dumped_ranges, gc, scan_all, scan_rows,
};
use braid_catalog::{Folder, RefsManifest, RepositoryRecord};
use braid_files::{FileStore, damaged};
use braid_types::{IdentityHasher, RepositoryId, Result};
use bytes::Bytes;
use futures::TryStreamExt;
use prost::Message;

/// Number of bytes that are asked for of the file.
const MAX_BYTES: u64 = 1 << 32;

/// Length of the table's tag and the repository's id, with which each kept row's key begins in the store.
const PREFIX_BYTES: usize = 1 + size_of::<RepositoryId>();

/// Commits are keyed by their hexadecimal ids, and times are Unix seconds.
#[derive(Clone, PartialEq, Message)]
pub(super) struct Supplement {
    #[prost(string, optional, tag = "1")]
    pub(super) default_branch: Option<String>,
    #[prost(string, repeated, tag = "2")]
    pub(super) protected: Vec<String>,
    #[prost(uint64, optional, tag = "3")]
    pub(super) inline_limit: Option<u64>,
    #[prost(uint64, optional, tag = "4")]
    pub(super) event_retention_days: Option<u64>,
    #[prost(message, repeated, tag = "5")]
    settings: Vec<KeptRow>,
    #[prost(message, repeated, tag = "6")]
    attributes: Vec<KeptRow>,
    #[prost(string, repeated, tag = "7")]
    pub(super) hidden_branches: Vec<String>,
    /// The times at which collected commits expired.
    #[prost(btree_map = "string, int64", tag = "8")]
    pub(super) collected: BTreeMap<String, i64>,
    /// The times at which commits with earlier dates were made.
    #[prost(btree_map = "string, int64", tag = "9")]
    pub(super) made_at: BTreeMap<String, i64>,
    #[prost(uint64, tag = "10")]
    checks_revision: u64,
    #[prost(enumeration = "HookMode", tag = "11")]
    hooks: i32,
    #[prost(message, repeated, tag = "12")]
    script_authors: Vec<KeptRow>,
}

/// A row of the key-value store, with the part of its key that follows the repository's id.
#[derive(Clone, PartialEq, Message)]
struct KeptRow {
    #[prost(bytes = "bytes", tag = "1")]
    key: Bytes,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

impl Row for Supplement {
    const WHAT: &str = "supplement of a dump";
}

impl Supplement {
    /// Gathers all that is not in the records of commits and branches.
    pub(super) async fn of(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<Self> {
        let (id, mut collected) = (&repository.id, BTreeMap::new());
        let mut expiries = scan_rows(reads, GcKey::Expiry.range(id));
        while let Some((key, row)) = expiries.try_next().await? {
            if let CommitExpiry { since, is_final: true, is_presumed: false } = CommitExpiry::from_row(&row)?
            {
                collected.insert(hex::encode(gc::parse_subject::<&[u8]>(&key)?), since);
            }
        }
        let mut supplement = Self {
            default_branch: Some(repository.default_branch.to_string()),
            protected: repository.protection.patterns().to_vec(),
            inline_limit: repository.options.inline_limit,
            event_retention_days: repository.options.event_retention_days,
            collected,
            checks_revision: repository.checks.revision,
            hooks: repository.checks.hooks.into(),
            ..Self::default()
        };
        let kept =
            |key: &Bytes, value: &Bytes| Ok(KeptRow { key: key.slice(PREFIX_BYTES..), value: value.clone() });
        for (section, range) in dumped_ranges(id) {
            let rows = scan_all(reads, range, kept).await?;
            supplement.section_mut(section).extend(rows);
        }
        Ok(supplement)
    }

    fn section(&self, section: DumpSection) -> &[KeptRow] {
        match section {
            DumpSection::Settings => &self.settings,
            DumpSection::Attributes => &self.attributes,
            DumpSection::ScriptAuthors => &self.script_authors,
        }
    }

    fn section_mut(&mut self, section: DumpSection) -> &mut Vec<KeptRow> {
        match section {
            DumpSection::Settings => &mut self.settings,
            DumpSection::Attributes => &mut self.attributes,
            DumpSection::ScriptAuthors => &mut self.script_authors,
        }
    }

    /// Turns hooks on, under a random `revision`.
    pub(super) fn turn_hooks_on(&mut self, revision: u64) {
        (self.checks_revision, self.hooks) = (revision.max(1), HookMode::On.into());
    }

    /// Keeps hooks from running, even after a commit of an action file.
    pub(super) fn turn_hooks_off(&mut self) {
        self.hooks = HookMode::Off.into();
    }

    /// Returns a supplement without any setting, for a repository that has never had hooks.
    pub(super) fn without_hooks() -> Self {
        Self { hooks: HookMode::Auto.into(), ..Self::default() }
    }

    /// Lets the settings that a repository has made itself take the place of the dumped ones.
    pub(super) fn prefer(&mut self, own: Self) {
        self.settings.retain(|dumped| own.settings.iter().all(|row| row.key != dumped.key));
        self.settings.extend(own.settings);
        self.inline_limit = own.inline_limit.or(self.inline_limit);
        self.event_retention_days = own.event_retention_days.or(self.event_retention_days);
        self.checks_revision = self.checks_revision.max(own.checks_revision);
        if own.hooks != i32::from(HookMode::Auto) {
            self.hooks = own.hooks;
        }
        self.default_branch = own.default_branch;
        if !own.protected.is_empty() {
            self.protected = own.protected;
        }
    }

    pub(super) fn checks(&self) -> CheckState {
        CheckState { revision: self.checks_revision, hooks: self.hooks() }
    }

    /// Returns the rows of settings, attributes and the authors of scripts for a repository.
    pub(super) fn rows(&self, repository: &RepositoryRecord) -> Vec<(Bytes, Bytes)> {
        let id = &repository.id;
        let mut sections = dumped_ranges(id);
        sections.dedup_by_key(|(section, _)| *section);
        let mut rows = Vec::new();
        for (section, range) in sections {
            let (prefix, kept) = (&range.start[..PREFIX_BYTES], self.section(section));
            rows.extend(kept.iter().map(|row| ([prefix, &row.key[..]].concat().into(), row.value.clone())));
        }
        if self.checks_revision > 0 {
            let (name, runs_hooks) = (repository.name.to_string(), self.hooks() == HookMode::On);
            let checked = CheckedRepository { name, runs_hooks, ..CheckedRepository::default() };
            rows.push((check::checked_key(id), checked.to_row()));
        }
        rows
    }

    pub(super) async fn write(&self, store: &dyn FileStore, manifest: &RefsManifest) -> Result<()> {
        let row = self.to_row();
        store.write(&name(manifest), [&row[..], &checksum(&row)].concat().into()).await
    }

    /// Reads the supplement of a dump; one without settings if it has none.
    ///
    /// # Errors
    /// [`Code::Corrupt`](braid_types::Code::Corrupt) names a damaged file.
    pub(super) async fn read(store: &dyn FileStore, manifest: &RefsManifest) -> Result<Self> {
        let name = name(manifest);
        if !store.list().await?.contains(&name) {
            return Ok(Self::without_hooks());
        }
        let file = store.read(&name, 0..MAX_BYTES).await?;
        match file.split_last_chunk() {
            Some((row, sum)) if checksum(row) == *sum => Self::from_row(row),
            _ => Err(damaged(
                &format!("{}{name}", Folder::Dumps.key()),
                "its checksum is wrong; try again, or delete it to restore the dump without its settings",
            )),
        }
    }
}

fn name(manifest: &RefsManifest) -> String {
    let trees = [manifest.commits, manifest.branches, manifest.tags].map(|tree| tree.to_hex());
    hex::encode(IdentityHasher::new().strings(&trees).finish())
}

fn checksum(bytes: &[u8]) -> [u8; 32] {
    IdentityHasher::new().bytes(bytes).finish()
}
