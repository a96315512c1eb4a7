//! `cp`: copying an object or a directory without copying its data.

use std::fmt;

use braid_client::{
    Apply, ApplyOperation, ApplyResult, Client, Copy, CopyObject, ListItem, Object, ObjectMetadata,
    Operation, StreamObjects,
};
use braid_types::erasure::Tombstone;
use braid_types::limits::PAGE_ITEMS;
use braid_types::{BranchName, Code, Error, ObjectPath, PathPrefix, RefExpression, check_downloadable};
use clap::Args;
use futures::{StreamExt, TryStreamExt};
use serde::Serialize;

use crate::address::{BranchTreeAddress, TreeAddress, directory, never_local};
use crate::arguments::{Pair, etag, map, pair};
use crate::commands::mv::object_destination;
use crate::commands::unmatched::warn_of_hiding_object;
use crate::console::Console;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Plain, Size};

/// Arguments of `cp`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid cp braid://lake/main/data/a.csv braid://lake/main/data/b.csv
  braid cp braid://lake/v1.0/data/a.csv braid://lake/main/old/
  braid cp braid://lake/v1.0/data/ braid://lake/main/old/data/
  braid cp braid://lake/main/a.csv braid://lake/main/a.csv --meta color=red

The data is not copied: both paths share it. The source may be at any ref of the repository; on a branch it includes uncommitted
changes. The copy keeps the object's name if the destination is a directory, or ends in a slash.

A source that ends in a slash is a directory, and its contents are copied to the destination. Without a slash it is the object at that
path or, if there is none, the directory. Objects at the same paths are overwritten, and the destination's others stay. Each
transaction copies up to 1,000 objects.")]
pub struct Cp {
    /// braid://repository/ref/path
    #[arg(value_parser = never_local::<RefExpression>)]
    source: TreeAddress,

    /// braid://repository/branch/path, in the same repository
    #[arg(value_parser = never_local::<BranchName>)]
    destination: BranchTreeAddress,

    /// Needed only to copy all objects of a ref
    #[arg(long, short)]
    recursive: bool,

    /// Metadata of the copy as key=value (repeatable), instead of the source's
    #[arg(long = "meta", value_name = "KEY=VALUE", value_parser = pair, allow_hyphen_values = true)]
    metadata: Vec<Pair>,

    /// Never overwrite an object: skip these objects of a directory, refuse a single one
    #[arg(long, visible_alias = "no-overwrite", conflicts_with_all = ["if_etag", "if_generation"])]
    if_absent: bool,

    /// Fail unless the object at the destination has this etag (see `braid stat`)
    #[arg(long, value_name = "ETAG", value_parser = etag)]
    if_etag: Option<String>,

    /// Fail unless the object at the destination has this generation (see `braid stat`), 0 for no object
    #[arg(long, value_name = "N", conflicts_with = "if_etag")]
    if_generation: Option<u64>,
}

impl Cp {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        self.check()?;
        if self.source.is_written_as_directory() {
            return Box::pin(self.copy_into_directory(&mut session)).await;
        }
        match self.copy_object(&session.client).await {
            Ok(copied) => session.console.report(&copied).await.map(|()| Exit::Done),
            Err(error) if self.source.may_be_directory(&error, &session.client).await => {
                Box::pin(self.copy_into_directory(&mut session)).await
            }
            Err(error) => Err(error.into()),
        }
    }

    async fn copy_into_directory(self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let destination = self.destination.read()?;
        let exit = self.copy_directory(session).await?;
        warn_of_hiding_object(&destination, session).await;
        Ok(exit)
    }

    fn check(&self) -> Result<(), Failure> {
        let Self { source, destination, .. } = self;
        if source.repository != destination.repository {
            let message = format!("'{source}' and '{destination}' must be in the same repository");
            return Err(Failure::Usage(message));
        }
        if source.path.is_empty() && !self.recursive {
            return Err(Failure::Usage(format!("'{source}' has no path; -r copies all its objects")));
        }
        Ok(())
    }

    async fn copy_object(&self, client: &Client) -> Result<CopiedView, Error> {
        let (source, destination) = (&self.source, self.destination.as_typed(client).await?);
        let request = CopyObject {
            repository: source.repository.clone(),
            reference: source.reference.clone(),
            source: ObjectPath::existing(source.path.as_str())?,
            branch: destination.reference.clone(),
            path: ObjectPath::new(object_destination(source.path.as_str(), destination.path.as_str()))?,
            metadata: self.new_metadata(),
            if_absent: self.if_absent,
            if_etag: self.if_etag.clone(),
            if_generation: self.if_generation,
        };
        let object = client.copy_object(request).await?;
        let to = format!("braid://{}/{}/{}", destination.repository, destination.reference, object.path);
        Ok(CopiedView { copied: source.to_string(), to })
    }

    fn new_metadata(&self) -> Option<ObjectMetadata> {
        (!self.metadata.is_empty()).then(|| ObjectMetadata { entries: map(self.metadata.clone()) })
    }
}

/// Result of a copy.
#[derive(Serialize)]
struct CopiedView {
    copied: String,
    to: String,
}

impl fmt::Display for CopiedView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "copied {} to {}", Plain(&self.copied), Plain(&self.to))
    }
}

// `cp` of a directory: one listing of the source, and one transaction for each batch of its objects.

/// A copy of a directory in progress.
struct Copying<'a> {
    options: &'a Cp,
    client: Client,
    source: TreeAddress,
    destination: BranchTreeAddress,
    totals: Totals,
}

/// The copy of one object.
struct Planned {
    copy: Copy,
    /// The checksum with which the source was listed.
    checksum: String,
}

#[derive(Default, Serialize)]
struct Totals {
    objects: u64,
    bytes: u64,
    skipped: u64,
    /// Objects that cannot be copied, if there are any.
    #[serde(skip_serializing_if = "Option::is_none")]
    erased: Option<u64>,
}

impl Cp {
    async fn copy_directory(&self, session: &mut Session<'_>) -> Result<Exit, Failure> {
        let source = TreeAddress { path: directory(&self.source.path)?, ..self.source.clone() };
        let destination =
            BranchTreeAddress { path: directory(&self.destination.path)?, ..self.destination.clone() };
        let names = CopiedView { copied: source.to_string(), to: destination.to_string() };
        let client = session.client.clone();
        let mut copying = Copying { options: self, client, source, destination, totals: Totals::default() };
        copying.check().await?;
        copying.source.reference = copying
            .client
            .pin(&copying.source.repository, &copying.source.reference, &copying.source.path)
            .await?;
        let copied = copying.copy_all(&Spinner::start(session.console), session.console).await;
        session.console.bar.finish_and_clear();
        let totals = copying.totals;
        if copied.is_err() && totals.objects > 0 {
            session.console.note(format_args!("copied {totals} before this failed"));
        }
        copied?;
        let exit = if totals.erased.is_some() { Exit::Partial } else { Exit::Done };
        session.console.report(&DirectoryView { names, totals }).await?;
        Ok(exit)
    }
}

impl Copying<'_> {
    async fn check(&self) -> Result<(), Failure> {
        if self.destination.path != self.source.path {
            check_downloadable(self.destination.path.as_str())?;
        }
        let typed = &self.options.source;
        let exists = match self.has_objects(&self.source.path).await {
            // A user who may not list has asked for an object, and that is missing.
            Err(error) if error.code() == Code::PermissionDenied && typed.path != self.source.path => false,
            found => found?,
        };
        if !exists {
            let message = format!("there is no object or directory '{typed}'");
            return Err(Error::new(Code::ObjectNotFound, typed.path.as_str(), message).into());
        }
        if self.options.if_etag.is_some() || self.options.if_generation.is_some() {
            let message = format!(
                "--if-etag and --if-generation are for a single object, and '{typed}' is a directory"
            );
            return Err(Failure::Usage(message));
        }
        if self.writes_into_source().await? {
            let branch = &self.destination.reference;
            let message =
                format!("the copy would change its source '{typed}': commit, and copy from '{branch}@'");
            return Err(Error::new(Code::IntoItself, typed.path.as_str(), message).into());
        }
        Ok(())
    }

    /// Returns whether a copy would land in the source, where a later one could read it in place of the original.
    async fn writes_into_source(&self) -> Result<bool, Error> {
        if self.source.reference.text().trim_end_matches('$') != self.destination.reference.as_str() {
            return Ok(false);
        }
        let (from, to) = (self.source.path.as_str(), self.destination.path.as_str());
        if to.starts_with(from) {
            return Ok(true);
        }
        // From `a/b/` to `a/`, only what is in `a/b/b/` lands in `a/b/`.
        match from.strip_prefix(to) {
            Some(below) => self.has_objects(&PathPrefix::new(format!("{from}{below}"))?).await,
            None => Ok(false),
        }
    }

    async fn has_objects(&self, prefix: &PathPrefix) -> Result<bool, Error> {
        let mut items = self.client.stream_objects(self.listing(prefix));
        Ok(items.try_next().await?.is_some())
    }

    fn listing(&self, prefix: &PathPrefix) -> StreamObjects {
        let TreeAddress { repository, reference, .. } = self.source.clone();
        StreamObjects { repository, reference, prefix: prefix.clone(), delimiter: None, after: None }
    }

    async fn copy_all(&mut self, spinner: &Spinner, console: &mut Console) -> Result<(), Error> {
        let mut batches = self.client.stream_objects(self.listing(&self.source.path)).chunks(PAGE_ITEMS);
        while let Some(items) = batches.next().await {
            let mut copies = Vec::with_capacity(items.len());
            for item in items {
                if let Ok(ListItem::Object(object)) = &item
                    && let Some(tombstone) = Tombstone::of_address(&object.entry.address)
                {
                    console.say(&format_args!(
                        "failed: {}",
                        Plain(tombstone.error(object.path.as_str()).message())
                    ));
                    *self.totals.erased.get_or_insert(0) += 1;
                    continue;
                }
                copies.extend(self.copy_of(item?)?);
            }
            self.apply(copies).await?;
            spinner.set_message(&self.totals);
        }
        Ok(())
    }

    /// Returns `None` for the marker of a directory that is copied to the root, which has no marker.
    fn copy_of(&self, item: ListItem) -> Result<Option<Planned>, Error> {
        let ListItem::Object(object) = item else { return Ok(None) };
        let below = &object.path.as_str()[self.source.path.as_str().len()..];
        let path = format!("{}{below}", self.destination.path);
        if path.is_empty() {
            return Ok(None);
        }
        let copy = Copy {
            reference: Some(self.source.reference.clone()),
            path: ObjectPath::new(path)?,
            source: object.path,
            metadata: self.options.new_metadata(),
            if_absent: self.options.if_absent,
            if_etag: None,
            if_generation: None,
        };
        Ok(Some(Planned { copy, checksum: object.entry.checksum }))
    }

    async fn apply(&mut self, mut copies: Vec<Planned>) -> Result<(), Error> {
        if self.options.if_absent && !copies.is_empty() {
            copies = self.without_present(copies).await?;
        }
        if copies.is_empty() {
            return Ok(());
        }
        let operation = |planned: &Planned| ApplyOperation {
            repository: self.destination.repository.clone(),
            branch: self.destination.reference.clone(),
            operation: Operation::Copy(planned.copy.clone()),
        };
        let request = Apply { preconditions: Vec::new(), operations: copies.iter().map(operation).collect() };
        let mut changed = None;
        for (planned, result) in copies.into_iter().zip(self.client.apply(request).await?) {
            let ApplyResult::Put(Object { entry, .. }) = result else { continue };
            self.totals.objects += 1;
            self.totals.bytes += entry.size;
            // A source that could not be pinned is read again by each transaction.
            changed = changed.or((entry.checksum != planned.checksum).then_some(planned.copy.source));
        }
        let Some(path) = changed else { return Ok(()) };
        let message = format!(
            "'{path}' was changed during the copy, so the destination has objects of two states: copy again, or from a commit"
        );
        Err(Error::new(Code::PreconditionFailed, path.as_str(), message))
    }

    async fn without_present(&mut self, copies: Vec<Planned>) -> Result<Vec<Planned>, Error> {
        let branch = RefExpression::parse(self.destination.reference.as_str())?;
        let paths = copies.iter().map(|planned| planned.copy.path.clone()).collect();
        let found = self.client.stat_objects(&self.destination.repository, &branch, paths).await?;
        self.totals.skipped += found.iter().flatten().count() as u64;
        Ok(copies.into_iter().zip(found).filter(|(_, found)| found.is_none()).map(|(copy, _)| copy).collect())
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} ({})", Count(self.objects, "object"), Size(self.bytes))?;
        if self.skipped > 0 {
            write!(f, ", skipped {}", self.skipped)?;
        }
        if let Some(erased) = self.erased {
            write!(f, ", without {erased} erased")?;
        }
        Ok(())
    }
}

#[derive(Serialize)]
struct DirectoryView {
    #[serde(flatten)]
    names: CopiedView,
    #[serde(flatten)]
    totals: Totals,
}

impl fmt::Display for DirectoryView {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.names, self.totals)
    }
}
