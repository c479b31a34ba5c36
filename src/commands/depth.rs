//! Decides how much of very large tables a report reads, and tells what it left out.

use crate::context::Context;
use crate::error::{Error, Result};
use crate::store::Depth;

/// The bound that keeps a report well under a second.
const ROWS: i32 = 200_000;

/// People get an answer at once. Scripts get a complete one, unless they give `--quick`.
pub fn choose(context: &mut Context<'_>, for_people: bool) -> Result<()> {
    let flags = &context.globals.output;
    // With any of these flags, the exit code says something about all rows.
    let decides = context.argv.iter().any(|word| word.starts_with("--fail-if-"));
    if flags.thorough || decides || !(flags.quick || for_people) {
        return Ok(());
    }
    let rows = match context.env.var("WHIZBANG_QUICK_ROWS").map(str::parse::<i32>) {
        None => ROWS,
        Some(Ok(rows)) if rows >= 10 => rows,
        Some(_) => return Err(Error::config("WHIZBANG_QUICK_ROWS must be a number, 10 or more")),
    };
    context.store.set_depth(Depth::Bounded(rows));
    Ok(())
}

/// The sentence that says what was left out, if anything was.
pub fn warning(context: &Context<'_>) -> Option<String> {
    let left_out = context.store.left_out().join("; ");
    (!left_out.is_empty()).then(|| {
        format!("left out to answer quickly: {left_out}. Read each count as \"at least\"; `--thorough` reads everything")
    })
}

/// Warns of what was left out, and returns whether there was anything.
pub fn warn(context: &mut Context<'_>) -> bool {
    let Some(warning) = warning(context) else { return false };
    context.console.warn(&warning);
    true
}
