//! `whizbang stream unpark`: restores the schedules of the rows that `stream park` parked, as one
//! operation.

use clap::Args;
use serde_json::json;
use uuid::Uuid;

use super::park::stream_of;
use crate::base::ids::parse_uuid;
use crate::changes::engine::bulk::BulkFlags;
use crate::changes::verbs::guards::rerun::RerunGuard;
use crate::changes::verbs::work_rows::Guards;
use crate::changes::verbs::work_rows::attempt_limit::CapFlags;
use crate::changes::verbs::work_rows::retention::RetentionFlag;
use crate::changes::verbs::work_rows::unpark::Unparking;
use crate::changes::{self, Chosen};
use crate::domain::conclusion::Conclusion;
use crate::error::Result;
use crate::flags::reason::ChangeFlags;
use crate::session::context::Context;
use crate::store::operator::bulk::Members;

#[derive(Args, Clone, Debug)]
pub struct Unpark {
    /// The stream, or a message in it
    #[arg(value_name = "ID", value_parser = parse_uuid)]
    id: Uuid,
    #[command(flatten)]
    cap: CapFlags,
    #[command(flatten)]
    retention: RetentionFlag,
    #[command(flatten)]
    guards: Guards,
    #[command(flatten)]
    rerun: RerunGuard,
    #[command(flatten)]
    bulk: BulkFlags,
    #[command(flatten)]
    change: ChangeFlags,
}

impl Unpark {
    /// Messages that were parked individually stay parked.
    pub async fn run(self, context: &mut Context<'_>) -> Result<Conclusion> {
        let stream = stream_of(context, self.id).await?;
        let verb = Unparking::new(self.cap, self.retention, self.guards, self.rerun);
        let chosen = Chosen::new(Members::Quarantined(stream), json!({"release": stream}));
        changes::run(context, &verb, &chosen, &self.change, &self.bulk).await
    }
}
