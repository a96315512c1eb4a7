//! The directories that a program such as `find` will list next, made from one listing of objects.

use std::collections::BTreeMap;
use std::sync::Arc;

use braid_types::{CommitId, FilePath};
use parking_lot::Mutex;

use crate::listing::{Item, PAGE_BYTES, Page};

/// Number of objects that one request asks for.
pub(crate) const FETCHED_OBJECTS: u32 = 1000;
/// The memory of the pages that are made of them. Each object can have many directories of its own.
pub(crate) const FETCHED_BYTES: u64 = 2 << 20;
/// Number of objects that cost about as much as a request for one directory.
const OBJECTS_PER_DIRECTORY: usize = 125;
/// Number of earlier directories beside the wanted one at which a listing may begin.
const EARLIER_DIRECTORIES: usize = 128;

/// Number of objects that a mount may fetch ahead. Each directory that a program lists adds to it. So a few listings fetch nothing
/// more, and wrong guesses cost about as much as the listings would have by themselves.
#[derive(Debug, Default)]
pub(crate) struct WalkCredit(Mutex<usize>);

/// What a listing of objects tells of the directories that it has passed.
pub(crate) struct Subtrees {
    /// The directories of which it has all entries.
    pub(crate) pages: Vec<(Arc<str>, Page)>,
    /// The number of its objects, if it has reached the end of their common directory.
    all_objects: Option<usize>,
}

/// The entries of directories, by their names.
type Entries = BTreeMap<Arc<str>, BTreeMap<String, Item>>;

impl WalkCredit {
    const FULL: usize = FETCHED_OBJECTS as usize;

    pub(crate) fn note_listing(&self) {
        self.add(OBJECTS_PER_DIRECTORY);
    }

    /// Takes the credit for one request, if there is that much.
    pub(crate) fn try_take(&self) -> bool {
        let mut credit = self.0.lock();
        let is_full = *credit == Self::FULL;
        if is_full {
            *credit = 0;
        }
        is_full
    }

    /// Gives back what a request has not used.
    pub(crate) fn refund(&self, fetched: &Subtrees) {
        self.add(fetched.all_objects.map_or(0, |count| Self::FULL.saturating_sub(count)));
    }

    fn add(&self, objects: usize) {
        let mut credit = self.0.lock();
        *credit = Self::FULL.min(*credit + objects);
    }
}

/// Returns the directory at which to begin the listing. `earlier` are the entries before `wanted` in its parent. A program that
/// goes backwards has not listed those yet, and one that goes forwards has just listed the last of them.
pub(crate) fn choose_first_directory(
    wanted: &Arc<str>,
    earlier: &[Item],
    is_kept: impl Fn(&Arc<str>) -> bool,
) -> Arc<str> {
    let directories = earlier.iter().rev().filter_map(|item| match item {
        Item::Directory(path) => Some(path),
        Item::File(_) => None,
    });
    let unlisted = directories.take(EARLIER_DIRECTORIES).take_while(|path| !is_kept(path));
    // Names and paths have different orders: the name `a` comes before `a-b`, and the path `a/` after `a-b/`.
    Arc::clone(unlisted.min().filter(|first| *first < wanted).unwrap_or(wanted))
}

impl Subtrees {
    /// Takes the objects in `parent` from its directory `first` on, in the order of their paths. The pages are those that the
    /// service would give.
    pub(crate) fn new(
        commit: CommitId,
        parent: &str,
        first: &str,
        objects: Vec<Item>,
        has_more: bool,
    ) -> Self {
        let mut entries = Entries::from([(Arc::from(first), BTreeMap::new())]);
        let mut end = has_more.then(|| objects.last().map_or(first, Item::path).to_owned());
        let (count, mut bytes) = (objects.len(), 0);
        for object in objects {
            // The service hides names that are not UTF-8. In a listing of objects, they cannot be told from those with this sign.
            if bytes > FETCHED_BYTES || object.path().contains(char::REPLACEMENT_CHARACTER) {
                end = Some(object.path().to_owned());
                break;
            }
            bytes += add_object(&mut entries, parent, &object) as u64;
        }
        entries.retain(|directory, _| end.as_ref().is_none_or(|end| !end.starts_with(&**directory)));
        let pages = entries
            .into_iter()
            .map(|(directory, named)| (directory, Page::new(commit, named.into_values().collect(), false)));
        Self { pages: pages.collect(), all_objects: end.is_none().then_some(count) }
    }
}

/// Adds an object and the directories between `parent` and it. Returns the memory that this takes.
fn add_object(entries: &mut Entries, parent: &str, object: &Item) -> usize {
    let (path, mut start, mut bytes) = (object.path(), parent.len(), 0);
    let names = path.strip_prefix(parent).unwrap_or_default().split('/');
    for name in names.take_while(|name| FilePath::is_name(name)) {
        let end = start + name.len() + 1;
        let item = path.get(..end).map_or_else(|| object.clone(), |inner| Item::Directory(inner.into()));
        if let Item::Directory(inner) = &item
            && !entries.contains_key(inner)
        {
            bytes += PAGE_BYTES;
            entries.insert(Arc::clone(inner), BTreeMap::new());
        }
        // A file comes first, and hides a directory of its name.
        if let Some(named) = entries.get_mut(&path[..start])
            && !named.contains_key(name)
        {
            bytes += item.bytes();
            named.insert(name.to_owned(), item);
        }
        start = end;
    }
    bytes
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::listing::tests::object;

    /// Takes a listing of `p/` from `p/a/` on.
    fn split(paths: &[impl AsRef<str>], has_more: bool) -> Subtrees {
        let objects = paths.iter().map(|path| Item::File(Arc::new(object(path.as_ref(), 1)))).collect();
        Subtrees::new(CommitId::from_bytes([0; 32]), "p/", "p/a/", objects, has_more)
    }

    fn describe(fetched: &Subtrees) -> Vec<String> {
        let lines = fetched.pages.iter().map(|(directory, page)| {
            let paths: Vec<_> = page.items.iter().map(Item::path).collect();
            format!("{directory}: {}", paths.join(" "))
        });
        lines.collect()
    }

    #[test]
    fn pages_follow_the_rules_of_the_service() {
        let paths =
            ["p/b/", "p/b/../x", "p/b//x", "p/b/d.txt", "p/b/d/x", "p/b/e/", "p/b/f", "p/b/f/x", "p/c"];
        let expected = [
            "p/a/: ",
            "p/b/: p/b/d/ p/b/d.txt p/b/e/ p/b/f",
            "p/b/d/: p/b/d/x",
            "p/b/e/: ",
            "p/b/f/: p/b/f/x",
        ];
        assert_eq!(describe(&split(&paths, false)), expected);
    }

    #[test]
    fn a_directory_that_may_have_more_entries_gets_no_page() {
        let whole = ["p/a/: p/a/1", "p/b/c/: p/b/c/2"];
        assert_eq!(describe(&split(&["p/a/1", "p/b/c/2", "p/b/d/3"], true)), whole);
        assert_eq!(describe(&split(&["p/a/1", "p/b/c/2", "p/b/d/\u{fffd}", "p/e/4"], false)), whole);
        assert!(split(&[""; 0], true).pages.is_empty());
    }

    #[test]
    fn the_pages_of_deep_paths_stay_within_their_memory() {
        let paths: Vec<_> = (0..1000).map(|number| format!("p/b/{number:03}/{}x", "d/".repeat(50))).collect();
        let fetched = split(&paths, false);
        let bytes: usize = fetched.pages.iter().map(|(_, page)| page.bytes()).sum();
        assert!((FETCHED_BYTES / 2..FETCHED_BYTES + FETCHED_BYTES / 16).contains(&(bytes as u64)), "{bytes}");
        assert_eq!(fetched.all_objects, None);
    }

    #[test]
    fn a_full_request_takes_eight_listings_and_a_short_one_fewer() {
        let credit = WalkCredit::default();
        let count_listings = || {
            (1..100).find(|_| {
                credit.note_listing();
                credit.try_take()
            })
        };
        assert_eq!(count_listings(), Some(8));
        credit.refund(&split(&["p/a/1"], true));
        assert_eq!(count_listings(), Some(8));
        credit.refund(&split(&["p/a/1"], false));
        assert_eq!(count_listings(), Some(1));
        (0..100).for_each(|_| credit.note_listing());
        assert_eq!([credit.try_take(), credit.try_take()], [true, false]);
    }

    #[test]
    fn a_listing_begins_after_the_last_directory_that_is_kept() {
        let earlier: Vec<_> =
            (0..200).map(|number| Item::Directory(format!("{number:03}/").into())).collect();
        let choose =
            |kept: &str| choose_first_directory(&Arc::from("200/"), &earlier, |path| &**path == kept);
        assert_eq!(["199/", "150/", "010/"].map(choose), ["200/", "151/", "072/"].map(Arc::<str>::from));
    }
}
