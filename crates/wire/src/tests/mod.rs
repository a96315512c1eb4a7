mod contract;
mod conversion;
mod diff_batch;
mod list_batch;
mod object_view;
mod samples;
mod status;
