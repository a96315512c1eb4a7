//! Attributes of objects, directories, branches and commits. Those of an object are its metadata.

use braid_types::Error;
use braid_wire::{ApplyResult, ApplyStep, ApplyWithAttributes, EditAttributes, Object, rpc};

use crate::Client;
use crate::call::{as_many, malformed};

impl Client {
    /// Changes attributes of one object or directory, and returns it.
    pub async fn edit_attributes(&self, edit: EditAttributes) -> Result<Object, Error> {
        let request = ApplyWithAttributes {
            preconditions: Vec::new(),
            conditions: Vec::new(),
            steps: vec![ApplyStep::Attributes(edit)],
        };
        match self.apply_with_attributes(request).await?.pop() {
            Some(ApplyResult::Put(object)) => Ok(object),
            _ => Err(malformed("it has no object").that_may_have_happened()),
        }
    }

    /// Runs one transaction as `Apply` does, which may also change attributes and depend on them.
    pub async fn apply_with_attributes(
        &self,
        request: ApplyWithAttributes,
    ) -> Result<Vec<ApplyResult>, Error> {
        let asked = request.steps.len();
        as_many(asked, self.call(rpc::APPLY_WITH_ATTRIBUTES, request).await?)
            .map_err(Error::that_may_have_happened)
    }
}
