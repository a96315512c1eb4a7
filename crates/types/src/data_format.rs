//! The data format of an installation, and what each format allows.
//!
//! Servers are upgraded one at a time, so two releases can share a store. Whatever the earlier one would mishandle is a
//! [`Capability`]. A release refuses a store whose format is newer than its own, so a capability is safe from its first format
//! on. A feature asks for its capability and never compares formats, so a new format changes nothing for it.

use std::fmt;

use crate::{Code, Error, Result};

/// The version of all that an installation stores. It only rises.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct DataFormat(pub u32);

/// Something that a store may have only once the releases that do not know it are shut out.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub enum Capability {
    /// Users with limited permissions, and keys that expire. Earlier releases would give them full access.
    Restrictions,
    /// Earlier releases would delete what a backup needs, and would not notice a take-over.
    Backups,
    /// Bindings of groups to claims, and users who are tied to an issuer. Earlier releases would ignore both.
    Identities,
    /// Earlier releases would give full access to a user without a role.
    RequiredRoles,
    /// Suspended users and revoked tokens. Earlier releases would still admit them.
    Revocations,
    /// Leases by repository, generations of request results, and the shards and segments of the audit log.
    SharedWork,
    /// Earlier releases delete a repository without waiting for the leases of its readers.
    LeasedBranchReads,
    /// Earlier releases refuse a branch that has a shared path.
    SharedPaths,
    /// Earlier releases would move refs without recording it.
    Reflog,
    /// Earlier releases would ignore a binding, and lose the secrets in a rotation of the master key.
    Secrets,
    /// Earlier releases would serve erased data.
    Erasures,
    /// An earlier release would take such an import over, and list the bucket.
    InventoryImports,
    /// Rows of packs that stand for a whole directory.
    PrefixPacks,
    /// Rows of packs that find data by its address.
    RelocationPacks,
    /// A layer that holds several moves of directories.
    GroupedMoves,
    /// Pending deletions whose keys have their time. Earlier releases would never find them.
    DeletionQueues,
    /// Earlier releases would seal and expire the audit log's files without signing that.
    AuditChain,
    /// Backups that share files. Earlier releases cannot read them.
    IncrementalBackups,
}

impl Capability {
    /// Returns the first format that allows it.
    pub const fn first_format(self) -> DataFormat {
        DataFormat(self.describe().0)
    }

    /// Returns its first format, and its name in a refusal.
    const fn describe(self) -> (u32, &'static str) {
        match self {
            Self::Restrictions => (3, "restricted users and keys"),
            Self::Backups => (4, "backups and take-overs"),
            Self::Identities => (4, "identities and group bindings"),
            Self::RequiredRoles => (4, "required roles"),
            Self::Revocations => (4, "suspensions and revocations"),
            Self::SharedWork => (4, "background tasks by repository"),
            Self::LeasedBranchReads => (4, "leased reads of branches"),
            Self::SharedPaths => (4, "shared paths"),
            Self::Reflog => (5, "reflogs"),
            Self::Secrets => (5, "secrets and bindings"),
            Self::Erasures => (5, "erasures"),
            Self::InventoryImports => (5, "imports from an inventory"),
            Self::PrefixPacks => (5, "prefix packs"),
            Self::RelocationPacks => (5, "relocation packs"),
            Self::GroupedMoves => (5, "layers of several moves"),
            Self::DeletionQueues => (5, "queues of the clean-up"),
            Self::AuditChain => (5, "signed audit logs"),
            Self::IncrementalBackups => (5, "incremental backups"),
        }
    }
}

impl DataFormat {
    /// The format of the first release, which allows no capability.
    pub const FIRST: Self = Self(1);
    /// The newest format that this version reads, and that of a new store. Opening an older store does not raise it.
    pub const NEWEST: Self = Self(5);

    /// Returns whether a store of this format may have the capability.
    pub fn allows(self, capability: Capability) -> bool {
        self >= capability.first_format()
    }

    /// Refuses a capability that this format does not allow.
    ///
    /// # Errors
    /// [`Code::PreconditionFailed`], with the steps of an upgrade.
    pub fn require(self, capability: Capability) -> Result<()> {
        if self.allows(capability) {
            return Ok(());
        }
        let (first, name) = capability.describe();
        let message =
            format!("{name} need data format {first}: upgrade all servers, and then run `braid kv upgrade`");
        Err(Error::new(Code::PreconditionFailed, "data format", message))
    }
}

impl fmt::Display for DataFormat {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

#[cfg(test)]
mod tests {
    use super::Capability::*;
    use super::*;

    /// What each released format has added. Stores of these formats exist, so these rows never change.
    const RELEASED: [(u32, &[Capability]); 3] = [
        (3, &[Restrictions]),
        (4, &[Backups, Identities, RequiredRoles, Revocations, SharedWork, LeasedBranchReads, SharedPaths]),
        (
            5,
            &[
                Reflog,
                Secrets,
                Erasures,
                InventoryImports,
                PrefixPacks,
                RelocationPacks,
                GroupedMoves,
                DeletionQueues,
                AuditChain,
                IncrementalBackups,
            ],
        ),
    ];

    #[test]
    fn a_capability_begins_with_its_released_format_and_no_later_format_takes_it_away() {
        for (first, capabilities) in RELEASED {
            for &capability in capabilities {
                for format in (1..=DataFormat::NEWEST.0 + 3).map(DataFormat) {
                    assert_eq!(format.allows(capability), format.0 >= first, "{capability:?} in {format}");
                    assert_eq!(format.require(capability).is_ok(), format.0 >= first);
                }
            }
        }
    }

    #[test]
    fn a_refusal_names_the_feature_its_format_and_the_way_out() {
        let refusal = DataFormat(4).require(Erasures).unwrap_err();
        assert_eq!(refusal.code(), Code::PreconditionFailed);
        assert_eq!(
            refusal.message(),
            "erasures need data format 5: upgrade all servers, and then run `braid kv upgrade`"
        );
    }
}
