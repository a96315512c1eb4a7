//! Names that are similar to one that was not found.

use braid_client::Client;
use braid_types::{Code, Error, RepositoryName};
use futures::{StreamExt, TryStreamExt};

/// Limit on the number of names compared, so that the error is not delayed.
const COMPARED: usize = 1000;

/// Suggests an alternative to the repository, branch or tag that `error` reports as not found.
pub(crate) async fn suggestion(client: &Client, error: &Error) -> Option<String> {
    let name = error.subject().split(['~', '^', '@', '$']).next().unwrap_or_default();
    let names = candidates(client, error).await?;
    if error.code() == Code::RepositoryNotFound && names.is_empty() {
        return Some("there is no repository yet: create one with `braid repo create`".to_owned());
    }
    nearest(name, &names).map(|near| format!("did you mean '{near}'?"))
}

/// Lists names of the kind that was not found. Returns `None` for other errors.
async fn candidates(client: &Client, error: &Error) -> Option<Vec<String>> {
    let branches = |repository: &RepositoryName| {
        client.branches(repository, "").map_ok(|branch| branch.name.to_string())
    };
    let tags = |repository: &RepositoryName| client.tags(repository, "").map_ok(|tag| tag.name.to_string());
    let names = match error.code() {
        Code::RepositoryNotFound => {
            client.repositories("").map_ok(|repository| repository.name.to_string()).boxed()
        }
        Code::BranchNotFound => branches(&searched_repository(error)?).boxed(),
        Code::TagNotFound => tags(&searched_repository(error)?).boxed(),
        Code::RefNotFound => {
            let repository = searched_repository(error)?;
            branches(&repository).take(COMPARED / 2).chain(tags(&repository)).boxed()
        }
        _ => return None,
    };
    names.take(COMPARED).try_collect().await.ok()
}

/// Returns the repository that the server searched, which starts the error message.
pub(crate) fn searched_repository(error: &Error) -> Option<RepositoryName> {
    let (name, _) = error.message().strip_prefix("repository '")?.split_once('\'')?;
    RepositoryName::new(name).ok()
}

/// Returns the name with the smallest edit distance, if it is close enough.
fn nearest<'a>(name: &str, names: &'a [String]) -> Option<&'a str> {
    let most = 1 + name.len() / 4;
    let distance = |other: &&String| strsim::damerau_levenshtein(&name.to_lowercase(), &other.to_lowercase());
    let near = names.iter().min_by_key(distance).filter(|near| distance(near) <= most);
    near.map(String::as_str)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_typing_errors_are_seen_through() {
        let names = ["main", "release-1", "dev"].map(str::to_owned);
        for (typed, meant) in [
            ("mian", Some("main")),
            ("Main", Some("main")),
            ("relase1", Some("release-1")),
            ("master", None),
            ("x", None),
        ] {
            assert_eq!(nearest(typed, &names), meant, "{typed}");
        }
    }
}
