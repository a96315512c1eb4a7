//! The state that a page showed, which its form carries back.
//!
//! Others change a repository while a page is open, so a button must not act on what is there when it is pressed. A page
//! therefore puts a name for what it shows into the field `state` of its form, or of the form's address. That is the service's
//! own name if it has one, such as a revision, a digest or a commit id, and else a [digest](digest_of).
//!
//! A handler passes [`Visit::shown_state`] to a request that takes a condition, so that the service compares in its
//! transaction. For other requests, it reads the state again and calls [`Visit::check_state`].

use std::fmt::Debug;

use braid_types::{Code, Error, Reason, Result};

use crate::fields::invalid;
use crate::format::fingerprint;
use crate::visit::Visit;

const FIELD: &str = "state";

/// Returns a name for facts that have none. Equal facts have the same name on all servers of a release.
pub(crate) fn digest_of(facts: &impl Debug) -> String {
    fingerprint(&format!("{facts:?}"))
}

/// Returns the refusal of a form whose page is out of date. `what` completes "someone has changed …".
pub(crate) fn outdated(what: &str) -> Error {
    let message = format!("someone has changed {what} since this page was loaded, so nothing was done");
    Error::new(Code::PreconditionFailed, "", message).with_reason(Reason::UnexpectedState)
}

impl Visit {
    /// Returns the state that the form carries, which can be empty. A form without one is refused.
    pub(crate) fn shown_state(&self) -> Result<&str> {
        let carried = self.form.all(FIELD).chain(self.query.all(FIELD)).next();
        carried.ok_or_else(|| invalid("the form does not say what its page has shown: load the page again"))
    }

    /// Refuses the form unless its page has shown the state `now`. `what` is as for [`outdated`].
    pub(crate) fn check_state(&self, now: &str, what: &str) -> Result<()> {
        if self.shown_state()? == now { Ok(()) } else { Err(outdated(what)) }
    }
}
