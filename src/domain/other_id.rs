//! Explains an id of the wrong kind, such as a stream id given for a message.

use uuid::Uuid;

use super::printed::{Command, command};
use super::tables::WorkTable;
use super::tools::instant::Instant;

/// What an id can refer to, other than a dead letter.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum OtherId {
    /// A work row; one id may be in two tables.
    Message {
        tables: Vec<WorkTable>,
    },
    Stream,
    /// An operation of ours.
    Operation,
    Schedule {
        /// The stream of its occurrences, where it has one.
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
        /// The perspective and `event_work_id` of each projection row.
        items: Vec<(String, Uuid)>,
    },
    /// A dead letter or message known from our operations. The service's rows are deleted once they are finished.
    Recorded {
        message: Uuid,
    },
}

/// The message for an id that is found nowhere. Only columns with an index are searched.
pub fn nowhere(id: Uuid) -> String {
    format!(
        "no message and no dead letter has this id. Looked through: dead letters, outbox, inbox, projections, events, streams and the record of changes. {} also looks inside of messages",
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

    /// The commands that accept this id. Empty if [`sentence`](Self::sentence) has to explain more.
    pub fn commands(&self, id: Uuid) -> Vec<Command> {
        match self {
            Self::Message { .. } | Self::Event { .. } => vec![command!("message show {id}")],
            Self::Recorded { message } => vec![command!("message show {message}")],
            Self::Stream => vec![command!("stream blocked {id}"), command!("dlq list --stream {id}")],
            Self::Operation => vec![command!("audit show {id}")],
            Self::Schedule { stream: Some(stream) } => vec![command!("stream show {stream}")],
            Self::Schedule { stream: None } | Self::Instance { .. } => Vec::new(),
        }
    }

    /// Says in one sentence what `id` refers to in `service`, and what to do instead.
    pub fn sentence(&self, id: Uuid, service: &str) -> String {
        let of = |command: Command| command.of(service);
        match self {
            Self::Message { tables } => {
                let tables: Vec<&str> = tables.iter().map(|table| table.name()).collect();
                format!(
                    "{id} is not dead: it is in the {}; {} shows it",
                    tables.join(" and the "),
                    of(command!("message show {id}"))
                )
            }
            Self::Stream => format!(
                "{id} is a stream: {} says why it does not move, {} lists its dead letters",
                of(command!("stream blocked {id}")),
                of(command!("dlq list --stream {id}"))
            ),
            Self::Operation => {
                format!("{id} is an operation: {} shows what it did", of(command!("audit show {id}")))
            }
            Self::Schedule { stream: Some(stream) } => {
                format!(
                    "{id} is a schedule: {} shows the stream of its occurrences",
                    of(command!("stream show {stream}"))
                )
            }
            Self::Schedule { stream: None } => {
                format!("{id} is a schedule without stream: ask with the id of one of its occurrences")
            }
            Self::Instance { host_name, last_heartbeat_at, live } => {
                let live = if *live { "alive" } else { "counted as gone" };
                format!(
                    "{id} is an instance of the service, {live}, on host {host_name}, last heard of at {}: no command takes it, {} tells how many are alive",
                    last_heartbeat_at.rfc3339(),
                    of(command!("overview"))
                )
            }
            Self::Recorded { message } => {
                let what = if *message == id {
                    "a message that operations were about".to_owned()
                } else {
                    format!("known from the record as a dead letter of message {message}")
                };
                format!("{id} is {what}: {} tells what became of it", of(command!("message show {message}")))
            }
            Self::Event { items } if items.is_empty() => {
                format!("{id} is an event: {} shows what became of it", of(command!("message show {id}")))
            }
            Self::Event { items } => {
                let items: Vec<String> =
                    items.iter().map(|(perspective, item)| format!("{perspective} {item}")).collect();
                format!(
                    "{id} is an event; what projections have of it: {}; {} shows its dead letters too",
                    items.join(", "),
                    of(command!("message show {id}"))
                )
            }
        }
    }
}
