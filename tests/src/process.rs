//! The binary as users run it: processes that are started, killed and told to stop, and the command line against them.

mod administration;
mod binary;
mod cluster;
mod command_line;
mod coordinators;
mod demo;
mod demo_on_nodes;
mod documentation;
mod examples;
mod express;
mod ground;
mod kills;
mod lifecycle;
mod load;
mod metrics;
mod refusals;
mod roles;
mod rotation;
mod secrets;
mod server;
mod server_config;
mod storage_check;
mod tls;
mod traces;
mod whole_cluster;
mod workers;
