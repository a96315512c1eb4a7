mod contract;
mod conversion;
mod object_view;
mod samples;
mod status;
