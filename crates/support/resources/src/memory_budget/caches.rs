//! The caches whose size follows the budget.

/// Defines the kinds and the sum of their sizes from one list, so that the sum leaves none out.
macro_rules! cache_kinds {
    ($($(#[$doc:meta])* $kind:ident = $mebibytes:literal,)*) => {
        /// A cache of a server.
        #[derive(Debug, Clone, Copy, PartialEq, Eq)]
        pub enum CacheKind {
            $($(#[$doc])* $kind,)*
        }

        impl CacheKind {
            pub(crate) const ALL: &[Self] = &[$(Self::$kind),*];

            /// Returns its size when memory is plentiful.
            pub(crate) fn full_bytes(self) -> u64 {
                match self {
                    $(Self::$kind => $mebibytes << 20,)*
                }
            }
        }
    };
}

cache_kinds! {
    /// Decoded metaranges.
    Metaranges = 128,
    /// Indexes of ranges.
    RangeIndexes = 192,
    /// Decoded blocks of ranges.
    Blocks = 256,
    /// Whole ranges as they are stored.
    RangeFiles = 224,
    /// The changes of recent commits, for their diffs.
    Changes = 32,
    /// Whole ranges with their decoded blocks.
    DecodedRanges = 64,
    /// Search indexes.
    SearchIndexes = 512,
    /// Commit graphs from packs.
    PackGraphs = 256,
    /// Footers of packs.
    PackFooters = 32,
    /// Changed paths from packs.
    PackPaths = 64,
    /// Files of checks and hooks, raw and parsed.
    Checks = 48,
    /// Metadata files of tables.
    TableFiles = 64,
    /// Previews in the web UI.
    Previews = 32,
    /// Pages of the embedded key-value store.
    EmbeddedStore = 256,
    /// Pages of the local object store's index.
    ObjectIndex = 64,
}
