//! The permissions that requests for rows need. Within a folder, they leave out the paths that the caller may not read.

use braid_policy::Permission;
use braid_service::extend::{Permissions, list_row_read_permissions};

use crate::rows::ReadRows;

impl Permissions for ReadRows {
    fn permissions(&self) -> Vec<Permission<'_>> {
        list_row_read_permissions(&self.repository, &self.reference, &self.path)
    }
}
