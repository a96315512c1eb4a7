//! Lists of roots for lakeFS's Spark job.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_gc::{Address, commits_csv, uncommitted_parquet};
use braid_tree::TreeError;
use braid_types::{Result, xid};

use super::borrowers::tree_reader;
use super::plan::FilesRead;
use super::roots::Roots;
use super::staged::StagedScan;
use crate::context::Context;
use crate::guards::deletion::FileUsage;
use crate::ports::storage::Folder;
use crate::record::RepositoryRecord;

impl Context {
    /// Writes a list of the retained commits, or of the uncommitted objects. Returns its id, and its key in the storage namespace.
    #[boxed]
    pub async fn export_gc_roots(
        &self,
        repository: &RepositoryRecord,
        uncommitted: bool,
    ) -> Result<(String, String)> {
        let mut roots = Roots::read(self, repository).await?;
        // The job deletes whatever the list leaves out, and knows nothing of backups or other installations.
        self.data_guard(repository).permit(FileUsage::garbage_since(i64::MAX)).await?;
        // Later ids come first in a listing, as lakeFS's do.
        let mut id: [u8; 12] = self.random().bytes();
        id[..4].copy_from_slice(&(!(self.now().seconds as u32)).to_be_bytes());
        let id = xid::encode(id);
        let (name, content) = if uncommitted {
            (
                format!("uncommitted/{id}/uncommitted/{id}"),
                uncommitted_parquet(&self.uncommitted_uploads(repository, &mut roots).await?),
            )
        } else {
            let retained = roots.retained(self, repository, self.now().seconds).await?;
            let commits = roots.graph.iter().filter(|(id, _)| {
                roots.expired.get(id).map_or(retained.contains(id), |expiry| !expiry.is_final)
            });
            let commits: Vec<_> = commits.map(|(id, node)| (*id, node.tree)).collect();
            for tree in commits.iter().filter_map(|(_, tree)| *tree).collect::<HashSet<_>>() {
                self.write_flat_copy(repository, tree).await?;
            }
            (format!("commits/run_id={id}/commits.csv"), commits_csv(commits.into_iter()))
        };
        self.files(repository, Folder::GcExports)?.write(&name, content).await?;
        Ok((id, [Folder::GcExports.key(), &name].concat()))
    }

    async fn uncommitted_uploads(
        &self,
        repository: &RepositoryRecord,
        roots: &mut Roots,
    ) -> Result<Vec<Address>> {
        let (mut addresses, mut seen) = (roots.multipart_uploads().await?, HashSet::new());
        let (reader, progress) = (tree_reader(self, repository).await?, FilesRead::default());
        let mut visit = |address: &str| addresses.extend(Address::parse(address).map(|(_, address)| address));
        StagedScan::new(self, repository, &progress, roots).visit(&mut visit).await?;
        for tree in roots.uncommitted_trees() {
            if let Some(file) = reader.visit_uploads(tree, &mut seen, &progress, &mut visit).await? {
                return Err(TreeError::Missing { file }.into());
            }
        }
        addresses.sort_unstable();
        addresses.dedup();
        Ok(addresses)
    }
}
