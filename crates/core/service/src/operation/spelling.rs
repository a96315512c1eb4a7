//! One spelling for the places that requests name. It is applied before permissions are checked, so that no other spelling of a
//! place passes a rule that denies it.

use braid_objects::{respell, split_address};

use crate::service::Service;

/// Respells a storage namespace or the source of an import.
pub fn respell_location(service: &Service, place: &mut String) {
    *place = respell(place, service.default_prefix.account_host()).into_owned();
}

/// Turns an address as entries have it into the source of an import.
pub(crate) fn respell_address(service: &Service, address: &mut String) {
    match split_address(address) {
        Some((bucket, key)) => {
            *address = format!("{}/{key}", respell(&format!("{bucket}/"), None).trim_end_matches('/'));
        }
        None => respell_location(service, address),
    }
}
