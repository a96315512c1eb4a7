//! Comparing a copy, as Braid's readers see it, with what lakeFS has answered.

use std::collections::BTreeMap;

use braid_boxed::boxed;
use braid_catalog::{
    Catalog, ListRequest, Listing, NameFilter, PageRequest, SystemScope, list_branches, list_objects,
    list_tags,
};
use braid_objects::{ByteRange, StorageUri, Stores, join_address, split_address};
use braid_policy::PathFilter;
use braid_types::{
    BranchName, CommitId, Entry, ObjectPath, PathPrefix, RefExpression, RepositoryName, Result,
};

use crate::repository::{Changes, Contents, PathSearch, Reader};
use crate::{all_pages, links, refusal};

/// The number of committed objects of the default branch whose entries are compared.
const COMMITTED: usize = 100;
/// Of these, and of the uncommitted ones, the contents of so many are compared, up to so many bytes.
const SAMPLES: usize = 2;
const SAMPLE_BYTES: u64 = 1 << 20;

pub(crate) struct Verification<'a> {
    pub(crate) reader: Reader<'a>,
    pub(crate) catalog: &'a Catalog,
    pub(crate) stores: &'a dyn Stores,
    pub(crate) contents: &'a Contents,
    /// Whether lakeFS may have changed since it was read. Its refs and uncommitted objects may then differ.
    pub(crate) is_live: bool,
}

/// The result of a verification.
pub(crate) struct Compared {
    /// The number of objects whose contents were compared.
    pub(crate) samples: usize,
    /// Whether nothing has differed, which only a live lakeFS excuses.
    pub(crate) is_exact: bool,
}

#[boxed]
impl Verification<'_> {
    /// Compares every ref, every uncommitted change and a sample of contents.
    pub(crate) async fn run(&self) -> Result<Compared> {
        let Contents { outline, repository, .. } = self.contents;
        let (branches, has_same_refs) = self.compare_refs().await?;
        if !has_same_refs && !self.is_live {
            return Err(differs("a branch or a tag"));
        }
        let mut uncommitted = Vec::new();
        for (branch, changes) in &repository.changes {
            if branches.contains_key(branch) {
                self.compare_entries(branch.as_str(), changes).await?;
                uncommitted.extend(changes.iter().map(|change| (branch.as_str(), change)));
            }
        }
        let head = outline
            .branches
            .get(&repository.default_branch)
            .ok_or_else(|| differs("the default branch"))?
            .to_hex();
        let committed = self.reader.first_objects(&head, COMMITTED).await?;
        self.compare_entries(&head, &committed).await?;
        let mut compared = Compared { samples: 0, is_exact: has_same_refs };
        for objects in [uncommitted, committed.iter().map(|change| (&*head, change)).collect()] {
            let objects: Vec<_> = objects
                .into_iter()
                .filter_map(|(at, (path, entry))| {
                    Some((at, path, entry.as_ref().filter(|entry| entry.size > 0)?))
                })
                .collect();
            for (at, path, entry) in objects.iter().step_by(objects.len().div_ceil(SAMPLES).max(1)) {
                match self.compare_content(at, path, entry).await? {
                    Some(false) if self.is_live && *at != head => compared.is_exact = false,
                    Some(false) => {
                        return Err(differs(&format!("the content of {:?} in '{at}'", path.as_str())));
                    }
                    is_equal => compared.samples += usize::from(is_equal.is_some()),
                }
            }
        }
        Ok(compared)
    }

    /// Returns the branches of the copy, and whether all its refs are those of the outline.
    async fn compare_refs(&self) -> Result<(BTreeMap<BranchName, CommitId>, bool)> {
        let (name, names) = (self.name(), NameFilter { hidden: true, ..NameFilter::from("") });
        let branches =
            all_pages(|page| Box::pin(async move { list_branches(self.catalog, name, names, &page).await }));
        let branches: BTreeMap<_, _> =
            branches.await?.into_iter().map(|branch| (branch.name, branch.head)).collect();
        let tags =
            all_pages(|page| Box::pin(async move { list_tags(self.catalog, name, names, &page).await }));
        let tags: BTreeMap<_, _> = tags.await?.into_iter().map(|tag| (tag.name, tag.commit)).collect();
        let is_same = branches == self.contents.outline.branches && tags == self.contents.outline.tags;
        Ok((branches, is_same))
    }

    async fn compare_entries(&self, reference: &str, expected: &Changes) -> Result<()> {
        let paths: Vec<&str> = expected.iter().map(|(path, _)| path.as_str()).collect();
        let (mut search, mut found, at) =
            (PathSearch::new(&paths), BTreeMap::new(), RefExpression::parse(reference)?);
        while let Some((after, size)) = search.next_page() {
            let list =
                ListRequest { prefix: PathPrefix::new("")?, delimiter: String::new(), after, arrival: None };
            let page = list_objects(
                self.catalog,
                &SystemScope,
                &PathFilter::ALL,
                self.name(),
                &at,
                &list,
                &PageRequest { size, unpinned: true, ..PageRequest::default() },
            )
            .await?;
            let objects: Vec<_> = page
                .items
                .into_iter()
                .filter_map(|item| if let Listing::Object(object) = item { Some(object) } else { None })
                .collect();
            search.passed(
                objects.last().filter(|_| !page.next_token.is_empty()).map(|last| last.path.as_str()),
            );
            let wanted =
                objects.into_iter().filter(|object| paths.binary_search(&object.path.as_str()).is_ok());
            found.extend(wanted.map(|object| (object.path, object.entry)));
        }
        // lakeFS shows a content type for an entry that has none, times in seconds, and some addresses decoded.
        let facts = |entry: &Entry| {
            let mut address = self.address(entry);
            while let Some(decoded) = links::decode_as_lakefs(&address) {
                address = decoded;
            }
            (address, entry.size, entry.checksum.clone(), entry.metadata.clone(), entry.mtime.seconds)
        };
        match expected.iter().find(|(path, entry)| found.get(path).map(facts) != entry.as_ref().map(facts)) {
            Some((path, _)) => Err(differs(&format!("{:?} in '{reference}'", path.as_str()))),
            None => Ok(()),
        }
    }

    /// Returns whether the contents are equal; `None` if lakeFS has none, because it was deleted from its bucket.
    async fn compare_content(
        &self,
        reference: &str,
        path: &ObjectPath,
        entry: &Entry,
    ) -> Result<Option<bool>> {
        let bytes = entry.size.min(SAMPLE_BYTES);
        let Some(expected) =
            self.reader.lakefs.object(self.name().as_str(), reference, path.as_str(), bytes).await?
        else {
            return Ok(None);
        };
        let address = self.address(entry);
        let unreadable = |cause: String| {
            refusal(format!(
                "Braid cannot read {:?} at '{address}', which lakeFS can: {cause}",
                path.as_str()
            ))
        };
        let (bucket, key) = split_address(&address)
            .ok_or_else(|| unreadable("it is neither in S3 nor in Azure".to_owned()))?;
        let bucket = bucket.parse::<StorageUri>().map_err(|error| unreadable(error.to_string()))?;
        let found = async { self.stores.open(&bucket)?.get(&key, Some(ByteRange::Span(0, bytes))).await };
        Ok(Some(found.await.map_err(|error| unreadable(error.to_string()))? == expected))
    }
}

impl Verification<'_> {
    fn name(&self) -> &RepositoryName {
        &self.contents.repository.name
    }

    fn address(&self, entry: &Entry) -> String {
        let address =
            entry.address_type.resolve(&self.contents.repository.storage_namespace, &entry.address).concat();
        // A link may have encoded its key in another way.
        split_address(&address).map(|(bucket, key)| join_address(bucket, &key)).unwrap_or(address)
    }
}

fn differs(what: &str) -> braid_types::Error {
    refusal(format!("{what} differs between lakeFS and Braid: stop lakeFS's writes, and run this again"))
}
