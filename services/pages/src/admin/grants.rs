//! The roles that users and groups have on one repository, for its admins.

use askama::Template;
use braid_metadata::{AccessRequests, RightsChange, Service};
use braid_policy::Action;
use braid_wire::{AddGrant, Grant, ListRepositoryGrants, RemoveGrant, Subject, SubjectGrant};

use super::access::{kind, named_grant, removal, typed_grant};
use super::rights_change::change_rights;
use super::settings::read_repository_id;
use crate::fields::{Fields, invalid};
use crate::link::Link;
use crate::visit::{Answer, Visit, done};

/// Number of grants on the page.
const GRANTS: usize = 1000;

#[derive(Template)]
#[template(path = "grants.html")]
struct Page {
    action: Link,
    state: String,
    rows: Vec<Row>,
    is_cut: bool,
    may_give: bool,
}

struct Row {
    kind: &'static str,
    name: String,
    grant: Grant,
    removal: Option<Link>,
}

pub(crate) async fn list(visit: &Visit) -> Answer {
    let state = read_repository_id(visit).await?;
    let asked = ListRepositoryGrants::new(visit.repository().clone());
    let found = visit.first(GRANTS + 1, Service::list_repository_grants, asked).await?;
    let (action, may_take) = (visit.link("access"), visit.may_in_repository(Action::RevokeRole));
    let row = |SubjectGrant { subject, grant, .. }| {
        // A grant on a pattern reaches other repositories too.
        let is_own = may_take && grant.repository == visit.repository().as_str();
        let holder = action.with("kind", kind(&subject)).with("name", subject.name());
        let removal = is_own.then(|| removal(&holder, &grant));
        Row { kind: kind(&subject), name: subject.name().to_owned(), grant, removal }
    };
    let is_cut = found.len() > GRANTS;
    let rows = found.into_iter().take(GRANTS).map(row).collect();
    visit.page(
        "Access",
        &Page { action, state, rows, is_cut, may_give: visit.may_in_repository(Action::GrantRole) },
    )
}

fn subject(fields: &Fields, name: String) -> Subject {
    if fields.get("kind") == "group" { Subject::Group(name) } else { Subject::User(name) }
}

pub(crate) async fn change(visit: &Visit) -> Answer {
    let (query, form) = (&visit.query, &visit.form);
    let back = visit.link("access");
    // No page shows a repository to someone who may not read it, and the service has the reason to refuse them.
    if visit.may_in_repository(Action::ReadRepository) {
        visit.check_state(&read_repository_id(visit).await?, "which repository has this name")?;
    }
    match form.get("do") {
        "grant" => {
            let given = typed_grant(form, visit.repository().to_string())?;
            visit.call(Service::add_grant, AddGrant::new(subject(form, form.text("name")), given)).await?;
            done(&back, "saved")
        }
        "revoke" => {
            let holder = subject(query, query.get("name").to_owned());
            change_rights(
                visit,
                RightsChange::RemoveGrant(RemoveGrant::new(holder, named_grant(query))),
                &back,
            )
            .await
        }
        other => Err(invalid(format!("permissions have no action '{other}'"))),
    }
}
