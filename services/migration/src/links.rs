//! Committed links whose address lakeFS decodes, such as `s3://lake/my%20file.csv`.
//!
//! Trees do not say whether an address in S3 is encoded, and imports store keys as they are. Braid therefore never decodes one, and
//! cannot read such a link. An uncommitted one is copied from lakeFS's API, which has decoded it.

use std::collections::BTreeSet;

use braid_boxed::boxed;
use braid_catalog::{
    DiffCursorItem, DiffQuery, DiffRequest, ListRequest, Listing, Object, SystemScope, diff_refs,
    open_object_cursor,
};
use braid_objects::{ObjectError, StorageUri, split_address};
use braid_policy::PathFilter;
use braid_types::{CommitId, DiffMode, PathPrefix, RefExpression, Result, blob_url};
use percent_encoding::percent_decode_str;

use crate::repository::{Contents, Reader};
use crate::{Destination, refusal};

/// The number of entries that are read at once.
const BATCH: usize = 1000;

/// The search ends when it has found so many.
const NAMED: usize = 5;

/// Returns the address at which lakeFS reads, if that is another. It decodes only what it would have encoded in the same way.
pub(crate) fn decode_as_lakefs(address: &str) -> Option<String> {
    let rest = address.strip_prefix("s3://").filter(|rest| rest.contains('%'))?;
    let decoded = percent_decode_str(rest).decode_utf8().ok()?;
    let encoded = blob_url::in_entry(format!("{}{decoded}", blob_url::SCHEME));
    (encoded.strip_prefix(blob_url::SCHEME) == Some(rest)).then(|| format!("s3://{decoded}"))
}

/// Fails if a branch or a tag of a copy has such a link. It reads the default branch's tree, and of the others the objects
/// whose contents differ from it.
#[boxed]
pub(crate) async fn refuse_unreadable(
    reader: Reader<'_>,
    copy: &Destination,
    contents: &Contents,
) -> Result<()> {
    let (outline, name) = (&contents.outline, &contents.repository.name);
    let Some(&base) = outline.branches.get(&contents.repository.default_branch) else { return Ok(()) };
    let (catalog, left) = (copy.catalog(), RefExpression::parse(&base.to_hex())?);
    let mut search = Search { reader, copy, found: BTreeSet::new() };
    let all = ListRequest {
        prefix: PathPrefix::new("")?,
        delimiter: String::new(),
        after: String::new(),
        arrival: None,
    };
    let mut cursor = open_object_cursor(catalog, &SystemScope, &PathFilter::ALL, name, &left, &all).await?;
    while search.found.len() < NAMED
        && let items = cursor.next_items(BATCH).await?
        && !items.is_empty()
    {
        for item in items {
            if let Listing::Object(object) = item
                && decode_as_lakefs(&object.entry.address).is_some()
            {
                search.examine(base, &object).await?;
            }
        }
    }
    let heads: BTreeSet<CommitId> = outline.branches.values().chain(outline.tags.values()).copied().collect();
    for head in heads.into_iter().filter(|head| *head != base) {
        let (left, right) = (left.clone(), RefExpression::parse(&head.to_hex())?);
        let request = DiffRequest { left, right, mode: DiffMode::TwoDot, query: DiffQuery::default() };
        let mut differences = diff_refs(catalog, &SystemScope, &PathFilter::ALL, name, &request).await?;
        while let Some(DiffCursorItem::Path(side)) = differences.next().await? {
            if let Some(object) =
                side.right.filter(|object| decode_as_lakefs(&object.entry.address).is_some())
            {
                search.examine(head, &object).await?;
            }
        }
    }
    if search.found.is_empty() {
        return Ok(());
    }
    let more = if search.found.len() == NAMED { ", and perhaps more" } else { "" };
    Err(refusal(format!(
        "it has committed links whose addresses lakeFS decodes, and Braid does not: {}{more}. Copy each object in the bucket to the key \
         that is spelled as its address",
        Vec::from_iter(search.found).join(", ")
    )))
}

struct Search<'a> {
    reader: Reader<'a>,
    copy: &'a Destination,
    found: BTreeSet<String>,
}

#[boxed]
impl Search<'_> {
    /// Notes an object that lakeFS can read, and Braid cannot.
    async fn examine(&mut self, commit: CommitId, object: &Object) -> Result<()> {
        let (address, path) = (&object.entry.address, object.path.as_str());
        let Some((bucket, key)) = split_address(address).filter(|_| self.found.len() < NAMED) else {
            return Ok(());
        };
        let Ok(bucket) = bucket.parse::<StorageUri>() else { return Ok(()) };
        let head = async { self.copy.stores.open(&bucket)?.head(&key).await };
        if matches!(head.await, Err(ObjectError::NotFound { .. } | ObjectError::Denied { .. }))
            && self.reader.lakefs.object(&self.reader.listed.name, &commit.to_hex(), path, 1).await?.is_some()
        {
            self.found.insert(format!("{path:?} at {address:?}"));
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::decode_as_lakefs;

    #[test]
    fn only_an_address_in_the_usual_encoding_is_decoded() {
        assert_eq!(
            decode_as_lakefs("s3://lake/my%20caf%C3%A9.csv").as_deref(),
            Some("s3://lake/my café.csv")
        );
        for kept in
            ["s3://lake/a", "s3://lake/100%", "s3://lake/t=0%200%3A0", "s3://lake/a b%20c", "data/a%20b"]
        {
            assert_eq!(decode_as_lakefs(kept), None, "{kept}");
        }
    }
}
