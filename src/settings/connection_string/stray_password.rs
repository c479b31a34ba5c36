//! Recognizes a password that a typo has moved into a name or into another value, where it would be
//! printed.

use super::drivers::{self, DriverParameter};
use crate::domain::redact::passwords::has_password_key;

/// Whether the value of a parameter runs on into the password.
pub(super) fn is_in_value(name: &str, value: &str) -> bool {
    match name {
        "password" | "sslpassword" => false,
        // The name of a setting may mention a password, so their values are checked later.
        "options" => false,
        // This is never printed, and `PasswordReset:Worker` is a plausible name.
        "application_name" if !value.contains('=') => false,
        _ => has_password_key(value),
    }
}

pub(super) fn is_password(name: &str) -> bool {
    matches!(
        drivers::translate(name, ""),
        Some(DriverParameter::Parameter("password" | "sslpassword", _))
    )
}

/// Whether the name of an unknown parameter may really be the rest of a password, or a password
/// that has lost its key. `after_name` is the text after its `=`.
pub(super) fn may_be_password(name: &str, previous: Option<&str>, after_name: &str) -> bool {
    // Generated passwords often end in `=` or `==`.
    let has_value = after_name.starts_with(|c| !"=; ".contains(c));
    let is_plain = |c: char| c.is_ascii_alphanumeric() || " _-".contains(c);
    let begins_with_key = (1..name.len()).any(|end| name.get(..end).is_some_and(is_password));

    previous.is_some_and(is_password)
        || !has_value
        || !name.chars().all(is_plain)
        || begins_with_key
}
