//! The sessions and tokens of a user.

use askama::Template;
use braid_metadata::{AccessRequests, Service};
use braid_policy::{Action, Resource};
use braid_types::Result;
use braid_wire::{ListTokens, TokenInfo};

use crate::format::When;
use crate::link::Link;
use crate::visit::{Pager, ROWS, Visit};

#[derive(Template)]
#[template(path = "tokens.html")]
pub(super) struct Tokens {
    action: Link,
    state: String,
    rows: Vec<Row>,
    may_revoke: bool,
    pager: Pager,
}

struct Row {
    token: TokenInfo,
    noun: &'static str,
    created: When,
    expires: When,
}

impl Tokens {
    pub(super) async fn of(visit: &Visit, user: &str, state: &str) -> Result<Self> {
        let mut asked = ListTokens::default();
        (asked.user, asked.after, asked.page_size) =
            (user.to_owned(), visit.query.get("after").to_owned(), Some(ROWS as u32));
        let page = visit.call(Service::list_tokens, asked).await?;
        let pager = visit.pager(page.tokens.last().filter(|_| page.more).map(|last| last.id.as_str()));
        let row = |token: TokenInfo| Row {
            noun: if token.scopes.is_empty() { "session" } else { "token" },
            created: visit.when(token.created_at),
            expires: visit.when(token.expires_at),
            token,
        };
        Ok(Self {
            action: super::users::link(user),
            state: state.to_owned(),
            rows: page.tokens.into_iter().map(row).collect(),
            may_revoke: visit.may(Action::RevokeToken, Resource::User(user)),
            pager,
        })
    }
}
