//! Reading records without a decoder process.

use std::io;
use std::sync::Arc;

use braid_boxed::boxed;
use braid_tables::delta::{Checkpoints, EachStored, UriFilter};
use braid_types::{Code, Error, Result};
use bytes::Bytes;

use crate::batches::for_each_action;
use crate::decoder::{FromDecoder, Parent};
use crate::job::Contents;
use crate::parquet::send_records;

/// Decodes in this process, which a damaged file can end. It is for a process that has limits of its own, as that of a script has.
pub struct InProcess;

#[boxed]
impl Checkpoints for InProcess {
    async fn read_actions(
        &self,
        _: &str,
        file: Bytes,
        wanted: &[&str],
        may_want: &UriFilter<'_>,
        each: &mut EachStored<'_>,
    ) -> Result<()> {
        let contents = Contents::Checkpoint(wanted.iter().map(|name| (*name).to_owned()).collect());
        read_batches(&contents, file, |batch| for_each_action(batch, may_want, each))
    }
}

pub(crate) fn read_batches(
    contents: &Contents,
    file: Bytes,
    mut each: impl FnMut(&[u8]) -> Result<()>,
) -> Result<()> {
    let (size, mut taken) = (file.len() as u64, Ok(()));
    let sent = send_records(contents, size, &(Arc::new(Whole(file)) as _), &mut |batch| {
        taken = each(&batch);
        taken.clone().map_err(|error| error.to_string())
    });
    taken.and(sent.map_err(|cause| Error::new(Code::InvalidArgument, "file", cause)))
}

struct Whole(Bytes);

impl Parent for Whole {
    fn read(&self, _: usize, start: u64, length: u64) -> io::Result<Bytes> {
        Ok(self.0.slice(start as usize..(start + length) as usize))
    }

    fn tell(&self, _: FromDecoder) {}
}
