//! Listings and diffs of the selected files. They skip the paths that no pattern can match.

use braid_client::Entries;
use braid_types::{Code, Error, PathPrefix};
use futures::TryStreamExt;

use crate::working_copy::link::Source;

/// A listing of a directory's objects, or of their changes.
pub(super) struct SelectedListing<'a, T, Open> {
    pub(super) source: &'a Source,
    /// Streams the items with a prefix, optionally only those after a path.
    pub(super) open: Open,
    pub(super) path_of: fn(&T) -> &str,
}

impl<T, Open: Fn(PathPrefix, Option<PathPrefix>) -> Entries<T>> SelectedListing<'_, T, Open> {
    /// Passes each selected item to `take`, with its path in the folder. An item may be passed twice.
    pub(super) async fn read(&self, mut take: impl FnMut(String, T)) -> Result<(), Error> {
        for beginning in self.source.selection.list_beginnings() {
            match self.read_from(beginning, &mut take).await {
                // A user who is limited to paths may list the directory, which then shows only those, but no other path in it.
                Err(error) if error.code() == Code::PermissionDenied && !beginning.is_empty() => {
                    return self.read_from("", &mut take).await;
                }
                read => read?,
            }
        }
        Ok(())
    }

    async fn read_from(&self, beginning: &str, take: &mut impl FnMut(String, T)) -> Result<(), Error> {
        let Source { prefix, selection, .. } = self.source;
        let listed = PathPrefix::new(format!("{prefix}{beginning}"))?;
        let mut items = (self.open)(listed.clone(), None);
        while let Some(item) = items.try_next().await? {
            let whole = (self.path_of)(&item);
            let Some(path) = whole.strip_prefix(prefix.as_str()) else { continue };
            if selection.contains(path) {
                let path = path.to_owned();
                take(path, item);
            } else if let Some(directory) = selection.find_skipped_around(path)
                && let Ok(end) = PathPrefix::new(format!("{prefix}{directory}{}", char::MAX))
                && whole < end.as_str()
            {
                items = (self.open)(listed.clone(), Some(end));
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::sync::Arc;
    use std::sync::atomic::{AtomicUsize, Ordering};

    use braid_types::{RefExpression, RepositoryName};
    use futures::{StreamExt, stream};

    use super::*;
    use crate::working_copy::selection::tests::select;

    /// Lists a directory with 1,000 objects in `raw/`. Returns the selected paths, and the number of objects that were sent.
    async fn list(rules: &str, denied: &str) -> (Vec<String>, usize) {
        let raw = (1000..2000).map(|number| format!("raw/{number}"));
        let others = [".braidignore", "a.csv", "labels/a.csv", "labels/b.png", "raw/\u{10ffff}x", "z"];
        let mut paths: Vec<String> =
            raw.chain(others.map(str::to_owned)).map(|path| format!("d/{path}")).collect();
        paths.sort();
        let sent = Arc::new(AtomicUsize::new(0));
        let open = |prefix: PathPrefix, after: Option<PathPrefix>| -> Entries<String> {
            if prefix.as_str() == denied {
                return stream::iter([Err(Error::new(Code::PermissionDenied, denied, "no"))]).boxed();
            }
            let (mut paths, sent) = (paths.clone(), Arc::clone(&sent));
            let after = after.unwrap_or_default();
            paths.retain(|path| path.starts_with(prefix.as_str()) && path.as_str() > after.as_str());
            let send = move |path| {
                sent.fetch_add(1, Ordering::Relaxed);
                Ok(path)
            };
            stream::iter(paths).map(send).boxed()
        };
        let source = Source {
            repository: RepositoryName::new("lake").unwrap(),
            reference: RefExpression::parse("main").unwrap(),
            prefix: PathPrefix::new("d/").unwrap(),
            selection: select(rules),
        };
        let mut selected = BTreeSet::<String>::new();
        let listing = SelectedListing { source: &source, open, path_of: String::as_str };
        listing.read(|path, _| selected.extend([path])).await.unwrap();
        (selected.into_iter().collect(), sent.load(Ordering::Relaxed))
    }

    #[tokio::test]
    async fn what_no_pattern_can_match_is_not_sent() {
        for (rules, expected, count) in [
            ("-* +labels/*.csv", ".braidignore labels/a.csv", 3),
            ("-* +z +labels +labels/a.csv", ".braidignore labels/a.csv labels/b.png z", 4),
            ("-raw/", ".braidignore a.csv labels/a.csv labels/b.png z", 7),
            ("-raw/ -labels +raw/1500", ".braidignore a.csv raw/1500 z", 1005),
            ("-* +*.csv", ".braidignore a.csv labels/a.csv", 1006),
        ] {
            let (selected, sent) = list(rules, "").await;
            assert_eq!((selected.join(" ").as_str(), sent), (expected, count), "{rules}");
        }
    }

    #[tokio::test]
    async fn a_refused_prefix_is_not_taken_for_an_empty_one() {
        assert_eq!(list("-* +labels/a.csv", "d/labels/a.csv").await.0, [".braidignore", "labels/a.csv"]);
    }
}
