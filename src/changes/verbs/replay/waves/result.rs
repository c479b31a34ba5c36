//! Says which messages the waves of a replay didn't send, and why.

use std::collections::BTreeMap;

use uuid::Uuid;

use super::Waves;
use crate::base::text::counted;
use crate::changes::report::taken_back::TakenBack;
use crate::domain::replay::waves::WaveEnd;
use crate::error::Result;
use crate::session::context::Context;
use crate::store::ReadTx;
use crate::store::operator::waves::fetch_items;

impl Waves {
    /// The audit log also knows what someone else has undone or cancelled.
    pub(super) async fn read_result(&self, context: &mut Context<'_>) -> Result<TakenBack> {
        let read = async |tx: &mut ReadTx<'_>| fetch_items(tx, self.replay.operation_id).await;
        let recorded = context.store.read(read).await?;
        let returned = recorded.iter().filter(|it| it.is_undone).map(|it| {
            let id = it.item.dead_letter_id;
            let end = match self.ends.get(&it.item.stream_id) {
                Some(end) => *end,
                None if self.inherited.contains(&id) => WaveEnd::Earlier,
                None => WaveEnd::Changed,
            };
            (id, end)
        });
        let returned = BTreeMap::from_iter(returned);

        let own = returned.keys().filter(|id| !self.inherited.contains(id));
        Ok(TakenBack {
            letters: returned
                .iter()
                .map(|(id, end)| (*id, explain(*end)))
                .collect(),
            own_count: own.count() as u64,
            warnings: self.list_warnings(&returned),
        })
    }

    fn list_warnings(&self, returned: &BTreeMap<Uuid, WaveEnd>) -> Vec<String> {
        let mut warnings = Vec::new();

        let mut by_reason: BTreeMap<&str, u64> = BTreeMap::new();
        for end in returned.values() {
            *by_reason.entry(end.reason()).or_default() += 1;
        }
        // A result in groups has room for only one reason.
        if by_reason.len() > 1 {
            for (reason, count) in by_reason {
                let messages = counted(count, "message was", "messages were");
                warnings.push(format!("{messages} not sent, because {reason}"));
            }
        }

        if !self.overtaking.is_empty() {
            let messages = counted(self.overtaking.len(), "newer message", "newer messages");
            warnings.push(format!("{messages} can now overtake the unsent ones"));
        }
        if !self.unordered.is_empty() {
            let messages = counted(self.unordered.len(), "newer message", "newer messages");
            warnings.push(format!(
                "the service may send {messages} out of order, because there was no time for \
                 more waves"
            ));
        }
        warnings
    }
}

fn explain(end: WaveEnd) -> String {
    format!(
        "The waves ended early, because {}. The unsent messages are dead letters again. {}",
        end.reason(),
        end.advice()
    )
}
