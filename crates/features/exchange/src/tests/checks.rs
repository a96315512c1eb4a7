//! Checks in restored repositories.

mod hooks;
