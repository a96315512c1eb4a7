//! Everything that shares the data of some versions, in all repositories.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::sync::atomic::AtomicU64;

use braid_boxed::boxed;
use braid_catalog::extend::{Context, is_gone};
use braid_catalog::{DataStore, RepositoryRecord, list_all_repositories};
use braid_packs::DataVersion;
use braid_types::erasure::DataId;
use braid_types::{Code, Error, RepositoryName, Result, inline, limits};

use crate::finder::Finder;
use crate::holders::HoldingRef;
use crate::search::VersionSearch;
use crate::sources::SourceReader;
use crate::wanted::WantedData;

/// All that an erasure affects. Addresses are full URIs, or [`inline::PREFIX`] alone.
#[derive(Debug, Default)]
pub(crate) struct Sharing {
    /// The selected data and its copies.
    pub data: HashMap<DataId, SharedData>,
    /// The repositories that have or store any of it. That of the selection is the first.
    pub repositories: Vec<AffectedRepository>,
    /// The first objects of the selection's repository that have equal content in other data.
    pub duplicates: BTreeSet<DataVersion>,
    /// Other data from which selected data was copied, directly or not, with its storage namespace.
    pub originals: BTreeMap<DataId, (String, DataVersion)>,
    /// The other copies of the `originals`, with their storage namespaces. Each has the checksum of its original.
    pub siblings: BTreeMap<DataId, (String, DataVersion)>,
    /// All checksums that entries have for the address and size of a selected imported file. Some may be those of a file that it replaced.
    pub imported_checksums: HashMap<(String, u64), BTreeSet<String>>,
}

/// One piece of data.
#[derive(Debug, Default)]
pub(crate) struct SharedData {
    /// Whether Braid copied selected data into it.
    pub is_copy: bool,
    /// The repository whose upload it is. Only such a file may be deleted.
    pub owner: Option<RepositoryName>,
    /// For inline data, the [name of its copies](inline::copy_name).
    pub inline_copy: Option<String>,
}

/// What an erasure affects in one repository.
#[derive(Debug)]
pub(crate) struct AffectedRepository {
    /// The repository.
    pub repository: RepositoryRecord,
    /// Its versions. A copy that no path has had has an empty one.
    pub objects: Vec<DataVersion>,
    /// The refs that have any of them.
    pub refs: Vec<HoldingRef>,
}

pub(super) fn without_content(version: DataVersion) -> DataVersion {
    match version.address.starts_with(inline::PREFIX) {
        true => DataVersion { address: inline::PREFIX.to_owned(), ..version },
        false => version,
    }
}

pub(super) fn check_count(count: usize, most: usize, what: &str) -> Result<()> {
    if count <= most {
        return Ok(());
    }
    let message =
        format!("the erasure would cover more than {most} {what}: select less, and erase in several steps");
    Err(Error::new(Code::LimitExceeded, "selection", message))
}

/// Returns all wanted versions that a repository has ever had, in order. One that GC has forgotten has no address.
/// `progress` counts the entries that are read.
#[boxed]
pub(crate) async fn list_data_versions(
    context: &Context,
    repository: &RepositoryRecord,
    wanted: &WantedData,
    progress: &AtomicU64,
) -> Result<Vec<DataVersion>> {
    let mut found = BTreeSet::new();
    let mut visit = |version| {
        found.insert(without_content(version));
        check_count(found.len(), limits::ERASED_OBJECTS, "versions of objects")
    };
    visit_versions(context, repository, wanted, progress, &mut visit).await?;
    Ok(found.into_iter().collect())
}

/// Calls `visit` with each of those versions, at least once, and with the bytes of inline ones.
#[boxed]
pub(crate) async fn visit_versions(
    context: &Context,
    repository: &RepositoryRecord,
    wanted: &WantedData,
    progress: &AtomicU64,
    visit: &mut (dyn FnMut(DataVersion) -> Result<()> + Send + Sync + '_),
) -> Result<()> {
    let reader = SourceReader { context, repository, ranges: context.ranges(repository).await?, progress };
    VersionSearch { reader: &reader, wanted, visit: &mut |version| visit(version) }.run().await
}

/// Finds all that shares the data of some versions of the repository `home`.
#[boxed]
pub(crate) async fn find_sharing(
    context: &Context,
    home: &RepositoryRecord,
    selected: &[DataVersion],
    store: &dyn DataStore,
    progress: &AtomicU64,
) -> Result<Sharing> {
    let mut repositories = list_all_repositories(context).await?;
    repositories.retain(|repository| repository.name != home.name);
    repositories.insert(0, home.clone());
    let mut finder = Finder::new(context, home, progress);
    for repository in &repositories {
        // A repository that this server cannot reach owns nothing that it could delete.
        let places = store.own_places(&repository.storage_namespace).unwrap_or_default();
        finder.owners.extend(places.into_iter().map(|place| (place, repository.name.clone())));
    }
    finder.add_with_copies(selected).await?;
    for repository in &repositories {
        let known = if repository.id == home.id { selected } else { &[] };
        match finder.search(repository, known).await {
            Err(error) if repository.id == home.id || error.code() == Code::LimitExceeded => {
                return Err(error);
            }
            Err(error) if !is_gone(&context.snapshot().await?, repository).await? => {
                let message =
                    format!("cannot tell whether repository '{}' shares the data: {error}", repository.name);
                return Err(Error::new(error.code(), error.subject(), message));
            }
            _ => {}
        }
    }
    Ok(finder.finish())
}
