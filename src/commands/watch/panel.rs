//! The panel of commands for the selected item. They are shown for copying and are never run.

use std::time::Duration;

use uuid::Uuid;

use super::view::{Item, LaneId};
use crate::domain::diagnosis::{LaneFacts, diagnose};
use crate::domain::failure_reason::FailureReason;
use crate::domain::printed::Command;
use crate::error::Result;
use crate::store::ReadTx;
use crate::store::service::streams::{self, Search};

/// The timeout for a search without an index. It is short to keep the screen responsive.
const SCAN_LIMIT: Duration = Duration::from_millis(500);

/// Describes the item and lists what could be done about it.
pub(super) async fn panel(tx: &mut ReadTx<'_>, item: Item) -> Result<Vec<String>> {
    match item {
        Item::Stream(place) => stream(tx, &place).await,
        Item::Reason(reason) => Ok(of_reason(reason)),
        Item::Operation(id) => Ok(of_operation(id)),
    }
}

async fn stream(tx: &mut ReadTx<'_>, place: &LaneId) -> Result<Vec<String>> {
    let id = place.id;
    let mut examined = streams::examine(tx, id, Search { scan_limit: SCAN_LIMIT, asked: false }).await?;
    let mut lines = vec![format!("stream {id}"), String::new()];
    // The stream may be blocked in other lanes too. Show the selected one first.
    examined.lanes.sort_by_key(|LaneFacts { lane, .. }| {
        lane.table.wh_name() != place.table
            || lane.perspective.as_deref().unwrap_or_default() != place.perspective
    });
    for lane in examined.lanes {
        let diagnosed = diagnose(lane, &examined.circumstances, None);
        lines.push(diagnosed.verdict);
        lines.extend(diagnosed.why);
        for remedy in diagnosed.remedies {
            lines.push(format!("{}: {}", remedy.name, remedy.effect));
            lines.extend(remedy.command.map(|command| format!("    {command}")));
        }
        lines.push(String::new());
    }
    lines.extend(examined.gaps);
    let suggestions = [
        ("full diagnosis", format!("stream blocked {id}")),
        ("list its messages", format!("stream show {id}")),
    ];
    lines.extend(commands(&suggestions));
    Ok(lines)
}

fn of_reason(reason: FailureReason) -> Vec<String> {
    let suggestions = [
        ("list them", format!("dlq list --failure-reason {reason}")),
        ("group them by error", format!("dlq groups --failure-reason {reason}")),
        ("preview a replay", format!("replay --failure-reason {reason} --dry-run")),
        ("preview a hold", format!("dlq hold --failure-reason {reason} --dry-run")),
    ];
    let mut lines = vec![format!("dead letters with reason {reason}"), String::new()];
    lines.extend(commands(&suggestions));
    lines
}

fn of_operation(id: Uuid) -> Vec<String> {
    let suggestions = [
        ("show progress", format!("operation show {id}")),
        ("show message outcomes", format!("operation show {id} --outcomes")),
        ("resume", format!("operation resume {id}")),
        ("cancel the remaining items", format!("operation cancel {id}")),
    ];
    let mut lines = vec![format!("operation {id}"), String::new()];
    lines.extend(commands(&suggestions));
    lines
}

fn commands(commands: &[(&str, String)]) -> Vec<String> {
    let lines = commands
        .iter()
        .flat_map(|(what, command)| [format!("{what}:"), format!("    {}", Command::new(command).line())]);
    lines.collect()
}
