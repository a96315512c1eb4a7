//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use braid_wire as wire;

use crate::call::{Reply, call};
use crate::permissions::Permissions;
use crate::service::Service;
use crate::service::caller::Caller;

impl Service {
    /// Runs a transaction that may also change attributes and depend on them.
    pub fn apply_with_attributes<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::ApplyWithAttributes,
    ) -> Reply<'a, Vec<wire::ApplyResult>> {
        let call = call!(APPLY_WITH_ATTRIBUTES, request.repository());
        let handle = move |request: wire::ApplyWithAttributes, by| async move {
            self.apply_all(caller, request, &by).await
        };
        self.write(caller, call, request, handle)
    }

    /// Returns the attributes of a branch or a commit.
    pub fn get_ref_attributes<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::GetRefAttributes,
    ) -> Reply<'a, wire::ObjectMetadata> {
        let call = call!(GET_REF_ATTRIBUTES, request.repository);
        let handle = move |request: wire::GetRefAttributes| async move {
            Ok(wire::ObjectMetadata {
                entries: self.catalog.ref_attributes(&request.repository, &request.reference).await?,
            })
        };
        self.read(caller, call, request, handle)
    }

    /// Changes the attributes of a branch or a commit.
    pub fn edit_ref_attributes<'a>(
        &'a self,
        caller: &'a Caller,
        request: wire::EditRefAttributes,
    ) -> Reply<'a, wire::ObjectMetadata> {
        let call = call!(EDIT_REF_ATTRIBUTES, request.repository);
        let handle = move |request: wire::EditRefAttributes, by| async move {
            Ok(wire::ObjectMetadata {
                entries: self
                    .catalog
                    .edit_ref_attributes(&request.repository, &request.reference, &request.edit, &by)
                    .await?,
            })
        };
        self.write(caller, call, request, handle)
    }
}
