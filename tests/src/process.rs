//! End-to-end tests of the binary: server processes that are started, killed and stopped, and the command
//! line against them.

mod administration;
mod attributes;
mod binary;
mod cluster;
mod command_line;
mod coordinators;
mod demo;
mod demo_on_nodes;
mod documentation;
mod examples;
mod express;
mod feed;
mod gc;
mod ground;
mod history;
mod hook_files;
mod kills;
mod lifecycle;
mod load;
mod metrics;
mod refusals;
mod releases;
mod roles;
mod rotation;
mod secrets;
mod server;
mod server_config;
mod storage_check;
mod tls;
mod traces;
mod typed_values;
mod upload_costs;
mod webhooks;
mod whole_cluster;
mod workers;
