//! `whizbang operation`: plans, approvals and bulk changes.

mod applied_plans;
mod approvals;
mod bulk;
