//! Every page and form. Only a POST changes anything.

use braid_types::{Code, Error};
use futures::future::BoxFuture;
use http::Method;

use crate::admin::{
    access, audit, collection, deletion, erasures, feed, grants, groups, jobs, nodes, policies, secrets,
    settings, space, users, workers,
};
use crate::answers;
use crate::browse::{archive, as_of, blame, embedded, folder, object, picker, repositories, rows, search};
use crate::change::{delete, discard, import, moving, ref_deletion, reflog, refs, uncommitted, undo, upload};
use crate::read_options;
use crate::review::{checks, commit, compare, conflicts, file_change, log, merge, merge_result, pull, pulls};
use crate::sign_in;
use crate::visit::{Answer, Visit};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scope {
    /// `/ui/NAME`, without a session.
    Open,
    /// `/ui/NAME`.
    Top,
    /// `/ui/r/REPOSITORY/NAME`.
    Repository,
}

pub(crate) struct Route {
    pub(crate) scope: Scope,
    pub(crate) method: &'static str,
    pub(crate) name: &'static str,
    /// The page whose tab is marked.
    pub(crate) tab: &'static str,
    pub(crate) handler: for<'a> fn(&'a Visit) -> BoxFuture<'a, Answer>,
}

macro_rules! routes {
    ($($scope:ident $method:ident $name:literal in $tab:literal => $handler:path;)*) => {
        &[$(Route {
            scope: Scope::$scope,
            method: stringify!($method),
            name: $name,
            tab: $tab,
            handler: |visit| Box::pin($handler(visit)),
        }),*]
    };
}

/// The first answers what no other takes.
pub(crate) static ALL: &[Route] = routes! {
    Top GET "unknown" in "" => unknown;
    Open GET "sign-in" in "" => sign_in::form;
    Open POST "sign-in" in "" => sign_in::by_key;
    Open POST "sign-out" in "" => sign_in::sign_out;
    Top GET "answer" in "" => answers::show;
    Top GET "" in "" => repositories::list;
    Top GET "new" in "" => repositories::form;
    Top POST "new" in "" => repositories::create;

    Repository GET "" in "" => folder::show;
    Repository GET "object" in "" => object::show;
    Repository GET "picture" in "" => embedded::picture;
    Repository GET "pdf" in "" => embedded::pdf;
    Repository GET "rows" in "" => rows::show;
    Repository GET "options" in "" => read_options::apply;
    Repository GET "search" in "" => search::show;
    Repository GET "blame" in "" => blame::show;
    Repository GET "refs" in "" => picker::show;
    Repository GET "as-of" in "" => as_of::show;
    Repository GET "archive" in "" => archive::of_folder;
    Repository POST "archive" in "" => archive::of_selection;

    Repository GET "upload" in "" => upload::form;
    Repository POST "upload" in "" => upload::step;
    Repository GET "import" in "" => import::show;
    Repository POST "import" in "" => import::start;
    Repository POST "cancel-import" in "" => import::cancel;
    Repository POST "move" in "" => moving::move_paths;
    Repository POST "delete" in "" => delete::delete;
    Repository GET "changes" in "changes" => uncommitted::show;
    Repository POST "commit" in "changes" => uncommitted::commit;
    Repository POST "discard" in "changes" => discard::discard;
    Repository GET "branches" in "branches" => refs::branches;
    Repository POST "branches" in "branches" => refs::create_branch;
    Repository POST "delete-branch" in "branches" => ref_deletion::delete_branch;
    Repository GET "reflog" in "branches" => reflog::show;
    Repository GET "deleted-branches" in "branches" => reflog::deleted_branches;
    Repository POST "restore-branch" in "branches" => reflog::restore_branch;
    Repository GET "tags" in "tags" => refs::tags;
    Repository POST "tags" in "tags" => refs::create_tag;
    Repository POST "delete-tag" in "tags" => ref_deletion::delete_tag;

    Repository GET "commits" in "commits" => log::show;
    Repository GET "commit" in "commits" => commit::show;
    Repository GET "revert" in "commits" => undo::preview_revert;
    Repository POST "revert" in "commits" => undo::revert;
    Repository GET "rollback" in "commits" => undo::preview_rollback;
    Repository POST "rollback" in "commits" => undo::roll_back;
    Repository GET "compare" in "compare" => compare::show;
    Repository GET "change" in "compare" => file_change::show;
    Repository GET "conflicts" in "compare" => conflicts::show;
    Repository POST "conflicts" in "compare" => conflicts::show;
    Repository POST "merge-result" in "compare" => merge_result::prepare;
    Repository GET "merge-result" in "compare" => merge_result::show;
    Repository POST "merge" in "compare" => merge::merge;
    Repository GET "pulls" in "pulls" => pulls::list;
    Repository POST "pulls" in "pulls" => pulls::create;
    Repository GET "pull" in "pulls" => pull::show;
    Repository POST "pull" in "pulls" => pull::change;
    Repository GET "checks" in "checks" => checks::list;
    Repository GET "check" in "checks" => checks::show;
    Repository POST "try-checks" in "checks" => checks::trial;

    Repository GET "activity" in "activity" => feed::show;
    Repository GET "settings" in "settings" => settings::show;
    Repository POST "protection" in "settings" => settings::set_protection;
    Repository POST "retention" in "settings" => settings::set_retention;
    Repository POST "required-checks" in "settings" => settings::set_checks;
    Repository POST "secrets" in "settings" => secrets::change;
    Repository POST "allow-changes" in "settings" => settings::allow_changes;
    Repository GET "space" in "settings" => space::show;
    Repository GET "collection" in "settings" => collection::show;
    Repository POST "collection" in "settings" => collection::change;
    Repository GET "delete-repository" in "settings" => deletion::ask;
    Repository POST "delete-repository" in "settings" => deletion::delete;
    Repository GET "access" in "access" => grants::list;
    Repository POST "access" in "access" => grants::change;
    Repository GET "erasures" in "erasures" => erasures::list;
    Repository POST "erasure-rules" in "erasures" => erasures::rules::change;
    Repository GET "erase" in "erasures" => erasures::start::form;
    Repository POST "erase" in "erasures" => erasures::start::step;
    Repository GET "erasure" in "erasures" => erasures::detail::show;
    Repository POST "erasure" in "erasures" => erasures::detail::act;
    Repository GET "receipt" in "erasures" => erasures::detail::receipt;
    Repository GET "audit" in "audit" => audit::show;
    Top GET "users" in "users" => users::list;
    Top POST "users" in "users" => users::create;
    Top GET "user" in "users" => users::show;
    Top POST "user" in "users" => users::change;
    Top GET "groups" in "groups" => groups::list;
    Top POST "groups" in "groups" => groups::create;
    Top GET "group" in "groups" => groups::show;
    Top POST "group" in "groups" => groups::change;
    Top GET "policies" in "policies" => policies::list;
    Top GET "new-policy" in "policies" => policies::form;
    Top POST "new-policy" in "policies" => policies::create;
    Top GET "policy" in "policies" => policies::show;
    Top POST "policy" in "policies" => policies::change;
    Top POST "access" in "users" => access::change;
    Top GET "audit" in "audit" => audit::show;
    Top GET "jobs" in "jobs" => jobs::list;
    Top POST "jobs" in "jobs" => jobs::cancel;
    Top GET "nodes" in "nodes" => nodes::show;
    Top GET "workers" in "workers" => workers::show;
    Top POST "workers" in "workers" => workers::drain;
};

impl Route {
    /// Returns the name under which its requests are counted.
    pub(crate) fn key(&self) -> String {
        let repository = if self.scope == Scope::Repository { "r/" } else { "" };
        format!("{} /{repository}{}", self.method, self.name)
    }
}

/// Returns all that is served below the root, such as `GET /ui/r/{repository}/object`.
pub fn operations() -> Vec<String> {
    let of_route = |Route { scope, method, name, .. }: &Route| {
        let repository = if *scope == Scope::Repository { "r/{repository}/" } else { "" };
        format!("{method} {}{repository}{name}", crate::ROOT)
    };
    ALL.iter().map(of_route).chain(["GET /ui/assets/{version}/{asset}".to_owned()]).collect()
}

/// Returns the route for a path below the root, and the repository that it names.
pub(crate) fn find<'a>(method: &Method, path: &'a str) -> (&'static Route, Option<&'a str>) {
    let method = if method == Method::HEAD { "GET" } else { method.as_str() };
    let (repository, name) = match path.strip_prefix("r/") {
        Some(rest) => {
            rest.split_once('/').map_or((Some(rest), ""), |(repository, name)| (Some(repository), name))
        }
        None => (None, path),
    };
    let fits = |route: &&Route| {
        (route.method, route.name, route.scope == Scope::Repository) == (method, name, repository.is_some())
    };
    ALL.iter().find(fits).map_or((&ALL[0], None), |route| (route, repository))
}

async fn unknown(_: &Visit) -> Answer {
    Err(Error::new(Code::ObjectNotFound, "", "there is no page at this address"))
}
