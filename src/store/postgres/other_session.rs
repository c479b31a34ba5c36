//! Describes a session that holds a lock, so that someone can find and end it.

use std::fmt;
use std::time::Duration;

use sqlx::FromRow;

use crate::base::duration::format_coarse;

#[derive(Clone, Debug, FromRow)]
pub struct OtherSession {
    pub pid: i32,
    role: Option<String>,
    application: Option<String>,
    /// The age of its transaction, if it has one and this role may see it.
    open_millis: Option<i64>,
}

impl fmt::Display for OtherSession {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut details = Vec::new();
        if let Some(role) = &self.role {
            details.push(format!("role {role}"));
        }
        if let Some(application) = &self.application {
            details.push(format!("application {application}"));
        }
        if let Some(millis) = self.open_millis.and_then(|it| u64::try_from(it).ok()) {
            let age = format_coarse(Duration::from_millis(millis));
            details.push(format!("in a transaction for {age}"));
        }

        write!(f, "session {}", self.pid)?;
        if !details.is_empty() {
            write!(f, " ({})", details.join(", "))?;
        }
        Ok(())
    }
}
