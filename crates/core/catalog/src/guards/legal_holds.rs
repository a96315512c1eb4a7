//! Legal holds, as those see them who delete without knowing paths.
//!
//! GC counts references to addresses, and a file may have had any path. So one hold stops all of GC in its repository.

use braid_types::{Code, Error, Reason, Result};
use bytes::Bytes;

use crate::record::RepositoryRecord;
use crate::record::erasure::ErasureRules;
use crate::record::setting::{self, Setting};
use crate::transaction::load::load_row;
use crate::view::Reads;

/// Returns the key of the setting that has a repository's [`ErasureRules`].
pub fn build_erasure_rules_key(repository: &RepositoryRecord) -> Bytes {
    setting::key(&repository.id, Setting::ErasureRules)
}

/// Loads a repository's rules for erasures, with its legal holds. A repository without the setting has the default.
pub async fn load_erasure_rules(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<ErasureRules> {
    Ok(load_row(reads, &build_erasure_rules_key(repository)).await?.unwrap_or_default())
}

/// Returns whether a repository has at least one legal hold.
pub async fn has_legal_hold(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<bool> {
    Ok(!load_erasure_rules(reads, repository).await?.holds.is_empty())
}

/// Refuses a deletion in a repository with a hold. The error leaves out the hold, which not every such caller may see.
pub async fn refuse_held(reads: &dyn Reads, repository: &RepositoryRecord) -> Result<()> {
    if !has_legal_hold(reads, repository).await? {
        return Ok(());
    }
    let name = repository.name.as_str();
    let message = format!(
        "repository '{name}' has a legal hold, so it cannot be deleted and GC cannot run: see `braid erase hold list {name}`"
    );
    Err(Error::new(Code::PreconditionFailed, name, message).with_reason(Reason::LegalHold))
}
