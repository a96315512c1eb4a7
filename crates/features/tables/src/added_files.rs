//! Objects of the repository that a commit adds to a table, as `s3://REPOSITORY/REF/PATH`.
//!
//! Such a name changes its content with the branch, and the table's readers may have no right to it. So the object is copied into
//! the table's folder, and the commit's manifests are rewritten to name the copy. From then on it is a data file like any other.

use std::collections::{BTreeSet, HashMap};

use braid_boxed::boxed;
use braid_catalog::note_copies;
use braid_policy::{Action, Resource};
use braid_service::extend::{BucketLocation, open_object_data, resolve_upload_address};
use braid_service::{Caller, ObjectData, Service};
use braid_tables::Stamp;
use braid_tables::iceberg::{self, Copies, TableMetadata, canonical_uri};
use braid_types::erasure::DataRef;
use braid_types::{Code, Error, IdentityHasher, ObjectPath, Reason, RefExpression, Result};
use braid_wire::StatObject;
use futures::future::try_join_all;

use crate::named_files::{FileSubset, READ_AT_ONCE};
use crate::reach::Reach;

/// Maximum number of objects that one commit adds to a table.
const ADDED_FILES: usize = 10_000;

/// Rewrites a manifest or a manifest list.
type Relocation = fn(&[u8], &Copies, &Stamp) -> Result<Vec<u8>>;

/// The objects that one commit adds.
pub(super) struct AddedFiles<'a> {
    reach: &'a Reach,
    uris: BTreeSet<String>,
    /// The manifests that name them.
    manifests: Vec<String>,
}

/// An object that the writer may read.
struct Original {
    uri: String,
    data: ObjectData,
    /// The last part of its copy's URI. It is the same whenever this path is added with this content.
    name: String,
}

fn refused(uri: &str, reason: &str) -> Error {
    Error::new(Code::InvalidArgument, uri, format!("'{uri}' cannot be added to the table: {reason}"))
}

/// A failed condition on an original must not look like a conflict, which clients retry.
fn unusable(uri: &str, error: Error) -> Error {
    if error.is_retryable() || error.reason() == Some(Reason::Erased) {
        error
    } else {
        refused(uri, error.message())
    }
}

fn name_of_copy(path: &str, checksum: &str) -> String {
    let digest = hex::encode(&IdentityHasher::new().strings(&[path, checksum]).finish()[..16]);
    match path.rsplit_once('.') {
        Some((_, ending @ ("parquet" | "orc" | "avro"))) => format!("{digest}.{ending}"),
        _ => digest,
    }
}

impl<'a> AddedFiles<'a> {
    pub(super) fn new(reach: &'a Reach) -> Self {
        Self { reach, uris: BTreeSet::new(), manifests: Vec::new() }
    }

    fn bucket(&self) -> String {
        format!("s3://{}/", self.reach.repository.name)
    }

    /// Takes the objects of the repository out of a manifest's files.
    #[boxed]
    pub(super) async fn take_from(
        &mut self,
        files: &mut Vec<String>,
        manifest: &str,
        table: &TableMetadata,
    ) -> Result<()> {
        let (reach, bucket) = (self.reach, self.bucket());
        let uploads = resolve_upload_address(reach.namespace(), "data/");
        let is_in = |uri: &str, prefix: &str| canonical_uri(uri).starts_with(prefix) && !table.owns(uri);
        let mut objects: Vec<_> =
            files.extract_if(.., |uri| is_in(uri, &bucket) || is_in(uri, &uploads)).collect();
        // A file that the table has already keeps its name, because delete files may refer to it.
        if let (Some(version), false) = (&reach.loaded, objects.is_empty()) {
            let named = reach.files.named(reach.namespace(), version, FileSubset::Current).await?;
            objects.retain(|uri| !named.contains(uri));
        }
        if let Some(uri) = objects.iter().find(|uri| is_in(uri, &uploads)) {
            return Err(refused(
                uri,
                &format!("GC may delete the data at a physical address: name it as '{bucket}REF/PATH'"),
            ));
        }
        self.manifests.extend(objects.first().map(|_| manifest.to_owned()));
        self.uris.extend(objects);
        if self.uris.len() > ADDED_FILES {
            let message = format!(
                "a commit can add {ADDED_FILES} files of the repository to a table: make several commits"
            );
            return Err(Error::new(Code::LimitExceeded, &reach.path, message));
        }
        Ok(())
    }

    /// Copies the objects, and makes the snapshots with these new manifest lists name the copies.
    #[boxed]
    pub(super) async fn copy_into(
        &self,
        table: &mut TableMetadata,
        lists: &[String],
        service: &Service,
        caller: &Caller,
    ) -> Result<()> {
        let (uris, mut originals) = (Vec::from_iter(&self.uris), Vec::new());
        for group in uris.chunks(READ_AT_ONCE) {
            let lookups: Vec<_> = group.iter().map(|uri| self.original(service, caller, uri)).collect();
            originals.extend(try_join_all(lookups).await?);
        }
        if originals.is_empty() {
            return Ok(());
        }
        let (mut affected, mut beside) = (Vec::new(), BTreeSet::new());
        for list in lists {
            let manifests = BTreeSet::from_iter(self.reach.uris_in(table, list, iceberg::manifests).await?);
            if self.manifests.iter().any(|manifest| manifests.contains(manifest)) {
                affected.push(list.clone());
                beside.extend(manifests);
            }
        }
        self.refuse_repeats(table, &Vec::from_iter(beside), &originals).await?;
        let mut files = Copies::new();
        for group in originals.chunks(READ_AT_ONCE) {
            let copies: Vec<_> = group.iter().map(|original| self.copy(service, original)).collect();
            files.extend(try_join_all(copies).await?);
        }
        let manifests = self.rewrite(&self.manifests, iceberg::relocate_data_files, &files).await?;
        table
            .relocate_manifest_lists(&self.rewrite(&affected, iceberg::relocate_manifests, &manifests).await?)
    }

    #[boxed]
    async fn original(&self, service: &Service, caller: &Caller, uri: &str) -> Result<Original> {
        let (repository, canonical) = (self.reach.repository.name.clone(), canonical_uri(uri));
        let (reference, path) = canonical[self.bucket().len()..]
            .split_once('/')
            .ok_or_else(|| refused(uri, "it has no path after its ref"))?;
        let (reference, path) = (RefExpression::parse(reference)?, ObjectPath::existing(path)?);
        let needed =
            Action::ReadObject.on(Resource::Object(repository.as_str(), reference.base(), path.as_str()));
        service.require(&caller.principal, "table.commit_tables", &[needed])?;
        let data = open_object_data(service, caller, StatObject { repository, reference, path })
            .await
            .map_err(|error| unusable(uri, error))?;
        data.refuse_erased()?;
        let name = name_of_copy(data.object.path.as_str(), &data.object.entry.checksum);
        Ok(Original { uri: uri.to_owned(), data, name })
    }

    /// Clients refuse to add a file twice, but cannot recognise its copy in these manifests.
    #[boxed]
    async fn refuse_repeats(
        &self,
        table: &TableMetadata,
        manifests: &[String],
        originals: &[Original],
    ) -> Result<()> {
        let by_name: HashMap<_, _> =
            originals.iter().map(|original| (&*original.name, &original.uri)).collect();
        for group in manifests.chunks(READ_AT_ONCE) {
            let reads: Vec<_> =
                group.iter().map(|uri| self.reach.uris_in(table, uri, iceberg::data_files)).collect();
            for file in try_join_all(reads).await?.iter().flatten() {
                if let Some(uri) = file.rsplit('/').next().and_then(|name| by_name.get(name)) {
                    return Err(refused(uri, &format!("it was added before, as '{file}'")));
                }
            }
        }
        Ok(())
    }

    /// Returns an item of [`Copies`].
    #[boxed]
    async fn copy(&self, service: &Service, original: &Original) -> Result<(String, (String, u64))> {
        let (reach, Original { uri, data, name }) = (self.reach, original);
        let copy = reach.folder.new_data_file(reach.namespace(), name, &reach.files.stamp());
        let target = BucketLocation::at(&*service.stores, &copy)?;
        let source = DataRef::of(reach.namespace(), &data.object.entry);
        let copied = DataRef { namespace: reach.namespace(), ..DataRef::at(&copy, source.size, "") };
        note_copies(&service.catalog, &[source], copied).await?;
        data.copy(&target, None).await.map_err(|error| unusable(uri, error.about(uri)))?;
        Ok((uri.clone(), (copy, data.object.entry.size)))
    }

    /// Writes a copy of each file that names the copies `named`.
    #[boxed]
    async fn rewrite(&self, uris: &[String], relocate: Relocation, named: &Copies) -> Result<Copies> {
        let (files, namespace, mut copies) = (&self.reach.files, self.reach.namespace(), Copies::new());
        for uri in uris {
            let stamp = files.stamp();
            let content = relocate(&files.read(namespace, uri).await?, named, &stamp)?;
            let (copy, size) = (self.reach.folder.new_avro_file(namespace, &stamp), content.len() as u64);
            files.write(namespace, &copy, content.into()).await?;
            copies.insert(uri.clone(), (copy, size));
        }
        Ok(copies)
    }
}
