//! Names the messages that may be crashing the service (facts §1.7).
//!
//! No row records a crash. A message is a suspect if two of its attempts have ended without a result,
//! and two instances have died without shutting down since it arrived. An orderly stop keeps a running
//! message's attempt too, so neither fact is enough by itself.
//!
//! The cause need not be among the suspects, because the service completes a row before an ordinary
//! receptor runs.

use uuid::Uuid;

use super::tables::WorkTable;
use crate::base::message_type::MessageType;
use crate::base::sentences::list_in_prose;
use crate::invocation::suggest::{SuggestedCommand, command};

/// With more suspects than this, they are only counted.
const MAX_NAMED: usize = 3;

#[derive(Clone, Debug)]
pub struct CrashSuspect {
    pub table: WorkTable,
    pub message_id: Uuid,
    pub stream_id: Option<Uuid>,
    /// The message type, or the name of the projection.
    pub name: String,
    /// The smaller of its attempts without a result, and the crashes since its arrival.
    pub crash_count: i64,
    /// Whether the service counts the instance that holds it as alive.
    pub needs_steal: bool,
}

/// The messages that were running in the most crashes. The rows can't tell them apart.
#[derive(Clone, Debug, Default)]
pub struct CrashSuspects {
    pub queued: Vec<CrashSuspect>,
    /// The received events that have most recently left the inbox in their streams.
    pub just_finished: Vec<Uuid>,
}

impl CrashSuspects {
    pub fn ids(&self) -> Vec<Uuid> {
        self.queued.iter().map(|it| it.message_id).collect()
    }

    /// A clause that says what is going on.
    pub fn summarize(&self) -> Option<String> {
        Some(match &self.queued[..] {
            [] => return None,
            [only] => format!("{} may be crashing the service", only.describe()),
            several => format!(
                "one of {} messages may be crashing the service",
                several.len()
            ),
        })
    }

    /// The evidence, as a clause that can follow "because".
    pub fn explain(&self) -> Option<String> {
        let crashes = self.queued.first()?.crash_count;
        let subject = match self.queued.len() {
            1 => "it was".to_owned(),
            ..=MAX_NAMED => {
                let names = Vec::from_iter(self.queued.iter().map(CrashSuspect::describe));
                format!("{} were", list_in_prose(&names))
            }
            _ => "they were".to_owned(),
        };
        Some(format!(
            "{subject} claimed {crashes} times without a result while instances crashed"
        ))
    }

    /// Sentences about the cause that the queues can't show.
    pub fn describe_other_cause(&self) -> String {
        let events = match self.just_finished.len() {
            1..=MAX_NAMED => {
                let ids = Vec::from_iter(self.just_finished.iter().map(Uuid::to_string));
                format!("event {}, which has just left the inbox", ids.join(" or "))
            }
            _ => "a message that has just left the inbox".to_owned(),
        };
        format!(
            "The cause may instead be {events}. If the log shows that its receptors didn't \
             finish, redeliver it after the fix."
        )
    }

    /// The command that takes the suspects out of their queue. They can then be replayed one by one.
    pub fn promote(&self) -> SuggestedCommand {
        let ids = Vec::from_iter(self.queued.iter().map(|it| it.message_id.to_string())).join(" ");
        let needs_steal = self.queued.iter().any(|it| it.needs_steal);
        let steal = if needs_steal { " --steal" } else { "" };
        let table = match self.queued.first().map(|it| it.table) {
            Some(table) if self.queued.iter().all(|it| it.table == table) => {
                format!(" --table {}", table.queue_name())
            }
            _ => String::new(),
        };
        command!("promote {ids}{table}{steal}")
    }
}

impl CrashSuspect {
    fn describe(&self) -> String {
        let name = MessageType::new(&self.name).short();
        format!("{name} {}", self.message_id)
    }
}
