//! Sources of randomness. They are injected, so that a seed reproduces a run.

use std::fmt::Debug;
use std::sync::atomic::{AtomicU64, Ordering};

use ring::digest::{Context, SHA256};

/// A source of random bytes.
pub trait Random: Send + Sync + Debug + 'static {
    /// Fills `bytes` with random bytes.
    fn fill(&self, bytes: &mut [u8]);
}

impl dyn Random {
    /// Returns an array of random bytes.
    pub fn bytes<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.fill(&mut bytes);
        bytes
    }
}

/// The operating system's random number generator.
#[derive(Debug, Clone, Copy, Default)]
pub struct SystemRandom;

impl Random for SystemRandom {
    fn fill(&self, bytes: &mut [u8]) {
        #[expect(
            clippy::disallowed_methods,
            reason = "this is the one place where the system's randomness is read"
        )]
        let filled = getrandom::fill(bytes);
        filled.expect("the operating system provides random bytes");
    }
}

/// A reproducible stream of bytes: SHA-256 over seed and counter. For tests and simulations, never for secrets.
#[derive(Debug)]
pub struct SeededRandom {
    seed: u64,
    counter: AtomicU64,
}

impl SeededRandom {
    /// Creates the stream for `seed`.
    pub fn new(seed: u64) -> Self {
        Self { seed, counter: AtomicU64::new(0) }
    }
}

impl Random for SeededRandom {
    fn fill(&self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(32) {
            let counter = self.counter.fetch_add(1, Ordering::Relaxed);
            let mut hasher = Context::new(&SHA256);
            hasher.update(&self.seed.to_be_bytes());
            hasher.update(&counter.to_be_bytes());
            chunk.copy_from_slice(&hasher.finish().as_ref()[..chunk.len()]);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_seed_gives_the_same_stream_again() {
        let draw = |seed| -> ([u8; 16], [u8; 40]) {
            let random: &dyn Random = &SeededRandom::new(seed);
            (random.bytes(), random.bytes())
        };
        assert_eq!(draw(7), draw(7));
        assert_ne!(draw(7), draw(8));
    }
}
