//! `repo options`: inline objects, the retention of events, merges of tables and rows, packs, upload URLs, and copies of the storage.

use std::collections::BTreeMap;
use std::fmt;

use braid_client::{GetOptions, UpdateOptions, UpdateRepositoryMetadata};
use braid_types::integrity::COPIED_AT_KEY;
use braid_types::{RepositoryOptions, RowKey, TABLES_KEY, Time, parse_size, upload_urls};
use clap::Args;
use serde::Serialize;

use super::combining::{Tables, with_tables};
use super::repo_keys::RepositoryKeys;
use super::repo_units::Units;
use super::unmatched::warn_of_unmatched_units;
use crate::address::RepositoryAddress;
use crate::arguments::days;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::rule_set::{Changed, Manner, Plan, RuleSet, WithRemoved};
use crate::session::Session;
use crate::text::{Count, Plain, Size, WholeSeconds};

/// The key of the repository's metadata that says which rows its packs have.
const PACKS_KEY: &str = ".braid.packs";

#[derive(Debug, Args)]
pub(super) struct Options {
    /// The repository
    repository: RepositoryAddress,
    /// Keep new objects of up to this size in their entries: 4KiB without a value, at most 16KiB, 0 for none
    #[arg(long, value_name = "SIZE", num_args = 0..=1, default_missing_value = "4KiB", value_parser = size)]
    inline_limit: Option<u64>,
    /// Keep events of the change feed for this many days; 0 keeps them forever
    #[arg(long, value_name = "DAYS", value_parser = days::<u64>)]
    event_retention: Option<u64>,
    /// What merges do if both sides changed an Iceberg or Delta table, or a file that has a --key
    #[arg(long, value_enum)]
    tables: Option<Tables>,
    /// Merge each directory that matches a pattern, such as '**/*.zarr', as one unit (repeatable)
    #[arg(long, value_name = "PATTERN", allow_hyphen_values = true)]
    unit: Vec<String>,
    /// Remove this pattern of --unit, and keep the others (repeatable)
    #[arg(long, value_name = "PATTERN", allow_hyphen_values = true)]
    remove_unit: Vec<String>,
    /// Remove all patterns of --unit
    #[arg(long, conflicts_with_all = ["unit", "remove_unit", "add"])]
    no_units: bool,
    /// Name the columns that identify a row in the files that match a pattern, such as 'labels/*.csv=id' (repeatable)
    #[arg(long, value_name = "PATTERN=COLUMNS", allow_hyphen_values = true)]
    key: Vec<RowKey>,
    /// Remove the --key with this pattern, and keep the others (repeatable)
    #[arg(long, value_name = "PATTERN", allow_hyphen_values = true)]
    remove_key: Vec<String>,
    /// Remove all keys of --key
    #[arg(long, conflicts_with_all = ["key", "remove_key", "add"])]
    no_keys: bool,
    #[command(flatten)]
    manner: Manner,
    /// Whether packs have one row for a large directory that was added or removed, or one for each path
    #[arg(long, value_name = "ROWS", allow_hyphen_values = true, value_parser = ["prefixes", "paths"])]
    packs: Option<String>,
    /// Whether the presigned upload URLs of lakeFS's API stop working once their upload is linked
    #[arg(long, value_name = "KIND", allow_hyphen_values = true, value_parser = [upload_urls::PLAIN, upload_urls::WRITE_ONCE])]
    upload_urls: Option<String>,
    /// Say that the bucket was copied or encrypted anew by this time: now, a date, or a time in RFC 3339
    #[arg(long, value_name = "TIME", value_parser = copied_at)]
    storage_copied_at: Option<CopiedAt>,
}

/// A time; `None` for now.
#[derive(Debug, Clone, Copy)]
struct CopiedAt(Option<Time>);

fn copied_at(text: &str) -> Result<CopiedAt, &'static str> {
    match Time::parse_time_or_date(text) {
        None if text != "now" => Err("it must be now, a date, or a time such as 2026-01-31T12:00:00Z"),
        time => Ok(CopiedAt(time)),
    }
}

fn size(text: &str) -> Result<u64, &'static str> {
    parse_size(text).ok_or("it must be a size such as 512 or 4KiB")
}

#[derive(Serialize)]
struct OptionsView {
    inline_limit: u64,
    event_retention_days: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    tables: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    units: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    keys: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    packs: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    upload_urls: Option<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    storage_copied_at: Option<String>,
}

impl fmt::Display for OptionsView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.inline_limit {
            0 => writeln!(f, "inline limit:     off")?,
            limit => writeln!(f, "inline limit:     {}", Size(limit))?,
        }
        match self.event_retention_days {
            0 => write!(f, "event retention:  forever"),
            days => write!(f, "event retention:  {}", Count(days, "day")),
        }?;
        self.tables.iter().try_for_each(|tables| write!(f, "\ntables:           {}", Plain(tables)))?;
        self.units.iter().try_for_each(|unit| write!(f, "\nunit:             {}", Plain(unit)))?;
        self.keys.iter().try_for_each(|key| write!(f, "\nkey:              {}", Plain(key)))?;
        self.packs.iter().try_for_each(|rows| write!(f, "\npacks:            {}", Plain(rows)))?;
        self.upload_urls.iter().try_for_each(|kind| write!(f, "\nupload URLs:      {}", Plain(kind)))?;
        self.storage_copied_at
            .iter()
            .try_for_each(|time| write!(f, "\nstorage copied:   {}", WholeSeconds(Plain(time))))
    }
}

impl Options {
    pub(super) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let Changed { stored: mut metadata, removed } = self.update_metadata(&mut session).await?;
        let repository = self.repository.0;
        if !self.unit.is_empty() {
            Box::pin(warn_of_unmatched_units(&repository, &self.unit, &mut session)).await;
        }
        let options =
            RepositoryOptions { inline_limit: self.inline_limit, event_retention_days: self.event_retention };
        let options = match options == RepositoryOptions::default() {
            true => session.client.get_options(GetOptions { repository }).await?,
            false => session.client.update_options(UpdateOptions { repository, options }).await?,
        };
        let view = OptionsView {
            inline_limit: options.inline_limit.unwrap_or(0),
            event_retention_days: options.event_days(),
            tables: metadata.remove(TABLES_KEY),
            units: Units::rules(&metadata),
            keys: RepositoryKeys::rules(&metadata).iter().map(ToString::to_string).collect(),
            packs: metadata.remove(PACKS_KEY),
            upload_urls: metadata.remove(upload_urls::KEY),
            storage_copied_at: metadata.remove(COPIED_AT_KEY),
        };
        session.console.show(&WithRemoved { view, removed }).await?;
        Ok(Exit::Done)
    }

    /// Sets the options that are kept in the repository's metadata, and returns all of that.
    async fn update_metadata(
        &self,
        session: &mut Session<'_>,
    ) -> Result<Changed<BTreeMap<String, String>>, Failure> {
        let repository = self.repository.0.clone();
        let mut set =
            BTreeMap::from_iter(self.upload_urls.clone().map(|kind| (upload_urls::KEY.to_owned(), kind)));
        set.extend(self.packs.clone().map(|rows| (PACKS_KEY.to_owned(), rows)));
        if let Some(CopiedAt(time)) = self.storage_copied_at {
            let time = time.unwrap_or_else(|| session.clock.now());
            set.insert(COPIED_AT_KEY.to_owned(), time.whole_seconds().to_string());
        }
        let set = with_tables(set, self.tables);
        if let Some(changed) = Box::pin(self.change_rules(set.clone(), session)).await? {
            return Ok(changed);
        }
        let stored = match set.is_empty() {
            true => session.client.get_repository_metadata(&repository).await?,
            false => {
                let request = UpdateRepositoryMetadata { repository, set, remove: Vec::new() };
                session.client.update_repository_metadata(request).await?
            }
        };
        Ok(Changed { stored, removed: Vec::new() })
    }

    /// Changes the units and the keys, and sets `also` with the first of them. Returns `None` if no option is about them.
    async fn change_rules(
        &self,
        mut also: BTreeMap<String, String>,
        session: &mut Session<'_>,
    ) -> Result<Option<Changed<BTreeMap<String, String>>>, Failure> {
        let (repository, manner) = (&self.repository.0, self.manner);
        let has_keys = self.no_keys || !self.key.is_empty() || !self.remove_key.is_empty();
        let has_units = self.no_units || !self.unit.is_empty() || !self.remove_unit.is_empty();
        let (mut units, mut keys) = (None, None);
        // The plan refuses an --add that has nothing to add.
        if has_units || (manner.add && !has_keys) {
            let set = Units { repository: repository.clone(), also: std::mem::take(&mut also) };
            let change = manner.change(self.unit.clone(), self.remove_unit.clone());
            units = Some(Plan::new(set, change, manner.yes, session).await?);
        }
        if has_keys {
            let set = RepositoryKeys { repository: repository.clone(), also };
            let change = manner.change(self.key.clone(), self.remove_key.clone());
            keys = Some(Plan::new(set, change, manner.yes, session).await?);
        }
        let earlier = match units {
            Some(plan) => Some(plan.apply(session).await?),
            None => None,
        };
        let Some(plan) = keys else { return Ok(earlier) };
        let Changed { stored, removed } = plan.apply(session).await?;
        let removed = earlier.into_iter().flat_map(|units| units.removed).chain(removed).collect();
        Ok(Some(Changed { stored, removed }))
    }
}
