//! How a request states the permissions that it needs.

use braid_policy::Permission;
use braid_tables::{Namespace, TableName};
use braid_types::{BranchName, ObjectPath, PathPrefix, RefExpression, RepositoryName, TagName};

/// A request that states what it needs. There is no default, and the service handles no other request.
pub trait Permissions {
    /// Returns the permissions of which the caller must have all.
    fn permissions(&self) -> Vec<Permission<'_>>;

    /// Returns the first repository that the request names; empty if there is none.
    fn repository(&self) -> String {
        let first = self.permissions().into_iter().find_map(|needed| needed.resource.repository());
        first.unwrap_or_default().to_owned()
    }
}

/// A name in a resource.
pub trait ResourceName {
    /// Returns the text that the patterns of policies are matched against.
    fn name(&self) -> &str;
}

macro_rules! names {
    ($($type:ty => $method:ident),*) => {$(
        impl ResourceName for $type {
            fn name(&self) -> &str {
                self.$method()
            }
        }
    )*};
}

names!(String => as_str, RepositoryName => as_str, BranchName => as_str, TagName => as_str);
names!(ObjectPath => as_str, PathPrefix => as_str, RefExpression => base);

/// Lists permissions as `Action: Resource(fields)`, with fields of `$request`.
#[macro_export]
macro_rules! needs {
    ($request:ident; $($action:ident: $resource:ident $(($($($field:ident).+),+))?),+) => {
        vec![$(Action::$action.on(Resource::$resource $(($(ResourceName::name(&$request.$($field).+)),+))?)),+]
    };
}
pub(crate) use needs;

/// Implements [`Permissions`] for requests that always need the same.
#[macro_export]
macro_rules! fixed {
    ($($type:ty => [$($needs:tt)+];)*) => {$(
        impl Permissions for $type {
            fn permissions(&self) -> Vec<Permission<'_>> {
                needs!(self; $($needs)+)
            }
        }
    )*};
}
pub(crate) use fixed;

/// Implements [`Permissions`] for requests that need what a request within them needs.
#[macro_export]
macro_rules! forwarded {
    ($($type:ty => $field:tt;)*) => {$(
        impl Permissions for $type {
            fn permissions(&self) -> Vec<Permission<'_>> {
                self.$field.permissions()
            }
        }
    )*};
}
pub(crate) use forwarded;

impl ResourceName for Namespace {
    fn name(&self) -> &str {
        self.path().as_str()
    }
}

impl ResourceName for TableName {
    fn name(&self) -> &str {
        self.path().as_str()
    }
}
