//! Parallel listing of one prefix. It is split into address intervals, a few of which are listed ahead of the
//! reader.
//!
//! Object stores return pages sequentially, each starting where the last one ended. So split points are found
//! first, one per directory in the prefix, and the intervals between them are listed concurrently. Split
//! points affect only speed, never the result: an interval starts after one and ends at the next, inclusive.

use std::collections::VecDeque;
use std::sync::Arc;

use braid_types::Result;
use futures::Stream;
use tokio::sync::mpsc;
use tokio::task::JoinSet;

use super::{ImportStore, Importable};

/// Number of intervals listed concurrently.
const AHEAD: usize = 8;

/// Maximum number of requests spent on finding split points.
const LOOKS: usize = 64;

/// The addresses between two split points.
#[derive(Debug, Clone, PartialEq, Eq)]
struct ListingInterval {
    after: Option<String>,
    /// The inclusive upper bound.
    until: Option<String>,
}

/// A page of a listing.
pub(super) type Page = Vec<Importable>;

/// Lists all objects whose addresses begin with `uri`, in order, in pages. At most `pages` pages are buffered
/// for each interval that is listed ahead.
pub(super) fn pages(
    store: Arc<dyn ImportStore>,
    uri: String,
    pages: usize,
) -> impl Stream<Item = Result<Page>> + Send {
    async_stream::try_stream! {
        let (cuts, first_pages) = cuts(&*store, &uri, pages * AHEAD).await?;
        let (mut left, mut first_pages) = (stretches(&cuts).into_iter(), first_pages.into_iter());
        // Dropping the stream aborts the tasks.
        let mut tasks = JoinSet::new();
        let mut listed = VecDeque::new();
        loop {
            while listed.len() < AHEAD && let Some(stretch) = left.next() {
                let (sender, receiver) = mpsc::channel(pages.max(1));
                tasks.spawn(list(Arc::clone(&store), uri.clone(), stretch, first_pages.next(), sender));
                listed.push_back(receiver);
            }
            let Some(mut next) = listed.pop_front() else { return };
            while let Some(page) = next.recv().await {
                yield page?;
            }
            while tasks.try_join_next().is_some() {}
        }
    }
}

/// Lists an interval for a reader, which may be dropped at any time.
async fn list(
    store: Arc<dyn ImportStore>,
    uri: String,
    ListingInterval { mut after, until }: ListingInterval,
    mut first_page: Option<Page>,
    reader: mpsc::Sender<Result<Page>>,
) {
    loop {
        let found = match first_page.take() {
            Some(page) => Ok(page),
            None => store.list(&uri, after.as_deref()).await,
        };
        let is_last = match &found {
            Ok(page) => {
                let last = page.last().map(|object| object.address.clone());
                let is_last = last.is_none() || (until.is_some() && last >= until);
                after = last;
                is_last
            }
            Err(_) => true,
        };
        let page = found.map(|mut page| {
            page.retain(|object| until.as_ref().is_none_or(|until| object.address <= *until));
            page
        });
        if reader.send(page).await.is_err() || is_last {
            return;
        }
    }
}

/// Finds split points for a prefix: the ends of its directories. The pages read on the way are the first
/// pages of the intervals; up to `kept` of them are returned too.
async fn cuts(store: &dyn ImportStore, uri: &str, kept: usize) -> Result<(Vec<String>, Vec<Page>)> {
    let (mut cuts, mut first_pages) = (Vec::<String>::new(), Vec::new());
    let (mut inside, mut page) = (uri.to_owned(), store.list(uri, None).await?);
    for _ in 0..LOOKS {
        let (Some(first), Some(last)) = (page.first(), page.last()) else { break };
        let Some(directory) = directory_after(&inside, &last.address) else {
            // These objects are not in a subdirectory, so the rest is one interval.
            break;
        };
        let cut = end_of(&directory);
        if cuts.last().is_some_and(|before| *before >= cut) {
            break;
        }
        let next = store.list(uri, Some(&cut)).await?;
        if cuts.is_empty() && first.address.starts_with(&directory) && next.is_empty() {
            inside = directory;
            continue;
        }
        cuts.push(cut);
        first_pages.push(std::mem::replace(&mut page, next));
        first_pages.truncate(kept);
    }
    first_pages.push(page);
    first_pages.truncate(kept);
    Ok((cuts, first_pages))
}

/// Returns the directory directly below `inside` that contains an address.
fn directory_after(inside: &str, address: &str) -> Option<String> {
    let end = address.strip_prefix(inside)?.find('/')?;
    Some(address[..=inside.len() + end].to_owned())
}

/// Returns an address that sorts after any likely content of a directory.
fn end_of(directory: &str) -> String {
    format!("{directory}{}", char::MAX)
}

fn stretches(cuts: &[String]) -> Vec<ListingInterval> {
    let begins = std::iter::once(None).chain(cuts.iter().cloned().map(Some));
    let ends = cuts.iter().cloned().map(Some).chain(std::iter::once(None));
    begins.zip(ends).map(|(after, until)| ListingInterval { after, until }).collect()
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicUsize, Ordering};

    use async_trait::async_trait;
    use braid_types::Time;
    use futures::TryStreamExt;

    use super::*;
    use crate::record::ImportSource;

    /// Lists its objects in pages of ten, and counts them.
    struct Counting(Vec<Importable>, AtomicUsize);

    #[async_trait]
    impl ImportStore for Counting {
        fn check(&self, _: &str, _: &ImportSource) -> Result<()> {
            Ok(())
        }

        async fn list(&self, _: &str, after: Option<&str>) -> Result<Page> {
            let page: Page =
                self.0.iter().filter(|object| Some(&*object.address) > after).take(10).cloned().collect();
            self.1.fetch_add(page.len(), Ordering::Relaxed);
            Ok(page)
        }

        async fn find(&self, _: &str) -> Result<Importable> {
            unreachable!("a prefix is only listed")
        }
    }

    #[tokio::test]
    async fn the_pages_that_find_the_cuts_are_not_listed_again() {
        let object = |number: usize| Importable {
            address: format!("s3://b/one/two/{}/{number:03}", number / 19),
            size: 1,
            etag: String::new(),
            content_type: String::new(),
            mtime: Time::default(),
        };
        let store = Arc::new(Counting((0..190).map(object).collect(), AtomicUsize::new(0)));
        // Each interval but the last reads one object past its end. Without a buffer, the first ten pages are
        // listed twice.
        for (room, listed) in [(2, 199), (0, 299)] {
            let found: Page = pages(store.clone(), "s3://b/".to_owned(), room).try_concat().await.unwrap();
            assert_eq!(found, store.0);
            assert_eq!(store.1.swap(0, Ordering::Relaxed), listed);
        }
    }

    #[test]
    fn stretches_meet_at_the_cuts_and_leave_nothing_out() {
        let text = |text: &str| Some(text.to_owned());
        let found = stretches(&["a".to_owned(), "c".to_owned()]);
        let expected = [(None, text("a")), (text("a"), text("c")), (text("c"), None)];
        assert_eq!(found, expected.map(|(after, until)| ListingInterval { after, until }));
        assert_eq!(stretches(&[]), [ListingInterval { after: None, until: None }]);
    }

    #[test]
    fn a_directory_is_the_part_up_to_the_next_slash() {
        for (inside, address, directory) in [
            ("s3://b/a/", "s3://b/a/x/y/z", Some("s3://b/a/x/")),
            ("s3://b/a", "s3://b/ab/c", Some("s3://b/ab/")),
            ("s3://b/a/", "s3://b/a/x", None),
        ] {
            assert_eq!(directory_after(inside, address).as_deref(), directory);
        }
    }
}
