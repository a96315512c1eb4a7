//! Parts of jobs. They reach workers as the parts of trees do, but only their feature knows what is in them.

use bytes::Bytes;
use prost::Message;

use crate::context::Context;
use crate::operation::parts::find_able_workers;

/// A part of a job, in its feature's encoding. Computing it twice, or after its job has ended, must do no harm.
///
/// The tags follow those of the tasks for trees. A process refuses a tag that it does not know.
#[derive(Clone, PartialEq, prost::Oneof)]
pub enum JobPart {
    /// An encoded part of a garbage collection.
    #[prost(bytes = "bytes", tag = "11")]
    Gc(Bytes),
    /// An encoded part of an import.
    #[prost(bytes = "bytes", tag = "12")]
    Import(Bytes),
}

#[derive(Clone, PartialEq, Message)]
struct JobPartMessage {
    #[prost(oneof = "JobPart", tags = "11, 12")]
    part: Option<JobPart>,
}

impl JobPart {
    /// Returns `None` for any other task.
    pub fn of_task(task: &Bytes) -> Option<Self> {
        JobPartMessage::decode(task.clone()).ok()?.part
    }
}

/// Returns how many parts of a job the workers should have at once; 0 without workers.
pub fn count_worker_slots(context: &Context) -> usize {
    context.part_workers().map_or(0, |workers| workers.parts())
}

/// Has a worker compute a part. Returns `None` if none did, and the caller then computes it itself.
pub async fn compute_on_worker(context: &Context, part: JobPart) -> Option<Bytes> {
    let task = JobPartMessage { part: Some(part) }.encode_to_vec();
    find_able_workers(context)?.compute(task.into()).await.ok()
}
