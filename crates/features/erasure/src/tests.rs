mod erasure;
mod jobs;
mod model;
