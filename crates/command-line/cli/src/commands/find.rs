//! `find`: search.

use std::num::NonZeroU32;

use braid_client::{ListItem, Search, SearchHit};
use braid_types::SearchOrder;
use clap::Args;
use futures::TryStreamExt;
use serde::Serialize;

use super::unmatched::{Shown, note_prefix};
use crate::address::TreeAddress;
use crate::columns::{TableCell, TableRow};
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::text::Count;
use crate::view::ListLine;

/// Search objects by path, attributes, size, time and content type
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid find braid://lake/main 'label:cat size>1MB path:images/2026/'
  braid find braid://lake/v1.0 '(label:cat OR label:dog) -reviewed:*' --count
  braid find braid://lake/main/logs/ 'time<2026-01-01' --sort largest --limit 10

A word is looked for in paths. NAME:VALUE, NAME:PREFIX*, NAME!=VALUE and <, <=, >, >= test an
attribute, or `path` (by prefix), `size`, `time` or `type`. All conditions must hold; there are also
OR, parentheses, and - or NOT. A branch is searched with its uncommitted changes.")]
pub struct Find {
    /// Prefix to search: braid://repository/ref/prefix
    tree: TreeAddress,
    /// Search query; '' matches everything
    #[arg(allow_hyphen_values = true)]
    query: String,
    /// Order: path, smallest, largest, oldest or newest
    #[arg(long, value_name = "ORDER", default_value = "path")]
    sort: SearchOrder,
    /// Maximum number of objects to print
    #[arg(long, short = 'n', value_name = "N")]
    limit: Option<NonZeroU32>,
    /// Print only the number of objects
    #[arg(long, conflicts_with_all = ["limit", "presign"])]
    count: bool,
    /// Stop at the limit, without counting the other matches
    #[arg(long, conflicts_with = "count")]
    no_total: bool,
    /// Add a presigned URL to each object
    #[arg(long)]
    presign: bool,
}

#[derive(Serialize)]
struct Hit {
    #[serde(flatten)]
    line: ListLine,
    #[serde(skip_serializing_if = "Option::is_none")]
    url: Option<String>,
}

impl TableRow for Hit {
    fn list_cells(&self) -> Vec<TableCell> {
        let mut cells = self.line.list_cells();
        cells.push(TableCell::optional("URL", self.url.as_ref()));
        cells
    }
}

impl Find {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let tree = self.tree.clone();
        let matches = self.show(&mut session).await?;
        Box::pin(note_prefix(&tree, Shown::contents_of(matches), &mut session)).await;
        Ok(Exit::Done)
    }

    /// Returns the number of matches that it has shown or counted.
    async fn show(self, session: &mut Session<'_>) -> Result<u64, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree;
        let page_size = if self.count { Some(1) } else { self.limit.map(u32::from) };
        let mut request = Search {
            repository,
            reference,
            prefix,
            query: self.query,
            order: self.sort,
            presign: self.presign,
            page_size,
            page_token: None,
            omit_total: false,
        };
        if self.count {
            let total = session.client.search(request).await?.total;
            session.console.show(&total).await?;
            return Ok(total);
        }
        // Only the closing note has the total, and without a limit that is the number of objects shown.
        request.omit_total = self.limit.is_none() || self.no_total || !session.console.shows_notes();
        let (has_total, limit) = (!request.omit_total, page_size.map_or(usize::MAX, |limit| limit as usize));
        let (mut pages, mut shown, mut total) = (session.client.search_pages(request), 0, None);
        while shown < limit
            && let Some(page) = pages.try_next().await?
        {
            let (found, wanted) = (shown + page.hits.len(), limit - shown);
            total =
                has_total.then_some(page.total).or(page.next_page_token.is_none().then_some(found as u64));
            shown = found.min(limit);
            for SearchHit { object, url, .. } in page.hits.into_iter().take(wanted) {
                session
                    .console
                    .show_row(&Hit { line: ListLine::new(ListItem::Object(object), false), url })
                    .await?;
            }
        }
        session.console.flush().await?;
        match total {
            Some(total) => session.console.note(format_args!("{shown} of {}", Count(total, "match"))),
            None => session.console.note(format_args!("{}; there are more", Count(shown as u64, "match"))),
        }
        Ok(shown as u64)
    }
}
