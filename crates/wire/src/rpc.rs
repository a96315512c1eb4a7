//! The methods of the contract with the types of their messages, in one module for each service.

use std::marker::PhantomData;

/// A method that takes an `M` and returns one `A`.
pub struct Unary<M, A> {
    /// The path of its calls, such as `/braid.v1.ObjectService/StatObject`.
    pub path: &'static str,
    messages: PhantomData<fn(M) -> A>,
}

/// A method that takes an `M` and returns a stream of `A`.
pub struct Streaming<M, A> {
    /// The path of its calls.
    pub path: &'static str,
    messages: PhantomData<fn(M) -> A>,
}

impl<M, A> Clone for Streaming<M, A> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<M, A> Copy for Streaming<M, A> {}

include!(concat!(env!("OUT_DIR"), "/rpc.rs"));
