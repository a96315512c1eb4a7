mod contract;
mod conversion;
mod diff_batch;
pub(crate) mod filler;
mod list_batch;
mod object_view;
mod samples;
mod status;
