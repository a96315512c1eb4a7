//! The HTTP/2 windows of all gRPC connections, on both of their ends.
//!
//! Data that a receiver has not read counts against its stream's window and against the connection's. Once the connection's is
//! full, no other call gets an answer, so a caller that waits for one before it reads on waits for ever. The connection's window
//! therefore holds the full windows of all its streams. Adaptive windows cannot be used: they make both equally large.

/// Maximum number of calls that a node serves on one connection.
pub const CALLS_PER_CONNECTION: u32 = 1000;

/// Bytes of one stream that may be unread. It is also the most that a stream carries in one round trip.
pub const STREAM_WINDOW: u32 = 2 << 20;

/// Bytes of one connection that may be unread. Memory is taken only as they arrive.
pub const CONNECTION_WINDOW: u32 = CALLS_PER_CONNECTION * STREAM_WINDOW;

const _: () = assert!(CONNECTION_WINDOW < 1 << 31, "HTTP/2 has no larger windows");
