//! Records runs of the library's own rebuild, which the service then works through (facts §18.6).

use serde_json::json;
use uuid::Uuid;

use super::result_check::deviation_error;
use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::statement::statement;
use crate::store::service::streams::rebuilds::COMMAND_TYPE;

queries! {
    RECORD = ["
        SELECT wh_record_multi_stream_run($run, $command_type, $payload::text, NULL, $streams,
                                          $partition_count)"],
        needs: ["function wh_record_multi_stream_run"];

    DELETE_SNAPSHOTS = ["
        DELETE FROM wh_perspective_snapshots AS s
        WHERE s.stream_id = ANY ($streams) AND s.perspective_name = $projection"],
        needs: ["wh_perspective_snapshots"];
}

/// The library's `RebuildTrigger` for a rebuild that someone has asked for.
const REQUESTED: i32 = 1;

/// Has the service rebuild these streams, and returns the id of its run.
///
/// Their snapshots are deleted, because a rewind would restore the wrong read model from them. So the
/// caller must have checked that each stream has all its events.
pub async fn record_run(
    tx: &mut AuditedTx<'_>,
    projection: &str,
    streams: &[Uuid],
    partition_count: i32,
) -> Result<Uuid> {
    let delete = statement(DELETE_SNAPSHOTS)
        .param("streams", streams)
        .param("projection", projection.to_owned());
    tx.execute("delete the snapshots", delete).await?;

    let run = Uuid::now_v7();
    let operation = tx.operation_id();
    let command = json!({
        "RunId": run,
        "StreamIds": [],
        "PerspectiveName": projection,
        "Origin": {
            "RequestId": operation,
            "Trigger": REQUESTED,
            // `is_own_rebuild` recognizes the run by this.
            "RequestedBy": format!("whizbang operation {operation}"),
        },
    });
    let record = statement(RECORD)
        .param("run", run)
        .param("command_type", COMMAND_TYPE)
        .param("payload", command.to_string())
        .param("streams", streams)
        .param("partition_count", partition_count);

    match tx.fetch_one("record the rebuild", record).await? {
        (true,) => Ok(run),
        (false,) => Err(deviation_error("the service did not record the rebuild")),
    }
}
