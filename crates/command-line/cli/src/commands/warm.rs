//! `warm`: loading the committed entries under a prefix into the cache, and their data.

use std::fmt;

use braid_client::{Warm as Request, WarmData, WarmDataProgress};
use clap::Args;
use futures::TryStreamExt;
use serde::Serialize;

use super::unmatched::{Shown, note_prefix};
use crate::address::TreeAddress;
use crate::exit::Exit;
use crate::failure::Failure;
use crate::session::Session;
use crate::spinner::Spinner;
use crate::text::{Count, Size};

/// Arguments of `warm`.
#[derive(Debug, Args)]
#[command(after_help = "Examples:
  braid warm braid://lake/main
  braid warm braid://lake/v1.0/images/2026/
  braid warm braid://lake/v1.0/images/2026/ --data

Loads the metadata of all committed objects whose paths begin with the given prefix, so that the first job that reads them does not
wait for S3. It goes to the cluster's workers, or into the memory of a server without workers.

--data also loads the data of those objects, and of uncommitted ones, into the workers that cache data. It is refused if none does.
What is cached already is not read again.")]
pub struct Warm {
    /// braid://repository/ref/prefix
    tree: TreeAddress,

    /// Also load the data of the objects
    #[arg(long)]
    data: bool,
}

/// Summary of what is cached.
#[derive(Serialize)]
struct Warmed {
    ranges: u64,
    #[serde(skip_serializing_if = "Option::is_none")]
    data: Option<WarmedData>,
}

#[derive(Default, Serialize)]
struct WarmedData {
    objects: u64,
    bytes: u64,
    fetched_bytes: u64,
    skipped_objects: u64,
    unkept_bytes: u64,
    limit_bytes: u64,
}

impl From<WarmDataProgress> for WarmedData {
    fn from(progress: WarmDataProgress) -> Self {
        let WarmDataProgress {
            objects,
            bytes,
            fetched_bytes,
            skipped_objects,
            unkept_bytes,
            limit_bytes,
            ..
        } = progress;
        Self { objects, bytes, fetched_bytes, skipped_objects, unkept_bytes, limit_bytes }
    }
}

impl fmt::Display for Warmed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} in the cache", Count(self.ranges, "range"))?;
        self.data.iter().try_for_each(|data| write!(f, "\n{data}"))
    }
}

impl fmt::Display for WarmedData {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (objects, bytes, fetched) =
            (Count(self.objects, "object"), Size(self.bytes), Size(self.fetched_bytes));
        write!(f, "{objects} with {bytes} in the data cache, {fetched} of it new")?;
        if self.skipped_objects > 0 {
            write!(f, "; {} skipped: empty, inline or without an entity tag", self.skipped_objects)?;
        }
        Ok(())
    }
}

impl Warm {
    pub(crate) async fn run(self, mut session: Session<'_>) -> Result<Exit, Failure> {
        let TreeAddress { repository, reference, path: prefix } = self.tree.clone();
        let request = WarmData::new(repository.clone(), reference.clone(), prefix.clone());
        // Data goes first, so that a refusal comes at once.
        let data = if self.data { Some(warm_data(&mut session, request).await?) } else { None };
        let warmed = session.client.warm(Request { repository, reference, prefix }).await?;
        let is_partial = data.as_ref().is_some_and(|data| data.unkept_bytes > 0);
        session.console.show(&Warmed { ranges: warmed.ranges, data }).await?;
        // A range that spans the prefix is loaded even if none of its paths has it.
        Box::pin(note_prefix(&self.tree, Shown::Nothing, &mut session)).await;
        Ok(if is_partial { Exit::Partial } else { Exit::Done })
    }
}

async fn warm_data(session: &mut Session<'_>, request: WarmData) -> Result<WarmedData, Failure> {
    let mut progress = session.client.warm_data(request);
    let spinner = Spinner::start(session.console);
    let mut data = WarmedData::default();
    while let Some(totals) = progress.try_next().await? {
        data = totals.into();
        spinner.set_message(&data);
    }
    session.console.bar.finish_and_clear();
    if data.bytes + data.unkept_bytes > data.limit_bytes {
        let limit = Size(data.limit_bytes);
        session.console.note(format_args!("the workers cache at most {limit}, so not all of the data stays"));
    }
    if data.unkept_bytes > 0 {
        let unkept = Size(data.unkept_bytes);
        session.console.note(format_args!(
            "{unkept} was not kept: the cache is full of data in use, a worker or its disk has failed, or linked objects \
             have other entity tags than recorded"
        ));
    }
    Ok(data)
}
