//! Erasures in the list of jobs.

mod jobs;
