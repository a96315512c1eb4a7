//! The controls that filter and sort a folder, and the words for a page that covers only a part of it.

use askama::Template;
use braid_preview::one_line;

use super::entries::{Choice, Shown, WINDOW};
use super::order::Order;
use crate::browse::search::query_for_part;
use crate::format::number;
use crate::link::Link;
use crate::place::RepositoryRef;

#[derive(Template)]
#[template(path = "folder_controls.html")]
pub(super) struct Controls<'a> {
    place: &'a RepositoryRef<'a>,
    choice: Choice<'a>,
    /// The view that the form keeps; empty if the entries decide.
    view: &'a str,
    /// Says which part was read, with a search that covers all.
    part: Option<(String, Link)>,
    /// Says where the order is not what its name suggests.
    caveat: Option<&'static str>,
}

/// The heading of a column, which sorts by it.
pub(super) struct Heading {
    pub(super) label: &'static str,
    pub(super) class: &'static str,
    pub(super) link: Link,
    /// Set if the list is sorted by it.
    pub(super) direction: Option<&'static str>,
}

impl<'a> Controls<'a> {
    pub(super) fn new(
        place: &'a RepositoryRef<'a>,
        choice: Choice<'a>,
        view: &'a str,
        shown: &Shown,
    ) -> Self {
        let part = shown.read_up_to.as_deref().map(|last| {
            let search = place.link("search", choice.folder).with("q", query_for_part(choice.filter));
            (part_in_words(choice, last), search.with("order", choice.order.search_key()))
        });
        let caveat = match choice.order {
            Order::Name => {
                shown.is_large.then_some("This folder is large, so capitals come before small letters.")
            }
            Order::Reversed => None,
            Order::Newest | Order::Oldest => {
                shown.has_folders.then_some("Only files are sorted by time. Folders come last, by name.")
            }
            Order::Largest | Order::Smallest => {
                shown.has_folders.then_some("Only files are sorted by size. Folders come last, by name.")
            }
        };
        Self { place, choice, view, part, caveat }
    }

    /// Returns the key and the label of each order, and whether it is the chosen one.
    fn orders(&self) -> [(&'static str, &'static str, bool); 6] {
        Order::ALL.map(|order| (order.key(), order.label(), order == self.choice.order))
    }
}

/// Returns the headings for name, time and size. `unsorted` is the first page without an order.
pub(super) fn headings(order: Order, unsorted: &Link) -> [Heading; 3] {
    let columns = [
        ("Name", "", [Order::Name, Order::Reversed]),
        ("Written", "right time", [Order::Newest, Order::Oldest]),
        ("Size", "right size", [Order::Largest, Order::Smallest]),
    ];
    columns.map(|(label, class, [first, second])| Heading {
        label,
        class,
        link: unsorted.with("order", if order == first { second } else { first }.key()),
        direction: [first, second].contains(&order).then(|| order.direction()),
    })
}

fn part_in_words(choice: Choice<'_>, last: &str) -> String {
    let (count, last) = (number(WINDOW as u64), one_line(&last[choice.folder.len()..]));
    if choice.order == Order::Name {
        return format!(
            "The filter has read {count} entries, up to “{last}”. The next page goes on from there."
        );
    }
    let done = if choice.filter.is_empty() { "sorted" } else { "filtered and sorted" };
    format!("Only the first {count} entries by name are {done}, up to “{last}”. The folder has more.")
}
