//! Checks that the manual and the generated files match the program.

pub mod generated;
mod manual;
mod pictures;
mod stage;
mod walk;
