mod contract;
mod conversion;
mod list_batch;
mod object_view;
mod samples;
mod status;
