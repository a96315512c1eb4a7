//! Whether a user has created a record. A name does not tell, because a deleted user's name can be given again.

use prost::Message;

/// What tells a stored user from others that have had its name.
#[derive(Clone, Copy, PartialEq, Eq, Message)]
pub struct UserId {
    /// The number that records store.
    #[prost(fixed64, tag = "1")]
    pub number: u64,
    /// When the user was created, in Unix seconds.
    #[prost(int64, tag = "2")]
    pub created: i64,
    /// Whether a token limits the caller to a part of the user's permissions.
    #[prost(bool, tag = "3")]
    pub is_scoped: bool,
}

/// What a record says of the user who created it.
#[derive(Debug, Clone, Copy)]
pub struct Creator<'a> {
    /// The user's name.
    pub name: &'a str,
    /// Its [number](UserId::number); `None` if an earlier release wrote the record, or if it was no stored user.
    pub id: Option<u64>,
    /// When the record was created, in Unix seconds, if it says so.
    pub time: Option<i64>,
}

impl Creator<'_> {
    /// Returns whether this is that user. A record without an id belongs to no user who is younger than it.
    pub fn is(&self, name: &str, user: Option<UserId>) -> bool {
        self.name == name
            && match (self.id, user) {
                (Some(id), Some(user)) => id == user.number,
                (None, Some(user)) => self.time.is_some_and(|time| user.created <= time),
                (id, None) => id.is_none(),
            }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_id_decides_and_without_one_the_age() {
        let user = Some(UserId { number: 7, created: 100, is_scoped: false });
        for (id, time, is_own) in [
            (Some(7), Some(99), true),
            (Some(8), Some(101), false),
            (None, Some(100), true),
            (None, Some(99), false),
            (None, None, false),
        ] {
            let creator = Creator { name: "ada", id, time };
            assert_eq!(creator.is("ada", user), is_own, "{creator:?}");
            assert_eq!(creator.is("ada", None), id.is_none(), "{creator:?}");
            assert!(!creator.is("bo", user));
        }
    }
}
