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

/// The time limit for a search without an index. It is short to keep the screen responsive.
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
    let look = [
        ("all that is known of it", format!("stream blocked {id}")),
        ("its rows in order", format!("stream show {id}")),
    ];
    lines.extend(commands(&look));
    Ok(lines)
}

fn of_reason(reason: FailureReason) -> Vec<String> {
    let look = [
        ("which they are", format!("dlq list --failure-reason {reason}")),
        ("which errors they died of", format!("dlq groups --failure-reason {reason}")),
        ("replay them: what it would do", format!("replay --failure-reason {reason} --dry-run")),
        ("hold them: what it would do", format!("dlq hold --failure-reason {reason} --dry-run")),
    ];
    let mut lines = vec![format!("dead letters of {reason}"), String::new()];
    lines.extend(commands(&look));
    lines
}

fn of_operation(id: Uuid) -> Vec<String> {
    let look = [
        ("how far it is", format!("operation show {id}")),
        ("what became of its messages", format!("operation show {id} --outcomes")),
        ("go on with it", format!("operation resume {id}")),
        ("leave the rest undone", format!("operation cancel {id}")),
    ];
    let mut lines = vec![format!("operation {id}"), String::new()];
    lines.extend(commands(&look));
    lines
}

fn commands(commands: &[(&str, String)]) -> Vec<String> {
    let lines = commands
        .iter()
        .flat_map(|(what, command)| [format!("{what}:"), format!("    {}", Command::new(command).line())]);
    lines.collect()
}
