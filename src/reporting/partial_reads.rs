//! Decides how much of very large tables a report reads, and says what it left out.

use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::store::ReadDepth;

/// The bound that keeps a report well under a second.
const DEFAULT_QUICK_ROWS: i32 = 200_000;

/// People get an answer at once. Scripts get a complete one, unless they give `--quick`.
pub fn choose_depth(context: &mut Context<'_>, for_people: bool) -> Result<()> {
    if needs_all_rows(context) || !(context.globals.output.quick || for_people) {
        return Ok(());
    }

    let rows = match context
        .env
        .var("WHIZBANG_QUICK_ROWS")
        .map(str::parse::<i32>)
    {
        None => DEFAULT_QUICK_ROWS,
        Some(Ok(rows)) if rows >= 10 => rows,
        Some(_) => {
            return Err(Error::config(
                "WHIZBANG_QUICK_ROWS must be a number of at least 10",
            ));
        }
    };
    context.store.set_depth(ReadDepth::Bounded(rows));
    Ok(())
}

/// With any `--fail-if-*` flag, the exit code says something about all rows.
fn needs_all_rows(context: &Context<'_>) -> bool {
    context.globals.output.thorough
        || context
            .argv
            .iter()
            .any(|word| word.starts_with("--fail-if-"))
}

/// Names `--quick` in the error of a report that ran out of time only because scripts get
/// everything by default.
pub fn suggest_quick(context: &Context<'_>, error: Error) -> Error {
    let would_help = context.store.depth() == ReadDepth::Complete
        && !context.globals.output.quick
        && !needs_all_rows(context);

    match error.status() {
        ExitStatus::Timeout if would_help => error.hint(
            "for very large tables, use `--quick` to read only some rows and report what was \
             skipped",
        ),
        _ => error,
    }
}

/// The sentence that says what was left out, if anything was.
pub fn warning(context: &Context<'_>) -> Option<String> {
    let left_out = context.store.left_out().join("; ");
    if left_out.is_empty() {
        return None;
    }
    Some(format!(
        "skipped for speed: {left_out}. Counts are lower bounds; use `--thorough` to read \
         everything"
    ))
}

/// Warns of what was left out, and returns whether there was anything.
pub fn warn(context: &mut Context<'_>) -> bool {
    let Some(warning) = warning(context) else {
        return false;
    };
    context.console.warn(&warning);
    true
}
