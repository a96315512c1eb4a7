//! The methods that a test's wrapper of a store only passes on.

/// Inside of an `impl` of `Kv`, `KvRead` or `Transaction`, defines the listed methods as calls of a field:
/// `forward_kv!(inner: clock, close);`. The calling crate must depend on `braid-boxed`, `braid-types` and `bytes`.
#[macro_export]
macro_rules! forward_kv {
    ($field:ident: $($method:ident),+) => { $($crate::forward_kv!(@$method $field);)+ };
    (@snapshot $field:ident) => {
        #[::braid_boxed::boxed]
        async fn snapshot(&self) -> Result<::std::sync::Arc<dyn $crate::Snapshot>, $crate::KvError> {
            self.$field.snapshot().await
        }
    };
    (@snapshot_at $field:ident) => {
        #[::braid_boxed::boxed]
        async fn snapshot_at(&self, timestamp: $crate::Timestamp)
            -> Result<::std::sync::Arc<dyn $crate::Snapshot>, $crate::KvError> {
            self.$field.snapshot_at(timestamp).await
        }
    };
    (@snapshot_since $field:ident) => {
        #[::braid_boxed::boxed]
        async fn snapshot_since(&self, timestamp: $crate::Timestamp)
            -> Result<::std::sync::Arc<dyn $crate::Snapshot>, $crate::KvError> {
            self.$field.snapshot_since(timestamp).await
        }
    };
    (@destroy $field:ident) => {
        #[::braid_boxed::boxed]
        async fn destroy(&self, range: $crate::KeyRange) -> Result<(), $crate::KvError> {
            self.$field.destroy(range).await
        }
    };
    (@confirm_durable $field:ident) => {
        #[::braid_boxed::boxed]
        async fn confirm_durable(&self) -> Result<(), $crate::KvError> {
            self.$field.confirm_durable().await
        }
    };
    (@lineage $field:ident) => {
        fn lineage(&self) -> u32 {
            self.$field.lineage()
        }
    };
    (@settled $field:ident) => {
        fn settled(&self, timestamp: $crate::Timestamp) -> $crate::Timestamp {
            self.$field.settled(timestamp)
        }
    };
    (@clock $field:ident) => {
        fn clock(&self) -> ::std::sync::Arc<dyn ::braid_types::Clock> {
            self.$field.clock()
        }
    };
    (@lanes $field:ident) => {
        fn lanes(&self) -> u16 {
            self.$field.lanes()
        }
    };
    (@max_snapshot_age $field:ident) => {
        fn max_snapshot_age(&self) -> ::std::time::Duration {
            self.$field.max_snapshot_age()
        }
    };
    (@close $field:ident) => {
        #[::braid_boxed::boxed]
        async fn close(&self) {
            self.$field.close().await;
        }
    };
    (@timestamp $field:ident) => {
        fn timestamp(&self) -> $crate::Timestamp {
            self.$field.timestamp()
        }
    };
    (@get $field:ident) => {
        #[::braid_boxed::boxed]
        async fn get(&self, key: &[u8]) -> Result<Option<::bytes::Bytes>, $crate::KvError> {
            self.$field.get(key).await
        }
    };
    (@get_many $field:ident) => {
        #[::braid_boxed::boxed]
        async fn get_many(&self, keys: &[::bytes::Bytes])
            -> Result<Vec<Option<::bytes::Bytes>>, $crate::KvError> {
            self.$field.get_many(keys).await
        }
    };
    (@scan $field:ident) => {
        #[::braid_boxed::boxed]
        async fn scan(&self, range: &$crate::KeyRange, options: $crate::ScanOptions)
            -> Result<Vec<(::bytes::Bytes, ::bytes::Bytes)>, $crate::KvError> {
            self.$field.scan(range, options).await
        }
    };
    (@put $field:ident) => {
        fn put(&mut self, key: ::bytes::Bytes, value: ::bytes::Bytes) {
            self.$field.put(key, value);
        }
    };
    (@delete $field:ident) => {
        fn delete(&mut self, key: ::bytes::Bytes) {
            self.$field.delete(key);
        }
    };
    (@insert $field:ident) => {
        fn insert(&mut self, key: ::bytes::Bytes, value: ::bytes::Bytes) {
            self.$field.insert(key, value);
        }
    };
    (@lock $field:ident) => {
        fn lock(&mut self, key: ::bytes::Bytes) {
            self.$field.lock(key);
        }
    };
    (@lock_for_update $field:ident) => {
        #[::braid_boxed::boxed]
        async fn lock_for_update(&mut self, key: &[u8], wait: ::std::time::Duration)
            -> Result<Option<::bytes::Bytes>, $crate::KvError> {
            self.$field.lock_for_update(key, wait).await
        }
    };
}
