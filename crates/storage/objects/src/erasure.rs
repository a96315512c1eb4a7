//! What a store still holds of erased keys, and what else a bucket keeps of its objects.

/// Content of a key that a store still holds, or may hold. A delete marker is no content.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Leftover {
    /// The key.
    pub key: String,
    /// Whether content was seen. If not, the store did not allow looking for it.
    pub is_certain: bool,
    /// Whether its removal has met an error that may be transient.
    pub may_pass: bool,
    /// What remains and why, with the way to remove it.
    pub what: String,
}

impl Leftover {
    /// Returns the leftover of a key in a store without versions, if it has one.
    pub(crate) fn found(key: &str, has_object: bool, has_upload: bool) -> Option<Self> {
        let what = match (has_object, has_upload) {
            (true, _) => "the object is in the bucket; erase it again",
            (false, true) => "an unfinished upload is in the bucket; erase it again",
            (false, false) => return None,
        };
        Some(Self { key: key.to_owned(), is_certain: true, may_pass: false, what: what.to_owned() })
    }
}

/// The settings by which a bucket keeps content beyond its deletion. `None` stands for one that may not be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct BucketRetention {
    /// Whether it can have noncurrent versions, because its versioning is enabled or suspended.
    pub keeps_versions: Option<bool>,
    /// Its replication rules. Disabled ones count, since their destinations keep what they got.
    pub replicas: Option<Vec<Replica>>,
}

/// A replication rule of a bucket.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Replica {
    /// The bucket that gets the copies.
    pub destination: String,
    /// What the replicated keys begin with.
    pub prefix: String,
}

impl BucketRetention {
    /// That of a bucket with neither versions nor replicas.
    pub const NONE: Self = Self { keeps_versions: Some(false), replicas: Some(Vec::new()) };
}
