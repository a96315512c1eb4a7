//! Every limit that a caller can run into, in one place. Each is checked before anything is written.

/// Longest path a put, a link or a delete may name, in bytes of UTF-8 (as S3).
pub const PATH_BYTES: usize = 1024;
/// Maximum number of uncommitted layers that a branch may have before they must be folded.
pub const LAYERS: usize = 64;
/// Longest path that a directory move may produce, in bytes.
pub const MOVED_PATH_BYTES: usize = 4096;
/// Shortest and longest repository name, in characters (all ASCII).
pub const REPOSITORY_NAME_CHARS: (usize, usize) = (3, 63);
/// Longest branch or tag name, in bytes.
pub const REF_NAME_BYTES: usize = 255;
/// Longest ref expression, in bytes.
pub const REF_EXPRESSION_BYTES: usize = 1024;
/// Days for which the reflog keeps an entry, unless a retention rule needs it for longer.
pub const REFLOG_DAYS: u32 = 400;
/// Days for which garbage collection keeps the head of an expired branch, whatever the retention rules say.
pub const EXPIRED_BRANCH_DAYS: u32 = 7;
/// User metadata of one entry: keys and values together, in bytes.
pub const ENTRY_METADATA_BYTES: usize = 64 * 1024;
/// Metadata of one commit: keys and values together, in bytes.
pub const COMMIT_METADATA_BYTES: usize = 64 * 1024;
/// Metadata of a repository: keys and values together, in bytes.
pub const REPOSITORY_METADATA_BYTES: usize = 64 * 1024;
/// Maximum number of branch protection patterns in a repository.
pub const PROTECTION_PATTERNS: usize = 1000;
/// Maximum number of branches with their own retention in a repository.
pub const RETENTION_BRANCHES: usize = 1000;
/// Longest commit message, in bytes.
pub const COMMIT_MESSAGE_BYTES: usize = 64 * 1024;
/// Longest committer name, in bytes.
pub const COMMITTER_BYTES: usize = 1024;
/// Longest physical address, in bytes.
pub const ADDRESS_BYTES: usize = 4096;
/// Longest checksum, in bytes.
pub const CHECKSUM_BYTES: usize = 256;
/// Longest content type, in bytes.
pub const CONTENT_TYPE_BYTES: usize = 1024;
/// Longest request id, in bytes.
pub const REQUEST_ID_BYTES: usize = 128;
/// Maximum number of operations in one transaction.
pub const TRANSACTION_OPERATIONS: usize = 10_000;
/// Maximum number of independent links in one call.
pub const LINK_EACH_CALLS: usize = 256;
/// Maximum total size of the entries that one transaction copies, in bytes: its stored response contains
/// them.
pub const COPIED_ENTRY_BYTES: usize = 4 << 20;
/// Maximum number of branches in one transaction of staged operations.
pub const TRANSACTION_BRANCHES: usize = 1000;
/// Maximum number of patterns that resolve the conflicts of one merge.
pub const CONFLICT_CHOICES: usize = 1000;
/// Maximum number of paths that a commit of only some paths names.
pub const COMMIT_PATHS: usize = 1000;
/// Those paths together, in bytes.
pub const COMMIT_PATHS_BYTES: usize = 256 * 1024;
/// Maximum number of members of a commit set.
pub const SET_MEMBERS: usize = 1000;
/// Largest object that an entry may describe, in bytes: sizes are signed 64-bit numbers in the committed format.
pub const OBJECT_BYTES: u64 = i64::MAX as u64;
/// Longest storage namespace, in bytes.
pub const STORAGE_NAMESPACE_BYTES: usize = 1024;
/// Shortest prefix by which a commit may be named.
pub const COMMIT_PREFIX_CHARS: usize = 4;
/// Maximum and default number of items per page of a unary list.
pub const PAGE_ITEMS: usize = 1000;
/// Maximum number of parts of one upload; also the highest part number.
pub const UPLOAD_PARTS: usize = 10_000;
/// Longest multipart upload id, in bytes.
pub const UPLOAD_ID_BYTES: usize = 1024;
/// Maximum number of sources of one import.
pub const IMPORT_SOURCES: usize = 1000;
/// Maximum number of directories that an import without a commit replaces. Each becomes a layer.
pub const UNCOMMITTED_IMPORT_DIRECTORIES: usize = LAYERS;
/// Longest title of a pull request, in bytes.
pub const PULL_TITLE_BYTES: usize = 1024;
/// Longest description of a pull request, in bytes.
pub const PULL_DESCRIPTION_BYTES: usize = 64 * 1024;
/// Longest name of an attribute, in bytes.
pub const ATTRIBUTE_NAME_BYTES: usize = 1024;
/// Longest query, in bytes.
pub const QUERY_BYTES: usize = 16 * 1024;
/// Deepest nesting of parentheses and negations in a query.
pub const QUERY_DEPTH: usize = 32;
/// Largest object that a repository can keep in its entry, in bytes.
pub const INLINE_BYTES: usize = 16 * 1024;
/// Maximum number of refs that one watch or webhook names.
pub const WATCHED_REFS: usize = 1000;
/// Maximum number of webhooks of a repository.
pub const WEBHOOKS: usize = 100;
/// Maximum number of dead letters of a webhook; at the limit, the webhook waits for its endpoint.
pub const DEAD_LETTERS: usize = 10_000;

/// Maximum number of distinct pieces of data in one erasure.
pub const ERASED_FILES: usize = 100_000;

/// Maximum number of versions of objects in one erasure.
pub const ERASED_OBJECTS: usize = 200_000;

/// Maximum length of the reason for an erasure or a legal hold, in bytes.
pub const ERASURE_REASON_BYTES: usize = 4096;
