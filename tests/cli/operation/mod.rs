//! `whizbang operation`: plans, approvals and bulk changes.

mod approvals;
mod bulk;
mod stored_plans;
