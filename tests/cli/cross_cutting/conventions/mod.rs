//! What scripts depend on in every command: order of checks, exit codes, totals, formats.

mod changes;
mod reads;
