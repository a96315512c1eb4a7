//! Structs for messages that have gained fields since their own struct was released.

/// Defines a struct that holds the released struct of a message, and the message's newer fields.
macro_rules! extension {
    ($(#[$meta:meta])* $name:ident = $proto:ident {
        $(#[$base_doc:meta])* $base:ident: $base_type:ty;
        $($(#[$doc:meta])* $field:ident: $type:ty,)+
    }) => {
        $(#[$meta])*
        #[derive(Debug, Clone, PartialEq, Eq)]
        #[non_exhaustive]
        pub struct $name {
            $(#[$base_doc])*
            pub $base: $base_type,
            $($(#[$doc])* pub $field: $type,)+
        }

        impl $name {
            /// Creates it with no other field set.
            pub fn new($base: $base_type) -> Self {
                Self { $base, $($field: Default::default(),)+ }
            }
        }

        impl crate::field::Field for $name {
            type Wire = crate::proto::$proto;

            fn read(mut wire: Self::Wire) -> Result<Self, braid_types::Error> {
                $(let $field = crate::field::in_field(
                    stringify!($field),
                    crate::field::Field::read(std::mem::take(&mut wire.$field)),
                )?;)+
                Ok(Self { $base: crate::field::Field::read(wire)?, $($field,)+ })
            }

            fn write(self) -> Self::Wire {
                crate::proto::$proto {
                    $($field: crate::field::Field::write(self.$field),)+
                    ..crate::field::Field::write(self.$base)
                }
            }
        }

        crate::field::conversions!($name = $proto);
    };
}
pub(crate) use extension;
