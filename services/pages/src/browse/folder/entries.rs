//! Which entries of a folder a page shows. It reads a bounded number of them, however large the folder is.
//!
//! A folder is stored in the order of the bytes of its names. A small one is put into the order of a dictionary. A large one stays
//! as it is, and a filter goes on from page to page. Any other order covers the first [`WINDOW`] entries.

use std::cmp::Reverse;

use braid_metadata::Service;
use braid_preview::Kind;
use braid_types::{PathPrefix, Result, Time, erasure, limits};
use braid_wire::{ListItemView, ListObjects, Object};

use super::names::{fold, make_sort_key};
use super::order::Order;
use crate::browse::catalog;
use crate::change::selection::state_of_object;
use crate::fields::number;
use crate::place::RepositoryRef;
use crate::visit::ROWS;

/// Maximum number of entries that are read for a page that is filtered or sorted.
pub(super) const WINDOW: usize = 10_000;

pub(super) const README: &str = "README.md";

/// What a page asks for.
#[derive(Clone, Copy)]
pub(super) struct Choice<'a> {
    pub(super) folder: &'a str,
    /// What names must contain, in any case.
    pub(super) filter: &'a str,
    pub(super) order: Order,
    /// Where the page begins: after a path in the order of names, and else after a number of entries. Empty for the first page.
    pub(super) after: &'a str,
}

pub(super) struct Entry {
    pub(super) path: String,
    /// `None` for a folder.
    pub(super) object: Option<Facts>,
}

/// What a list needs of an object.
pub(super) struct Facts {
    pub(super) kind: Kind,
    pub(super) bytes: u64,
    /// Its size in words.
    pub(super) size: String,
    pub(super) written: Time,
    pub(super) is_table: bool,
    pub(super) is_erased: bool,
    pub(super) state: String,
}

/// Entries in a row.
#[derive(Default)]
pub(super) struct Batch {
    pub(super) entries: Vec<Entry>,
    /// Those of the folder itself, if its marker was read.
    pub(super) attributes: Vec<(String, String)>,
    /// The position of the last entry, if more follow.
    pub(super) next: Option<String>,
}

pub(super) struct Shown {
    pub(super) page: Batch,
    /// The last path that was read, if the page might be another one had the rest been read too.
    pub(super) read_up_to: Option<String>,
    /// Whether the folder has more entries than one request lists.
    pub(super) is_large: bool,
    /// Whether it has folders among those that match.
    pub(super) has_folders: bool,
    /// The path of a README among the entries of the first request.
    pub(super) readme: Option<String>,
}

impl Facts {
    fn of(object: &Object) -> Self {
        Self {
            kind: Kind::of(object.path.as_str(), &object.entry.content_type),
            bytes: object.entry.size,
            size: catalog::size_of(object),
            written: object.entry.mtime,
            is_table: catalog::summary(object).is_some(),
            is_erased: object.entry.address.starts_with(erasure::SCHEME),
            state: state_of_object(object.path.as_str(), &object.entry.checksum),
        }
    }
}

impl Choice<'_> {
    pub(super) async fn read(self, place: &RepositoryRef<'_>) -> Result<Shown> {
        self.read_by(|after, count| list(place, self.folder, after, count)).await
    }

    /// `list` returns up to a number of entries after a path.
    async fn read_by<F: Future<Output = Result<Batch>>>(
        self,
        mut list: impl FnMut(Option<String>, usize) -> F,
    ) -> Result<Shown> {
        let first = list(None, limits::PAGE_ITEMS).await?;
        let is_readme = |path: &&String| path[self.folder.len()..].eq_ignore_ascii_case(README);
        let readme = first.entries.iter().map(|entry| &entry.path).find(is_readme).cloned();
        let is_large = first.next.is_some();
        let is_sorted = !is_large || self.order != Order::Name;
        let mut page = self.gather(first, is_sorted, list).await?;
        let has_folders = page.entries.iter().any(|entry| entry.object.is_none());
        let read_up_to =
            page.next.clone().filter(|_| is_sorted || (page.entries.len() < ROWS && !self.filter.is_empty()));
        let mut skipped = 0;
        if is_sorted {
            sort(&mut page.entries, self.order);
            skipped = self.count_earlier(&page.entries)?;
            page.entries.drain(..skipped);
            page.next = None;
        }
        if page.entries.len() > ROWS {
            page.next = Some(match self.order {
                Order::Name => page.entries[ROWS - 1].path.clone(),
                _ => (skipped + ROWS).to_string(),
            });
        }
        page.entries.truncate(ROWS);
        Ok(Shown { page, read_up_to, is_large, has_folders, readme })
    }

    /// Returns the entries that match: those of a window if they will be sorted, and else enough for the page.
    async fn gather<F: Future<Output = Result<Batch>>>(
        self,
        first: Batch,
        is_sorted: bool,
        mut list: impl FnMut(Option<String>, usize) -> F,
    ) -> Result<Batch> {
        let filter = fold(self.filter);
        let matches = |entry: &Entry| fold(&entry.path[self.folder.len()..]).contains(&filter);
        let mut page = first;
        if !is_sorted && !self.after.is_empty() {
            let count = if filter.is_empty() { ROWS } else { limits::PAGE_ITEMS };
            page = list(Some(self.after.to_owned()), count).await?;
        }
        page.entries.retain(matches);
        for _ in 1..WINDOW / limits::PAGE_ITEMS {
            if page.next.is_none() || (!is_sorted && page.entries.len() >= ROWS) {
                break;
            }
            let batch = list(page.next.take(), limits::PAGE_ITEMS).await?;
            page.entries.extend(batch.entries.into_iter().filter(matches));
            page.next = batch.next;
        }
        Ok(page)
    }

    /// Returns how many of the sorted entries belong to earlier pages.
    fn count_earlier(self, entries: &[Entry]) -> Result<usize> {
        Ok(match self.order {
            _ if self.after.is_empty() => 0,
            Order::Name => {
                let last = make_sort_key(self.after);
                entries.partition_point(|entry| make_sort_key(&entry.path) <= last)
            }
            _ => number::<usize>(self.after)?.min(entries.len()),
        })
    }
}

/// Folders have no time and no size, and come last in those orders.
fn sort(entries: &mut [Entry], order: Order) {
    fn by<K: Ord>(entries: &mut [Entry], key: fn(&Facts) -> K) {
        entries.sort_by_key(|entry| (entry.object.is_none(), entry.object.as_ref().map(key)));
    }
    entries.sort_by_cached_key(|entry| make_sort_key(&entry.path));
    match order {
        Order::Name => {}
        Order::Reversed => entries.reverse(),
        Order::Newest => by(entries, |object| Reverse(object.written)),
        Order::Oldest => by(entries, |object| object.written),
        Order::Largest => by(entries, |object| Reverse(object.bytes)),
        Order::Smallest => by(entries, |object| object.bytes),
    }
}

async fn list(place: &RepositoryRef<'_>, folder: &str, after: Option<String>, count: usize) -> Result<Batch> {
    let asked = ListObjects {
        repository: place.repository.name.clone(),
        reference: place.reference.clone(),
        prefix: PathPrefix::new(folder)?,
        delimiter: Some("/".to_owned()),
        after: after.map(PathPrefix::new).transpose()?,
        page_size: Some(count as u32),
        page_token: None,
    };
    let page = place.visit.call(Service::list_objects_in_place, asked).await?;
    let (mut batch, mut failure) = (Batch { next: page.next_after()?, ..Batch::default() }, None);
    page.items.visit(0..page.items.count(), &mut |item| {
        let object = if let ListItemView::Object(object) = item { Some(object.to_object()) } else { None };
        match object.transpose() {
            Ok(Some(marker)) if item.name() == folder => batch.attributes.extend(marker.entry.metadata),
            Ok(object) => {
                batch
                    .entries
                    .push(Entry { path: item.name().to_owned(), object: object.as_ref().map(Facts::of) });
            }
            Err(error) => failure = Some(error),
        }
    })?;
    failure.map_or(Ok(batch), Err)
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use futures::FutureExt;

    use super::*;

    const PLAIN: Choice<'static> = Choice { folder: "dir/", filter: "", order: Order::Name, after: "" };

    /// The first is a folder. Later objects are newer, and their sizes repeat.
    fn entry(index: usize) -> Entry {
        let object = (index > 0).then(|| Facts {
            kind: Kind::Other,
            bytes: index as u64 % 7,
            size: String::new(),
            written: Time::from_seconds(index as i64),
            is_table: false,
            is_erased: false,
            state: String::new(),
        });
        Entry { path: format!("dir/N{index:06}"), object }
    }

    fn index(path: &str) -> usize {
        path["dir/N".len()..].parse().unwrap()
    }

    /// Returns a page of a folder with this many entries, and the numbers of requests and entries that it took.
    fn read(choice: Choice<'_>, total: usize) -> (Shown, [usize; 2]) {
        let mut cost = [0, 0];
        let list = |after: Option<String>, count: usize| {
            let start = after.map_or(0, |after| index(&after) + 1);
            let end = total.min(start + count);
            cost = [cost[0] + 1, cost[1] + end - start];
            let (entries, next) =
                ((start..end).map(entry).collect(), (end < total).then(|| entry(end - 1).path));
            ready(Ok(Batch { entries, next, ..Batch::default() }))
        };
        let shown = choice.read_by(list).now_or_never().unwrap().unwrap();
        (shown, cost)
    }

    /// Returns the entries of all pages.
    fn all(choice: Choice<'_>, total: usize) -> Vec<usize> {
        let (mut found, mut next) = (Vec::new(), Some(String::new()));
        while let Some(after) = next {
            let page = read(Choice { after: &after, ..choice }, total).0.page;
            assert!(page.entries.len() <= ROWS);
            found.extend(page.entries.iter().map(|entry| index(&entry.path)));
            next = page.next;
        }
        found
    }

    #[test]
    fn a_folder_of_100_000_opens_with_the_reads_of_one_of_1_000() {
        assert_eq!([1_000, 100_000].map(|total| read(PLAIN, total).1), [[1, 1_000]; 2]);
        let common = Choice { filter: "n0", ..PLAIN };
        assert_eq!([1_000, 100_000].map(|total| read(common, total).1), [[1, 1_000]; 2]);
    }

    #[test]
    fn sorting_and_filtering_read_a_window_and_tell_where_it_ends() {
        for choice in [Choice { order: Order::Newest, ..PLAIN }, Choice { filter: "dir", ..PLAIN }] {
            let (shown, cost) = read(choice, 100_000);
            assert_eq!((shown.read_up_to.as_deref(), cost), (Some("dir/N009999"), [10, WINDOW]));
            assert_eq!(read(choice, WINDOW).0.read_up_to, None);
        }
    }

    #[test]
    fn the_pages_of_a_filter_have_each_match_once() {
        for filter in ["77", "n02100"] {
            let matches = |index: &usize| format!("n{index:06}").contains(filter);
            assert_eq!(
                all(Choice { filter, ..PLAIN }, 22_000),
                (0..22_000).filter(matches).collect::<Vec<_>>()
            );
        }
    }

    fn read_names(choice: Choice<'_>, names: &[&str]) -> Shown {
        let list = |_, _| {
            let entries = names.iter().map(|name| Entry { path: format!("dir/{name}"), ..entry(1) });
            ready(Ok(Batch { entries: entries.collect(), ..Batch::default() }))
        };
        choice.read_by(list).now_or_never().unwrap().unwrap()
    }

    #[test]
    fn names_are_compared_in_any_case_and_any_encoding_of_accents() {
        let stored = ["Zebra", "apple", "cafe\u{301}s", "cafz", "caf\u{e9}", "readme.md"];
        for (choice, expected) in [
            (PLAIN, &[1, 4, 2, 3, 5, 0][..]),
            (Choice { order: Order::Reversed, ..PLAIN }, &[0, 5, 3, 2, 4, 1]),
            (Choice { after: "dir/cafz", ..PLAIN }, &[5, 0]),
            (Choice { filter: "CAF\u{c9}", ..PLAIN }, &[4, 2]),
            (Choice { filter: "cafe\u{301}", ..PLAIN }, &[4, 2]),
        ] {
            let shown = read_names(choice, &stored);
            let names: Vec<_> = shown.page.entries.iter().map(|entry| &entry.path["dir/".len()..]).collect();
            assert_eq!(names, expected.iter().map(|index: &usize| stored[*index]).collect::<Vec<_>>());
            assert_eq!(shown.readme.as_deref(), Some("dir/readme.md"));
        }
    }

    #[test]
    fn the_pages_of_an_order_have_each_entry_once() {
        let sorted = |order, total| all(Choice { order, ..PLAIN }, total);
        for total in [150, 1_150] {
            assert_eq!(sorted(Order::Name, total), (0..total).collect::<Vec<_>>());
        }
        assert_eq!(sorted(Order::Reversed, 150), (0..150).rev().collect::<Vec<_>>());
        assert_eq!(sorted(Order::Oldest, 151), (1..151).chain([0]).collect::<Vec<_>>());
        assert_eq!(sorted(Order::Newest, 4), [3, 2, 1, 0]);
        assert_eq!(sorted(Order::Largest, 9), [6, 5, 4, 3, 2, 1, 8, 7, 0]);
        assert_eq!(sorted(Order::Smallest, 9), [7, 1, 8, 2, 3, 4, 5, 6, 0]);
    }
}
