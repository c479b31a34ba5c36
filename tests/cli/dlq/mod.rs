//! `whizbang dlq`, with a file for each subcommand or rule.

mod campaigns;
mod diff;
mod dispositions;
mod edit;
mod export;
mod generations;
mod groups;
mod import;
mod list;
mod notes;
mod purge;
mod settled_by_maintenance;
mod show;
mod sweep;
mod time_order;
