//! `whizbang message`.

mod journey;
mod show;
