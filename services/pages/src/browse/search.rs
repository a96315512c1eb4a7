//! Search with the query language.

use askama::Template;
use braid_metadata::Service;
use braid_policy::Action;
use braid_preview::one_line;
use braid_types::{Result, SearchOrder};
use braid_wire::{Search, SearchHit, SearchResults};

use crate::change::uncommitted;
use crate::fields::invalid;
use crate::format::{self, When, counted};
use crate::link::Link;
use crate::place::{Bar, RepositoryRef};
use crate::problem::sentence;
use crate::visit::{Answer, Pager, ROWS, Visit};

const ORDERS: [&str; 5] = ["path", "newest", "oldest", "largest", "smallest"];

#[derive(Template)]
#[template(path = "search.html")]
struct Page<'a> {
    place: &'a RepositoryRef<'a>,
    path: &'a str,
    bar: Bar,
    query: String,
    orders: Vec<(&'static str, bool)>,
    total: String,
    /// Whether the number of matches is unknown.
    can_count: bool,
    rows: Vec<Row>,
    failure: Option<String>,
    /// The search for paths that contain the query's text.
    wider: Option<Link>,
    pager: Pager,
}

struct Row {
    name: String,
    link: Option<Link>,
    attributes: Vec<String>,
    size: String,
    written: When,
}

pub(crate) async fn show(visit: &Visit) -> Answer {
    let (place, path, query) = (&visit.place().await?, visit.query.get("path"), visit.query.text("q"));
    let orders = ORDERS.map(|order| (order, order == visit.query.get("order"))).into();
    let is_uncommitted = uncommitted::has_any(place, path).await?;
    let (bar, total, pager) =
        (place.bar("", path).unpinned_if(is_uncommitted), String::new(), Pager::default());
    let wider = (!query.contains(['*', '"', '<', '>']))
        .then(|| visit.here_without(&["q", "after", "count"]).with("q", query_for_part(query.trim())));
    let mut page = Page {
        place,
        path,
        bar,
        query,
        orders,
        total,
        can_count: false,
        rows: Vec::new(),
        failure: None,
        wider,
        pager,
    };
    if !page.query.is_empty() {
        // Any other order reads all matches anyway.
        let with_total = visit.query.has("count") || ORDERS[1..].contains(&visit.query.get("order"));
        match find(place, &page.query, with_total).await {
            Ok(found) => {
                page.can_count = !with_total && (found.next_page_token.is_some() || visit.query.has("after"));
                page.total = match (with_total, page.can_count) {
                    (true, _) => counted(found.total, "object"),
                    (false, true) => format!("More than {ROWS} objects"),
                    (false, false) => counted(found.hits.len() as u64, "object"),
                };
                page.pager = visit.pager(found.next_page_token.as_deref());
                page.rows = found.hits.into_iter().map(|hit| row(place, hit)).collect();
            }
            Err(error) => page.failure = Some(sentence(&error)),
        }
    }
    // A token belongs to its ref.
    page.bar.pinned = page.bar.pinned.filter(|_| !visit.query.has("after"));
    visit.page("Search", &page)
}

/// Returns the query for the paths that contain a text.
pub(super) fn query_for_part(text: &str) -> String {
    match text {
        "" => "size>=0".to_owned(),
        _ if text.chars().all(char::is_alphanumeric) => format!("*{text}*"),
        _ => format!("*\"{}\"*", text.replace('\\', "\\\\").replace('"', "\\\"")),
    }
}

async fn find(place: &RepositoryRef<'_>, query: &str, with_total: bool) -> Result<SearchResults> {
    let fields = &place.visit.query;
    let order: Option<SearchOrder> =
        fields.optional_text("order").map(|order| order.parse().map_err(invalid)).transpose()?;
    let asked = Search {
        repository: place.repository.name.clone(),
        reference: place.reference.clone(),
        prefix: fields.prefix("path")?,
        query: query.to_owned(),
        order: order.unwrap_or_default(),
        presign: false,
        page_size: Some(ROWS as u32),
        page_token: fields.optional_text("after"),
        omit_total: !with_total,
    };
    let mut by_token = place.visit.service.clone();
    by_token.caller.pages_by_name = false;
    by_token.call(Service::search, asked).await
}

fn row(place: &RepositoryRef<'_>, SearchHit { object, .. }: SearchHit) -> Row {
    let (path, entry) = (object.path.as_str(), &object.entry);
    Row {
        name: one_line(path),
        link: place.may_on(Action::ReadObject, path).then(|| place.path_link(path)),
        attributes: entry
            .metadata
            .iter()
            .take(4)
            .map(|(key, value)| format::summary(&format!("{key}: {value}")))
            .collect(),
        size: format::size(entry.size),
        written: place.visit.when(entry.mtime),
    }
}
