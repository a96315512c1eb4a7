//! Where the time of a request goes, and the log of slow requests.
//!
//! | word | meaning |
//! |---|---|
//! | stopwatch | the times of the requests that a task works for; it is a task-local variable |
//! | part | what a request can spend time on, such as the database |
//! | activity | one stretch of a part, from [`Part::begin`] until its guard is dropped |
//!
//! Activities may nest and overlap. Each moment counts for one part alone, the first of [`Part`] that is under way, so the parts
//! never add up to more than the request's time.
//!
//! A task that works for requests enters their [`Stopwatch`]. If it does not, the request's wait for that task begins an activity.

mod log;
mod part;
mod record;
mod stopwatch;
#[cfg(test)]
mod tests;
mod times;

pub use log::{SlowRequestLog, TimedRequest};
pub use part::{Activity, Part};
pub use record::RequestNames;
pub use stopwatch::Stopwatch;
pub use times::RequestTimes;
