//! Listings of directory buckets, which are unordered and cannot start in the middle. The whole directory is
//! listed, sorted and cached while its pages are being requested.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::bucket::S3Bucket;
use super::listing::{PageRequest, following_token};
use crate::{ObjectError, ObjectMeta, Page};

/// Time for which a listing stays cached after a page of it was requested.
const KEPT: Duration = Duration::from_secs(60);

/// Maximum number of objects listed, and cached in all. Each takes about 200 bytes of memory.
const MOST: usize = 5_000_000;

/// The recent listings of a bucket, the most recently requested first. Their prefixes do not overlap, so no page is
/// older than its first page.
#[derive(Debug, Clone, Default)]
pub(super) struct Kept(Arc<Mutex<Vec<Listing>>>);

#[derive(Debug)]
struct Listing {
    prefix: String,
    /// Sorted by key.
    objects: Vec<ObjectMeta>,
    used: Instant,
}

impl Kept {
    /// Returns a page of the objects whose keys start with `prefix`. A request for the first page refreshes
    /// the listing. Other pages also come from the listing of a shorter prefix.
    pub(super) async fn page(
        &self,
        bucket: &S3Bucket,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let mut kept = self.0.lock().await;
        let position = kept.iter().position(|listing| prefix.starts_with(&listing.prefix));
        if let Some(position) = position.filter(|_| after.is_some()) {
            kept[..=position].rotate_right(1);
        } else {
            let objects = all(bucket, prefix).await?;
            if kept.is_empty() {
                tokio::spawn(self.clone().drop_unused());
            }
            insert(&mut kept, Listing { prefix: prefix.to_owned(), objects, used: Instant::now() }, MOST);
        }
        let listing = &mut kept[0];
        listing.used = Instant::now();
        let from =
            listing.objects.partition_point(|object| *object.key < *prefix || Some(&*object.key) <= after);
        let objects = listing.objects[from..].iter().take_while(|object| object.key.starts_with(prefix));
        Ok(Page::of(objects.cloned(), limit, |object| &object.key))
    }

    async fn drop_unused(self) {
        loop {
            tokio::time::sleep(KEPT).await;
            let mut kept = self.0.lock().await;
            kept.retain(|listing| listing.used.elapsed() < KEPT);
            if kept.is_empty() {
                return;
            }
        }
    }
}

/// Puts a listing first. Removes those that overlap it, and the last ones beyond `most` objects.
fn insert(kept: &mut Vec<Listing>, new: Listing, most: usize) {
    let mut objects = new.objects.len();
    kept.retain(|old| !old.prefix.starts_with(&new.prefix) && !new.prefix.starts_with(&old.prefix));
    kept.retain(|old| {
        objects += old.objects.len();
        objects <= most
    });
    kept.insert(0, new);
}

/// Returns all objects whose keys start with `prefix`, sorted by key. It relies on no order of the store.
pub(super) async fn all(bucket: &S3Bucket, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
    let directory = match bucket.is_directory() {
        // A prefix must be a whole directory.
        true => prefix.rfind('/').map_or("", |end| &prefix[..=end]),
        false => prefix,
    };
    let mut objects = Vec::new();
    let mut token = None;
    loop {
        let request = PageRequest { prefix: directory, after: None, limit: None, token: token.as_deref() };
        let page = bucket.read_page(request).await.map_err(|error| match error {
            ObjectError::InvalidKey { .. } => error,
            error => error.renamed(prefix),
        })?;
        objects.extend(page.objects.into_iter().filter(|object| object.key.starts_with(prefix)));
        if objects.len() > MOST {
            let rule = format!(
                "more than {MOST} objects cannot be listed in a bucket that does not sort them; name a directory in it"
            );
            return Err(ObjectError::InvalidRequest { key: prefix.to_owned(), rule });
        }
        if !page.is_truncated && page.next_token.as_deref().is_none_or(str::is_empty) {
            objects.sort_unstable_by(|one, other| one.key.cmp(&other.key));
            objects.dedup_by(|one, other| one.key == other.key);
            return Ok(objects);
        }
        token = Some(following_token(prefix, token.as_deref(), page.next_token)?);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn listings_give_way_to_overlapping_and_to_newer_ones() {
        let object = ObjectMeta {
            key: String::new(),
            size: 0,
            etag: String::new(),
            write_tag: None,
            last_modified: 0,
            content_type: None,
        };
        let mut kept = Vec::new();
        for (prefix, objects, expected) in
            [("a/", 2, "a/"), ("b/", 2, "b/ a/"), ("a/x/", 1, "a/x/ b/"), ("a", 1, "a b/"), ("c/", 3, "c/ a")]
        {
            let objects = vec![object.clone(); objects];
            insert(&mut kept, Listing { prefix: prefix.to_owned(), objects, used: Instant::now() }, 5);
            let prefixes: Vec<&str> = kept.iter().map(|listing| &*listing.prefix).collect();
            assert_eq!(prefixes.join(" "), expected);
        }
    }
}
