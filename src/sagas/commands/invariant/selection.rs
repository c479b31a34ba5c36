//! Selects the invariants that are named on the command line.

use std::collections::BTreeSet;

use crate::domain::invariant::Invariant;
use crate::error::{Error, Result};
use crate::session::context::Context;

/// Returns the invariants with these names, or all if `names` is empty. Configured invariants come
/// before built-in ones.
pub fn select_by_name(context: &Context<'_>, names: &[String]) -> Result<Vec<Invariant>> {
    let mut invariants = context.invariants()?;
    let wanted: BTreeSet<&str> = names.iter().map(String::as_str).collect();

    let available: Vec<&str> = invariants
        .iter()
        .map(|invariant| invariant.name.as_str())
        .collect();
    if let Some(unknown) = wanted.iter().find(|name| !available.contains(name)) {
        return Err(Error::usage(format!("unknown invariant '{unknown}'"))
            .hint(format!("available invariants: {}", available.join(", "))));
    }

    if !wanted.is_empty() {
        invariants.retain(|invariant| wanted.contains(invariant.name.as_str()));
    }
    Ok(invariants)
}
