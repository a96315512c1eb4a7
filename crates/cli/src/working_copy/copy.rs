//! A working copy: a folder, its source, and the index of its files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use braid_client::Client;
use braid_types::{Error, Time};

use crate::failure::Failure;
use crate::working_copy::changes::Changes;
use crate::working_copy::index::{self, Index, Row, Tree};
use crate::working_copy::link::Link;
use crate::working_copy::names::leave_out;
use crate::working_copy::remote::{self, Targets};
use crate::working_copy::scan::{Scan, has_data, scan};
use crate::working_copy::stamp::Stamp;

/// Operation names, recorded in the link while the operation is in progress.
pub(crate) const CLONE: &str = "clone";

/// A working copy.
#[derive(Debug)]
pub(crate) struct WorkingCopy {
    /// The folder's canonical path.
    pub(crate) folder: PathBuf,
    pub(crate) link: Link,
    pub(crate) index: Index,
    /// Committed files, with their stamps at the time of the commit.
    pub(crate) sent: BTreeMap<String, Stamp>,
    /// Path of the index file, if there is one.
    place: Option<PathBuf>,
}

impl WorkingCopy {
    /// Opens the working copy that contains `path`. The index is loaded from the cache, or else rebuilt from
    /// the server.
    ///
    /// # Errors
    /// Those of [`Link::find`], and of the server.
    pub(crate) async fn open(path: &Path, cache: Option<&Path>, client: &Client) -> Result<Self, Failure> {
        let (folder, link) = Link::find(path)?;
        Self::load(folder, link, cache, client).await
    }

    /// Loads the working copy in `folder` with this link.
    pub(crate) async fn load(
        folder: PathBuf,
        link: Link,
        cache: Option<&Path>,
        client: &Client,
    ) -> Result<Self, Failure> {
        let place = cache.map(|cache| index::place(cache, &folder));
        let found = place.as_deref().and_then(Index::load);
        let tree = Tree::new(&link.source.repository, &link.commit, &link.source.prefix);
        let index = match found {
            _ if link.unfinished == CLONE => Index { toward: Some(link.commit.to_hex()), ..Index::new(tree) },
            Some(found) if found.tree == tree => found,
            found => rebuild_index(client, &link, tree, found).await?,
        };
        Ok(Self { folder, link, index, sent: BTreeMap::new(), place })
    }

    /// Returns whether the clone is unfinished, so that no file is certain to exist.
    pub(crate) fn is_cloning(&self) -> bool {
        self.link.unfinished == CLONE
    }

    /// Compares the folder with the recorded commit.
    pub(crate) async fn scan(&mut self, now: Time) -> Result<Scan, Failure> {
        let scan = scan(&self.folder, &mut self.index.rows, now).await?;
        if scan.has_learned {
            self.save_index();
        }
        Ok(scan)
    }

    /// Saves the index. Errors are ignored: unsaved information is recomputed next time.
    pub(crate) fn save_index(&self) {
        if let Some(place) = &self.place {
            let _ = self.index.save(place);
        }
    }

    /// Returns the local changes that match the target.
    pub(crate) async fn alike(
        &self,
        changes: &Changes,
        targets: &Targets,
        now: Time,
    ) -> Result<BTreeSet<String>, Failure> {
        let mut alike = BTreeSet::new();
        for (path, change) in changes {
            let (Some(stamp), Some(Some(version))) = (change.stamp(), targets.get(path)) else { continue };
            let row = Row { version: version.clone(), seen: None };
            if self.sent.get(path) == Some(&stamp) || has_data(&self.folder, path, &row, &stamp, now).await? {
                alike.insert(path.clone());
            }
        }
        Ok(alike)
    }
}

/// Rebuilds the index from the server. File stamps from an older index remain valid.
async fn rebuild_index(client: &Client, link: &Link, tree: Tree, old: Option<Index>) -> Result<Index, Error> {
    let mut old = old.unwrap_or_else(|| Index::new(tree.clone()));
    let mut files = remote::files(client, &link.source, &link.commit).await?;
    leave_out(&BTreeMap::new(), &mut files);
    let rows = files.into_iter().filter_map(|(path, version)| {
        let (version, known) = (version?, old.rows.remove(&path));
        let seen = known.filter(|known| known.version.is_same_data(&version)).and_then(|known| known.seen);
        Some((path, Row { version, seen }))
    });
    Ok(Index { tree, rows: rows.collect(), toward: None, upload: old.upload })
}
