//! Selects invariants: the configured ones first, then the built-in ones.

use std::collections::BTreeSet;

use crate::domain::invariant::Invariant;
use crate::error::{Error, Result};
use crate::session::context::Context;

/// The invariants with these names, or all if `names` is empty.
pub fn named(context: &Context<'_>, names: &[String]) -> Result<Vec<Invariant>> {
    let all = context.invariants()?;
    let wanted: BTreeSet<&str> = names.iter().map(String::as_str).collect();
    if let Some(unknown) = wanted
        .iter()
        .find(|name| !all.iter().any(|known| known.name == **name))
    {
        let known: Vec<&str> = all.iter().map(|known| known.name.as_str()).collect();
        return Err(Error::usage(format!("unknown invariant '{unknown}'"))
            .hint(format!("available invariants: {}", known.join(", "))));
    }

    Ok(all
        .into_iter()
        .filter(|known| wanted.is_empty() || wanted.contains(known.name.as_str()))
        .collect())
}
