//! Explains an id of the wrong kind, such as a stream id given for a message.

use uuid::Uuid;

use super::tables::WorkTable;
use crate::base::instant::Instant;
use crate::invocation::suggest::{SuggestedCommand, command};

/// The kinds of object that an id can refer to, other than a dead letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OtherId {
    /// A work row. One id may be in two tables.
    Message {
        tables: Vec<WorkTable>,
    },
    Stream,
    /// A whizbang operation.
    Operation,
    Schedule {
        /// The stream of the schedule's occurrences, if it has one.
        stream: Option<Uuid>,
    },
    /// An instance of the service.
    Instance {
        host_name: String,
        last_heartbeat_at: Instant,
        live: bool,
    },
    /// An event without a work row of its own. Projections may have rows for it.
    Event {
        /// The projection name and `event_work_id` of each projection item.
        items: Vec<(String, Uuid)>,
    },
    /// A dead letter or message known from the audit log. The service's rows are deleted once they
    /// are finished.
    Recorded {
        message: Uuid,
    },
}

/// The message for an id that is found nowhere. Only columns with an index are searched.
pub fn not_found_message(id: Uuid) -> String {
    format!(
        "No message or dead letter has this id. Run {} to search the contents of messages too.",
        command!("find {id}")
    )
}

impl OtherId {
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Message { .. } => "message",
            Self::Stream => "stream",
            Self::Operation => "operation",
            Self::Schedule { .. } => "schedule",
            Self::Instance { .. } => "instance",
            Self::Event { .. } => "event",
            Self::Recorded { .. } => "record",
        }
    }

    /// Suggests the commands that accept this id. Empty if there are none, in which case
    /// [`explain`](Self::explain) explains what to do.
    pub fn suggested_commands(&self, id: Uuid) -> Vec<SuggestedCommand> {
        match self {
            Self::Message { .. } | Self::Event { .. } => vec![command!("message show {id}")],
            Self::Recorded { message } => vec![command!("message show {message}")],
            Self::Stream => vec![
                command!("stream blocked {id}"),
                command!("dlq list --stream {id}"),
            ],
            Self::Operation => vec![command!("audit show {id}")],
            Self::Schedule {
                stream: Some(stream),
            } => vec![command!("stream show {stream}")],
            Self::Schedule { stream: None } | Self::Instance { .. } => Vec::new(),
        }
    }

    /// Explains what `id` refers to in `service`, and what to do instead.
    pub fn explain(&self, id: Uuid, service: &str) -> String {
        let in_service = |command: SuggestedCommand| command.for_service(service);
        match self {
            Self::Message { tables } => {
                let tables: Vec<&str> = tables.iter().map(|table| table.name()).collect();
                format!(
                    "{id} is in the {}, and is not a dead letter. See {}.",
                    tables.join(" and the "),
                    in_service(command!("message show {id}"))
                )
            }
            Self::Stream => format!(
                "{id} is a stream. Run {} to see what blocks it, or {} to list its dead letters.",
                in_service(command!("stream blocked {id}")),
                in_service(command!("dlq list --stream {id}"))
            ),
            Self::Operation => {
                format!(
                    "{id} is an operation. Run {} to see what it did.",
                    in_service(command!("audit show {id}"))
                )
            }
            Self::Schedule {
                stream: Some(stream),
            } => {
                format!(
                    "{id} is a schedule. Run {} to see its occurrences.",
                    in_service(command!("stream show {stream}"))
                )
            }
            Self::Schedule { stream: None } => {
                format!(
                    "{id} is a schedule without a stream. Use the id of one of its occurrences."
                )
            }
            Self::Instance {
                host_name,
                last_heartbeat_at,
                live,
            } => {
                let liveness = if *live { "alive" } else { "presumed gone" };
                format!(
                    "{id} is a service instance ({liveness}) on host {host_name}, last seen at {}. \
                     Commands don't accept instance ids, but {} shows how many instances are \
                     running.",
                    last_heartbeat_at.date_and_time(),
                    in_service(command!("overview"))
                )
            }
            Self::Recorded { message } => {
                let kind = if *message == id {
                    "a message that appears in the audit log".to_owned()
                } else {
                    format!("listed in the audit log as a dead letter of message {message}")
                };

                format!(
                    "{id} is {kind}. Run {} to see what happened to it.",
                    in_service(command!("message show {message}"))
                )
            }
            Self::Event { items } if items.is_empty() => {
                format!(
                    "{id} is an event. Run {} to see what happened to it.",
                    in_service(command!("message show {id}"))
                )
            }
            Self::Event { items } => {
                let items: Vec<String> = items
                    .iter()
                    .map(|(perspective, item)| format!("{perspective} {item}"))
                    .collect();

                format!(
                    "{id} is an event with the projection items {}. Run {} to see its dead letters \
                     too.",
                    items.join(", "),
                    in_service(command!("message show {id}"))
                )
            }
        }
    }
}
