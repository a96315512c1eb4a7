pub mod hooks;
pub mod judge;
