//! Shows which profiles of a fleet have not answered yet.

use std::sync::mpsc::{Receiver, RecvTimeoutError};
use std::time::Duration;

use crate::output::terminal::StatusLine;
use crate::settings::may_be_prompting;

const PROMPT_CHECK_INTERVAL: Duration = Duration::from_millis(20);

/// Names the `pending` profiles until each has arrived on `answered`, or its sender is gone.
pub(super) fn show_until_answered(
    status_line: &StatusLine,
    mut pending: Vec<String>,
    answered: &Receiver<String>,
) {
    while !pending.is_empty() {
        if may_be_prompting() {
            status_line.end_wait();
        } else {
            status_line.describe_wait(format!("waiting for {}", pending.join(", ")));
        }

        match answered.recv_timeout(PROMPT_CHECK_INTERVAL) {
            Ok(profile) => pending.retain(|name| *name != profile),
            Err(RecvTimeoutError::Timeout) => {}
            Err(RecvTimeoutError::Disconnected) => break,
        }
    }
    status_line.end_wait();
}
