//! Making the packs name all data of all commits, for a caller that reads nothing else.

use std::collections::HashSet;

use braid_boxed::boxed;
use braid_packs::{Builder, Packs, PathChange, PathSpan, Position};
use braid_tree::Diff;
use braid_types::{Code, Result};
use futures::{StreamExt, TryStreamExt, stream};
use parking_lot::Mutex;

use super::{Packer, READ_AHEAD};
use crate::context::Context;
use crate::guards::packed::load_packs;
use crate::operation::history::changes::{CommitChanges, open_differences};
use crate::operation::history::pack::is_due;
use crate::ports::storage::Folder;
use crate::record::RepositoryRecord;
use crate::record::packs::PacksRecord;
use crate::transaction::attempt::{Attempt, repeat_if_unknown, retry};

/// Packs the commits that are not packed, and adds the relocations that earlier releases have left out. The change feed must
/// have caught up, because it counts the changes of refs.
#[boxed]
pub async fn complete_packs(context: &Context, repository: &RepositoryRecord) -> Result<()> {
    let packer = Packer {
        context: context.clone(),
        repository: repository.clone(),
        expiring: HashSet::new(),
        progress: Mutex::default(),
    };
    if is_due(context, repository, 1).await? {
        packer.run(false).await?;
    }
    retry(context, || async { repeat_if_unknown(packer.add_relocations().await) }).await
}

#[boxed]
impl Packer {
    /// Goes from the newest commits to the oldest, and publishes after each batch.
    async fn add_relocations(&self) -> Result<Attempt<()>> {
        let Self { context, repository, .. } = self;
        loop {
            let mut found = load_packs(&context.snapshot().await?, repository).await?;
            let end = found.manifest.relocations_from.unwrap_or(found.manifest.commits() as Position);
            if end == 0 {
                return Ok(Attempt::Done(()));
            }
            let start = end.saturating_sub(context.settings.pack_batch as Position);
            let packs =
                context.packs.open(context.files(repository, Folder::Packs)?, found.manifest.clone()).await?;
            let mut builder = Builder::new(&packs, context.settings.pack_sizes, context.random());
            let mut commits = stream::iter(start..end)
                .map(|position| self.first_relocation(&packs, position))
                .buffered(READ_AHEAD);
            while let Some(commit) = commits.try_next().await? {
                let Some((position, first, mut others)) = commit else { continue };
                builder.add_relocation(position, first).await?;
                while let Some(relocation) = others.next().await? {
                    builder.add_relocation(position, relocation).await?;
                }
            }
            builder.record_relocations_from(start);
            let record = PacksRecord { manifest: builder.finish().await?, ..found };
            if let lost @ Attempt::LostRace(_) = self.publish(&record, &mut found.manifest, &[]).await? {
                return Ok(lost);
            }
        }
    }

    async fn first_relocation(
        &self,
        packs: &Packs,
        position: Position,
    ) -> Result<Option<(Position, PathChange, CommitChanges)>> {
        let id = packs.graph().id(position);
        match open_differences(&self.context, &self.repository, id, PathSpan::default(), Diff::of_relocations)
            .await
        {
            Ok(mut relocations) => Ok(relocations.next().await?.map(|first| (position, first, relocations))),
            // The packs of a restored repository may have commits that were made after its dump.
            Err(error) if error.code() == Code::CommitNotFound => Ok(None),
            Err(error) => Err(error),
        }
    }
}
