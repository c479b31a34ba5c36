//! Decides how much of very large tables a report reads, and warns about what it left out.

use crate::error::{Error, ExitStatus, Result};
use crate::session::context::Context;
use crate::store::{ReadDepth, Store};

/// The number of rows to read by default, which keeps a report well under a second.
const DEFAULT_QUICK_ROWS: i32 = 200_000;
const MIN_QUICK_ROWS: i32 = 10;

/// Sets the store's read depth. Human-readable reports read a bounded number of rows, so that they
/// are fast. Machine-readable ones read everything, unless `--quick` is given.
pub fn choose_depth(context: &mut Context<'_>, is_human_readable: bool) -> Result<()> {
    if needs_all_rows(context) || !(context.globals.output.quick || is_human_readable) {
        return Ok(());
    }

    let rows = match context
        .env
        .var("WHIZBANG_QUICK_ROWS")
        .map(str::parse::<i32>)
    {
        None => DEFAULT_QUICK_ROWS,
        Some(Ok(rows)) if rows >= MIN_QUICK_ROWS => rows,
        Some(_) => {
            return Err(Error::config(
                "WHIZBANG_QUICK_ROWS must be a number of at least 10",
            ));
        }
    };
    context.store.set_depth(ReadDepth::Bounded(rows));
    Ok(())
}

/// Whether the flags rule out a partial read. The exit code of a `--fail-if-*` flag must cover all
/// rows.
pub fn needs_all_rows(context: &Context<'_>) -> bool {
    context.globals.output.thorough || context.argv.iter().any(|arg| arg.starts_with("--fail-if-"))
}

/// Adds a hint about `--quick` to a timeout error, if the report read all rows only by default.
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

/// Whether the reads so far covered all rows. Otherwise, counts are lower bounds.
pub fn is_complete(store: &Store) -> bool {
    store.omissions().is_empty() && !store.has_partial_view()
}

/// Formats the warning about what was left out, if anything was.
pub fn format_warning(context: &Context<'_>) -> Option<String> {
    let left_out = context.store.omissions().join("; ");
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
    let Some(warning) = format_warning(context) else {
        return false;
    };
    context.console.warn(&warning);
    true
}
