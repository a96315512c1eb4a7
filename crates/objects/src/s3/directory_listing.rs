//! Listings of directory buckets, which are unordered and cannot start in the middle. The whole directory is
//! listed, sorted and cached while its pages are being requested.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::Mutex;
use tokio::time::Instant;

use super::bucket::S3Bucket;
use super::listing::read_page;
use crate::{ObjectError, ObjectMeta, Page};

/// Time for which a listing stays cached after a page of it was requested.
const KEPT: Duration = Duration::from_secs(60);

/// Maximum number of objects listed. Each takes about 200 bytes of memory.
const MOST: usize = 5_000_000;

/// The most recently requested listing of a bucket.
#[derive(Debug, Clone, Default)]
pub(super) struct Kept(Arc<Mutex<Option<Listing>>>);

#[derive(Debug)]
struct Listing {
    prefix: String,
    /// Sorted by key.
    objects: Vec<ObjectMeta>,
    used: Instant,
}

impl Kept {
    /// Returns a page of the objects whose keys start with `prefix`. A request for the first page refreshes
    /// the listing.
    pub(super) async fn page(
        &self,
        bucket: &S3Bucket,
        prefix: &str,
        after: Option<&str>,
        limit: usize,
    ) -> Result<Page<ObjectMeta>, ObjectError> {
        let mut kept = self.0.lock().await;
        let is_kept = kept.as_ref().is_some_and(|listing| listing.prefix == prefix);
        if after.is_none() || !is_kept {
            let objects = all(bucket, prefix).await?;
            if kept.is_none() {
                tokio::spawn(self.clone().drop_unused());
            }
            *kept = Some(Listing { prefix: prefix.to_owned(), objects, used: Instant::now() });
        }
        let listing = kept.as_mut().expect("it was listed");
        listing.used = Instant::now();
        let from = after.map_or(0, |after| listing.objects.partition_point(|object| *object.key <= *after));
        Ok(Page::of(listing.objects[from..].iter().cloned(), limit, |object| &object.key))
    }

    async fn drop_unused(self) {
        loop {
            tokio::time::sleep(KEPT).await;
            let mut kept = self.0.lock().await;
            if kept.as_ref().is_none_or(|listing| listing.used.elapsed() >= KEPT) {
                *kept = None;
                return;
            }
        }
    }
}

/// Returns all objects whose keys start with `prefix`, sorted by key.
async fn all(bucket: &S3Bucket, prefix: &str) -> Result<Vec<ObjectMeta>, ObjectError> {
    // A prefix must be a whole directory.
    let directory = prefix.rfind('/').map_or("", |end| &prefix[..=end]);
    let mut objects = Vec::new();
    let mut token = None;
    loop {
        let request = bucket.client().await.list_objects_v2().bucket(&bucket.bucket);
        let request =
            request.set_prefix(Some(directory.to_owned()).filter(|directory| !directory.is_empty()));
        let page = read_page(request.set_continuation_token(token), prefix).await?;
        objects.extend(page.objects.into_iter().filter(|object| object.key.starts_with(prefix)));
        if objects.len() > MOST {
            let rule = format!(
                "more than {MOST} objects of a directory bucket cannot be listed; name a directory in it"
            );
            return Err(ObjectError::InvalidRequest { key: prefix.to_owned(), rule });
        }
        token = page.next_token;
        if token.is_none() {
            objects.sort_unstable_by(|one, other| one.key.cmp(&other.key));
            return Ok(objects);
        }
    }
}
