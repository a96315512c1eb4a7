//! The addresses of lakeFS's web UI, which people have saved and to which tools such as its Airflow provider link.

use braid_types::RepositoryName;
use http::Uri;
use percent_encoding::percent_decode_str;

use crate::fields::Fields;
use crate::link::Link;

/// Returns the nearest page; `None` for an address outside of lakeFS's web UI. A list opens at its beginning.
pub(crate) fn translate(address: &Uri) -> Option<Link> {
    let query = Fields::parse(address.query().unwrap_or_default().as_bytes());
    let parts = address.path().trim_end_matches('/').split('/').skip(1);
    let parts: Vec<_> = parts.map(|part| percent_decode_str(part).decode_utf8_lossy()).collect();
    let parts: Vec<&str> = parts.iter().map(|part| &**part).collect();
    Some(match parts[..] {
        ["repositories"] => Link::top("").with("q", query.get("search")),
        ["repositories", name, ref page @ ..] => match RepositoryName::new(name) {
            Ok(repository) => translate_in_repository(&repository, page, &query),
            Err(_) => Link::top(""),
        },
        ["auth", ref page @ ..] => translate_in_auth(page, &query),
        ["setup", ..] | ["datasets"] => Link::top(""),
        _ => return None,
    })
}

fn translate_in_repository(repository: &RepositoryName, page: &[&str], query: &Fields) -> Link {
    let to = |page| Link::of(repository, page);
    let at = |page, path| to(page).with("ref", query.get("ref")).with("path", query.get(path));
    match *page {
        ["objects"] if query.get("showChanges") == "true" => at("changes", "path"),
        ["objects"] if query.has("upload") => at("upload", "path"),
        ["objects"] if query.has("importDialog") => at("import", "path"),
        ["object"] if query.has("path") => at("object", "path"),
        ["changes"] => at("changes", "prefix"),
        ["commits"] => to("commits").with("ref", query.get("ref")),
        ["commits", id] => to("commit").with("id", id).with("path", query.get("prefix")),
        ["branches"] => to("branches").with("q", query.get("prefix")),
        ["branches", branch, "revert"] => match query.get("commits") {
            id if id.is_empty() || id.contains(',') => to("commits").with("ref", branch),
            id => to("commit").with("id", id).with("branch", branch),
        },
        ["tags"] => to("tags").with("q", query.get("prefix")),
        // lakeFS calls the destination `ref`, and the source `compare`.
        ["compare", ..] | ["pulls", "create"] => to("compare")
            .with("base", query.get("ref"))
            .with("ref", query.get("compare"))
            .with("path", query.get("prefix")),
        ["pulls"] => to("pulls"),
        ["pulls", id] => to("pull").with("id", id),
        ["actions"] => to("checks"),
        ["actions", id] => to("check").with("id", id),
        ["settings", ..] => to("settings"),
        _ => at("", "path"),
    }
}

fn translate_in_auth(page: &[&str], query: &Fields) -> Link {
    match *page {
        // A page asks for the sign-in by itself.
        ["login"] => {
            let next =
                query.get("next").parse::<Uri>().ok().filter(|next| !next.path().starts_with("/auth/login"));
            next.as_ref().and_then(translate).unwrap_or_else(|| Link::top(""))
        }
        ["users", "create"] => Link::top(""),
        [list @ ("users" | "groups" | "policies")] => Link::top(list).with("q", query.get("prefix")),
        ["users", name, ..] => Link::top("user").with("name", name),
        ["groups", name, ..] => Link::top("group").with("name", name),
        ["policies", name, ..] => Link::top("policy").with("name", name),
        // The user's own keys.
        _ => Link::top("user"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn translated(address: &str) -> Option<String> {
        translate(&address.parse().unwrap()).map(|link| link.to_string())
    }

    #[test]
    fn pages_of_a_repository_keep_their_refs_and_paths() {
        for (theirs, ours) in [
            ("", ""),
            ("/objects?ref=dev&path=a+b%2F", "?ref=dev&path=a%20b/"),
            ("/objects?ref=dev&showChanges=true", "changes?ref=dev"),
            ("/object?ref=v1&path=a%26b", "object?ref=v1&path=a%26b"),
            ("/commits/c0ffee/?prefix=a/", "commit?id=c0ffee&path=a/"),
            ("/branches/dev/revert?commits=c0ffee", "commit?id=c0ffee&branch=dev"),
            ("/branches/dev/revert?commits=a,b", "commits?ref=dev"),
            ("/compare?ref=main&compare=dev", "compare?base=main&ref=dev"),
            ("/unknown?ref=dev", "?ref=dev"),
        ] {
            assert_eq!(
                translated(&format!("/repositories/lake{theirs}")),
                Some(format!("/ui/r/lake/{ours}"))
            );
        }
    }

    #[test]
    fn the_sign_in_leads_only_to_pages() {
        assert_eq!(translated("/auth/login?next=%2Frepositories%2Flake%2Ftags").unwrap(), "/ui/r/lake/tags");
        for next in ["https://other.test/x", "//other.test", "/auth/login?next=/auth/users", ""] {
            assert_eq!(translated(&format!("/auth/login?next={next}")).unwrap(), "/ui/", "{next}");
        }
    }

    #[test]
    fn other_addresses_are_left_alone() {
        for other in ["/", "/lake/main/a.csv", "/repositories-2", "/authors/main", "/metrics"] {
            assert_eq!(translated(other), None, "{other}");
        }
    }
}
