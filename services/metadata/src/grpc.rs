//! gRPC over the service: the server, authentication, and the conversion of requests and responses.

mod authentication;
mod batch_responses;
mod handlers;
mod in_process;
mod parse;
mod peers;
mod render;
mod router;
mod serve;
mod wrong_port;

pub use in_process::InProcess;
pub use serve::ServeError;
