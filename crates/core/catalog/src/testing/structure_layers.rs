//! Structural layers of a branch: their logging, rejection and folding.

use crate::record::layer::Layer;
use crate::testing::lake::*;

pub async fn layers(lake: &Lake) -> Vec<Layer> {
    lake.record_of("main").await.sealed.into_iter().map(|sealed| sealed.layer).collect()
}
