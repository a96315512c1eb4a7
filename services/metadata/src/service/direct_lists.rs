//! Pages of listings and diffs for callers in this process.

use braid_catalog::ChangeSummary;
use braid_wire::{self as wire, DiffSummary, DirectLists, ListPage, proto};
use tonic::{Request, async_trait};

use super::Core;
use super::objects::list_request;
use crate::call_handler::{Answer, span};
use crate::convert;
use crate::list_options::ListOptions;

#[async_trait]
impl DirectLists for Core {
    async fn list_in_place(&self, request: Request<proto::ListObjectsRequest>) -> Answer<ListPage> {
        let span = span!("grpc.object.list_objects", request.get_ref().repository);
        let options = ListOptions::of(&request);
        let answer = |asked: wire::ListObjects| async move {
            let list = list_request(asked.prefix, asked.delimiter, asked.after);
            let page = options.page_request(asked.page_size, asked.page_token);
            let (stored, next_token) =
                self.catalog.list_stored_objects(&asked.repository, &asked.reference, &list, &page).await?;
            Ok(ListPage { items: Box::new(options.list_items(stored)), has_more: !next_token.is_empty() })
        };
        self.calls.read(span, request, answer).await
    }

    async fn list_diff_summaries(
        &self,
        request: Request<proto::ListDiffRequest>,
    ) -> Answer<wire::Page<DiffSummary>> {
        let span = span!("grpc.commit.list_diff", request.get_ref().repository);
        let options = ListOptions::of(&request);
        let answer = |asked: wire::ListDiff| async move {
            let (repository, diff, page) = options.diff_request(asked);
            let page = self.catalog.list_diff_summaries(&repository, &diff, &page).await?;
            convert::page(page, |item| Ok(summary(item)))
        };
        self.calls.read(span, request, answer).await
    }
}

fn summary(summary: ChangeSummary) -> DiffSummary {
    match summary {
        ChangeSummary::Path { path, kind, conflict, size } => {
            DiffSummary::Entry { path, kind: convert::diff_kind(kind), conflict, size }
        }
        ChangeSummary::CommonPrefix(prefix) => DiffSummary::CommonPrefix(prefix),
    }
}
