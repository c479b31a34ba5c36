//! Finds the messages that can run although their saga is compensated.
//!
//! They can't simply be held. One that appears during the repair may be what the compensation itself
//! has sent, and one in a shared stream may belong to something else.

use std::collections::{BTreeMap, BTreeSet};

use uuid::Uuid;

use super::hold::runnable_type;
use super::task::RepairTask;
use crate::base::ids::parse_uuid;
use crate::base::sentences::list_in_prose;
use crate::domain::saga::repair::SagaRepair;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::service::sagas::messages::{self, MAX_ROWS, SagaItemScope};
use crate::store::service::streams;

/// The types of the messages that can run, by stream.
#[derive(Debug, Default)]
pub(super) struct UnheldMessages(BTreeMap<Uuid, BTreeSet<String>>);

impl UnheldMessages {
    /// Searches the streams that have a message of the saga, and the stream that has its id.
    pub async fn find(
        context: &mut Context<'_>,
        task: &RepairTask<'_>,
        held_ids: &[Uuid],
    ) -> Result<Self> {
        let (SagaRepair::Compensate, Some(rule)) = (task.repair, &task.definition.messages) else {
            return Ok(Self::default());
        };

        let read = async |tx: &mut ReadTx<'_>| {
            let own = messages::fetch_for_saga(tx, rule, task.saga, SagaItemScope::All).await?;
            let stream_ids = own.entries.iter().map(|entry| entry.key.stream_id);
            let stream_ids = stream_ids.filter(|stream| !stream.is_nil());
            let stream_ids = stream_ids.chain(parse_uuid(&task.saga.saga_id).ok());
            let stream_ids = Vec::from_iter(BTreeSet::from_iter(stream_ids));
            streams::fetch_timeline(tx, &stream_ids, None, None, MAX_ROWS).await
        };

        let mut unheld = Self::default();
        for entry in context.store.read(read).await? {
            let content = entry.content.as_ref().and_then(|row| row.as_read());
            if let Some(name) = content.and_then(runnable_type)
                && !held_ids.contains(&entry.message_id)
            {
                let types = unheld.0.entry(entry.key.stream_id).or_default();
                types.insert(name);
            }
        }
        Ok(unheld)
    }

    /// Names all of them, as in "Refund and Receipt in stream 0199…". `None` if there are none.
    pub fn describe(&self) -> Option<String> {
        let describe_stream = |(stream, types): (&Uuid, &BTreeSet<String>)| {
            let types = Vec::from_iter(types.iter().cloned());
            format!("{} in stream {stream}", list_in_prose(&types))
        };
        let streams = Vec::from_iter(self.0.iter().map(describe_stream));
        (!streams.is_empty()).then(|| streams.join("; "))
    }

    pub fn warning(&self) -> Option<String> {
        Some(format!(
            "These messages can still run: {}. Park or hold any that could repeat the refund, \
             unless the compensation itself has sent it.",
            self.describe()?
        ))
    }
}
