//! The controls that filter and sort a folder, and the words for a page that covers only a part of it.

use askama::Template;
use braid_preview::one_line;

use super::entries::{Choice, WINDOW};
use super::order::Order;
use crate::format::number;
use crate::link::Link;
use crate::place::Place;

#[derive(Template)]
#[template(path = "folder_controls.html")]
pub(super) struct Controls<'a> {
    place: &'a Place<'a>,
    choice: Choice<'a>,
    /// The view that the form keeps; empty if the entries decide.
    view: &'a str,
    /// Says which part was read, with a search that covers all.
    part: Option<(String, Link)>,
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
        place: &'a Place<'a>,
        choice: Choice<'a>,
        view: &'a str,
        read_up_to: Option<&str>,
    ) -> Self {
        let part = read_up_to.map(|last| {
            let search = place.link("search", choice.folder).with("q", query_for(choice.filter));
            (part_in_words(choice, last), search.with("order", choice.order.search_key()))
        });
        Self { place, choice, view, part }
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

/// Returns the closest query of a search, which finds the beginnings of words.
fn query_for(filter: &str) -> String {
    let words = filter.split(|character: char| !character.is_alphanumeric()).filter(|word| !word.is_empty());
    let query = words.map(|word| format!("{word}*")).collect::<Vec<_>>().join(" ");
    if query.is_empty() { "size>=0".to_owned() } else { query }
}
