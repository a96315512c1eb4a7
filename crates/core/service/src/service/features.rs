//! How the service holds its features without depending on them.

use std::sync::Arc;

use http::Extensions;

/// The state of each feature, by its type.
#[derive(Default)]
pub struct FeatureStates(Extensions);

impl FeatureStates {
    /// Adds the state of a feature. It replaces any other of the same type.
    pub fn with<T: Send + Sync + 'static>(mut self, state: Arc<T>) -> Self {
        self.0.insert(state);
        self
    }

    /// Returns the state of this type.
    ///
    /// # Panics
    /// If start-up has not added it.
    pub fn get<T: Send + Sync + 'static>(&self) -> &Arc<T> {
        self.0.get().expect("`Metadata::new` adds the state of every feature")
    }
}
