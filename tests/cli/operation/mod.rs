//! `whizbang operation`: plans, approvals and bulk changes.

mod approvals;
mod bulk;
mod histories;
mod stored_plans;
