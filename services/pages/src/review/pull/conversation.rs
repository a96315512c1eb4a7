//! The description of a pull request, and its comments.

use braid_metadata::{ReviewRequests, Service};
use braid_types::Result;
use braid_wire::{Comment, ListComments, PullRequest};

use crate::browse::preview::compute;
use crate::format::When;
use crate::link::Link;
use crate::visit::Visit;

pub(super) struct Post {
    pub(super) user: String,
    pub(super) when: When,
    /// HTML that is safe.
    pub(super) html: String,
    /// The id of a comment that the user may delete.
    pub(super) own: Option<String>,
}

pub(super) async fn posts(visit: &Visit, pull: &PullRequest, may_review: bool) -> Result<Vec<Post>> {
    let mut comments = vec![Comment::new("", &pull.author, &pull.description, pull.created_at, false)];
    let mut asked = ListComments::new(visit.repository().clone(), pull.id);
    loop {
        let page = visit.call(Service::list_comments, asked.clone()).await?;
        comments.extend(page.items);
        asked.page_token = page.next_page_token;
        if asked.page_token.is_none() {
            break;
        }
    }
    let rendered =
        compute(|| comments.into_iter().map(|comment| (render(&comment.text), comment)).collect::<Vec<_>>());
    let post = |(html, Comment { id, user, created_at, is_own, .. })| Post {
        user,
        when: visit.when(created_at),
        html,
        own: (may_review && is_own).then_some(id),
    };
    Ok(rendered.await?.into_iter().map(post).collect())
}

fn render(text: &str) -> String {
    let page = |target, address: &str| {
        Link::given(address).filter(|_| target == braid_preview::Target::Link).map(|link| link.to_string())
    };
    let Some(braid_preview::Prose { html, left_out }) = braid_preview::markdown(text, &page) else {
        return "<p>This text is too complex to be shown.</p>".to_owned();
    };
    let Some(left_out) = left_out else { return html };
    let mut remark = String::new();
    braid_preview::escape(&left_out, &mut remark).expect("a string takes any text");
    format!("<p class=\"muted\" role=\"note\">{remark}</p>{html}")
}
