//! Stores flags in the parameters of a planned operation, and restores them from there.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::error::{Error, Result};

/// Declares flags that each override an objection, with methods to list them and to restore them
/// from the audit log. `..field: Group` includes the flags of another group.
macro_rules! overrides {
    (
        $(#[$about:meta])*
        pub struct $group:ident {
            $($(#[$help:meta])* $field:ident = $flag:literal,)*
            $(..$included:ident: $other:ty,)*
        }
    ) => {
        #[derive(clap::Args, Clone, Copy, Debug, Default)]
        $(#[$about])*
        pub struct $group {
            $($(#[$help])* #[arg(long = $flag)] pub $field: bool,)*
            $(#[command(flatten)] pub $included: $other,)*
        }

        impl $group {
            /// Restores the flags of a planned operation. Flags missing from an older record are
            /// off.
            pub fn from_recorded(parameters: &serde_json::Value) -> Self {
                Self {
                    $($field: $crate::flags::recorded::was_given(parameters, concat!("--", $flag)),)*
                    $($included: <$other>::from_recorded(parameters),)*
                }
            }

            /// The flags that are set.
            pub fn override_flags(self) -> Vec<&'static str> {
                [
                    $(Vec::from_iter(self.$field.then_some(concat!("--", $flag))),)*
                    $(self.$included.override_flags(),)*
                ]
                .concat()
            }
        }
    };
}
pub(crate) use overrides;

/// Whether the recorded parameters include an override flag.
pub fn was_given(parameters: &Value, flag: &str) -> bool {
    parameters["overrides"]
        .as_array()
        .is_some_and(|flags| flags.iter().any(|recorded_flag| recorded_flag == flag))
}

/// Joins the fields of several groups of options into the parameters of a plan.
pub fn merge(groups: impl IntoIterator<Item = Value>) -> Value {
    let mut parameters = Map::new();
    for group in groups {
        if let Value::Object(fields) = group {
            parameters.extend(fields);
        }
    }
    Value::Object(parameters)
}

/// Restores recorded options. A value that cannot be read is a schema error (exit code 7).
pub fn parse_options<T: DeserializeOwned>(parameters: &Value) -> Result<T> {
    T::deserialize(parameters)
        .map_err(|error| Error::schema("could not read the plan's options").because(error))
}
