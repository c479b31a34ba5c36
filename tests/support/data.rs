//! Plausible default rows for each table. A test changes the columns that it cares about with the
//! methods of [`Row`].

use serde_json::{Value, json};
use uuid::Uuid;

use super::era::Era;
use super::row::{Row, time};

/// The default message type of test rows.
pub const MESSAGE_TYPE: &str = "Shop.Orders.Contracts.OrderPlaced, Shop.Orders.Contracts";
/// The default generation of dead letters.
pub const GENERATION: &str = "1.4.2+8f3c1d0";
/// The default projection of test rows.
pub const PERSPECTIVE: &str = "OrderSummary";
/// The default error of dead letters.
const ERROR: &str =
    "System.TimeoutException: the broker did not answer\n   at Shop.Orders.Publisher.Send()";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkTable {
    Outbox,
    /// wh_inbox, together with wh_inbox_state from era D on.
    Inbox,
    Perspective,
}

impl WorkTable {
    /// All three, in lock order.
    pub const ALL: [Self; 3] = [Self::Outbox, Self::Inbox, Self::Perspective];

    /// Returns the tables whose dead letters whizbang requeues itself. From era E on, only the
    /// service requeues inbox messages.
    pub fn replayed_by_whizbang(era: Era) -> impl Iterator<Item = Self> {
        Self::ALL
            .into_iter()
            .filter(move |&table| table != Self::Inbox || era < Era::E)
    }

    /// The table's name, as in source_table.
    pub fn name(self) -> &'static str {
        match self {
            Self::Outbox => "wh_outbox",
            Self::Inbox => "wh_inbox",
            Self::Perspective => "wh_perspective_events",
        }
    }

    /// The name of the key column.
    pub fn key_column(self) -> &'static str {
        if self == Self::Perspective {
            "event_work_id"
        } else {
            "message_id"
        }
    }

    /// A pending row that has never failed.
    pub fn row(self) -> Row {
        match self {
            Self::Outbox => Row::outbox(),
            Self::Inbox => Row::inbox(),
            Self::Perspective => Row::perspective_event(),
        }
    }

    /// A pending dead letter of this table.
    pub fn dead_letter(self) -> Row {
        match self {
            Self::Outbox => DeadLetter::outbox(),
            Self::Inbox => DeadLetter::inbox(),
            Self::Perspective => DeadLetter::perspective(),
        }
    }
}

impl Row {
    /// A waiting outbox row with its own stream.
    pub fn outbox() -> Self {
        let stream = Uuid::now_v7();
        let columns = json!({
            "destination": "orders",
            "message_type": MESSAGE_TYPE,
            "envelope_type": "MessageEnvelope",
            "event_data": body(),
            "metadata": {"hops": 1},
            "scope": scope(),
            "stream_id": stream,
            "partition_number": 0,
            "is_event": true,
            "status": 1,
            "attempts": 0,
            "failure_reason": 99,
        });
        Self::new(&["wh_outbox"], "message_id", columns)
    }

    /// A waiting inbox row with its own stream. From era D on, it also has a state row.
    ///
    /// It has passed the service's inbox chain, so it blocks nothing. See [`Row::unstored`].
    pub fn inbox() -> Self {
        let columns = json!({
            "handler_name": "PlaceOrderHandler",
            "message_type": MESSAGE_TYPE,
            "event_data": body(),
            "metadata": {"hops": 1},
            "scope": scope(),
            "stream_id": Uuid::now_v7(),
            "partition_number": 0,
            "is_event": true,
            "status": 1,
            "attempts": 0,
            "failure_reason": 99,
            "received_at": time("0s"),
            "source_service_id": Uuid::from_u128(0x5e71ce),
            "priority": 150,
            "chain_emitted_at": time("0s"),
        });

        Self::new(&["wh_inbox", "wh_inbox_state"], "message_id", columns)
    }

    /// Makes an inbox row an event that no instance has stored yet.
    pub fn unstored(self) -> Self {
        self.set("chain_emitted_at", Value::Null)
    }

    /// A pending projection row. Its event must be inserted separately with [`Row::stored_event`].
    pub fn perspective_event() -> Self {
        let columns = json!({
            "stream_id": Uuid::now_v7(),
            "perspective_name": PERSPECTIVE,
            "event_id": Uuid::now_v7(),
            "status": 1,
            "attempts": 0,
            "failures": 0,
            "partition_number": 0,
        });
        Self::new(&["wh_perspective_events"], "event_work_id", columns)
    }

    /// An event of `stream` that has its commit sequence. The body goes into the table that the era
    /// uses for it.
    pub fn stored_event(stream: Uuid, version: i32) -> Self {
        let columns = json!({
            "stream_id": stream,
            "aggregate_id": stream,
            "aggregate_type": "Shop.Orders.Order",
            "event_type": MESSAGE_TYPE,
            "event_data": payload(),
            "metadata": {"hops": 1},
            "version": version,
            "commit_sequence": version,
        });
        Self::new(&["wh_event_store", "wh_event_body"], "event_id", columns)
    }

    /// A stored event of the default type in an unrelated stream. Whizbang infers from such events
    /// how the service stores that type.
    pub fn unrelated_stored_event() -> Self {
        Self::stored_event(Uuid::now_v7(), 1)
    }

    /// A service instance with a heartbeat of now.
    pub fn live_instance() -> Self {
        Self::instance("0s")
    }

    /// A service instance whose last heartbeat was an hour ago.
    pub fn gone_instance() -> Self {
        Self::instance("-1h")
    }

    fn instance(heartbeat: &str) -> Self {
        let columns = json!({
            "service_name": "orders",
            "host_name": "orders-7d9c",
            "process_id": 1,
            "started_at": time("-2h"),
            "last_heartbeat_at": time(heartbeat),
        });
        Self::new(&["wh_service_instances"], "instance_id", columns)
    }

    /// The row that assigns `stream` to `instance`. It has no lease, as before September 2026.
    pub fn active_stream(stream: Uuid, instance: Option<Uuid>) -> Self {
        let columns =
            json!({"stream_id": stream, "partition_number": 0, "assigned_instance_id": instance});
        Self::new(&["wh_active_streams"], "stream_id", columns)
    }

    /// The cursor of a projection on `stream`.
    pub fn cursor(stream: Uuid, last_event: Option<Uuid>) -> Self {
        let columns = json!({
            "stream_id": stream,
            "perspective_name": PERSPECTIVE,
            "last_event_id": last_event,
            "status": 2,
        });
        Self::new(&["wh_perspective_cursors"], "stream_id", columns)
    }

    /// The deduplication row of `message`. `observations` is ignored in eras without that column.
    pub fn deduplication(message: Uuid, observations: i32) -> Self {
        let columns = json!({"message_id": message, "observation_count": observations});
        Self::new(&["wh_message_deduplication"], "message_id", columns)
    }

    /// An hourly schedule. Delivery guarantee 1 means at most once.
    pub fn schedule(delivery_guarantee: i32) -> Self {
        let columns = json!({
            "schedule_key": "nightly-invoice",
            "recurrence_kind": 1,
            "interval_ms": 3_600_000,
            "next_fire_at": time("1h"),
            "delivery_guarantee": delivery_guarantee,
            "event_type": MESSAGE_TYPE,
            "event_data": body(),
            "version": 1,
        });
        Self::new(&["wh_schedules"], "schedule_id", columns)
    }

    /// A run of `schedule` that failed (status 1); `occurrence` is the outbox row's message id.
    pub fn schedule_run(schedule: Uuid, occurrence: Uuid) -> Self {
        let columns = json!({
            "schedule_id": schedule,
            "occurrence_id": occurrence,
            "fired_at": time("-1h"),
            "status": 1,
        });
        Self::new(&["wh_schedule_runs"], "occurrence_id", columns)
    }

    /// Sets the metadata of an occurrence of `schedule`. Delivery guarantee 1 means at most once.
    pub fn occurrence_of(self, schedule: Uuid, delivery_guarantee: i32) -> Self {
        self.metadata(json!({"scheduleId": schedule, "deliveryGuarantee": delivery_guarantee}))
    }
}

/// Builds dead letters that are pending and were never recovered.
pub struct DeadLetter;

impl DeadLetter {
    pub fn outbox() -> Row {
        Self::from_envelope(
            "wh_outbox",
            json!({"event_data": body(), "metadata": {"hops": 1}}),
        )
        .message_type(MESSAGE_TYPE)
        .destination("orders")
    }

    /// An outbox dead letter without a stream. Every era can replay it, and no other row
    /// interferes.
    pub fn outbox_without_stream() -> Row {
        Self::outbox().stream(Uuid::nil())
    }

    /// An outbox dead letter with the full envelope that era E saves. In that era,
    /// [`DeadLetter::outbox`] represents a dead letter from before the upgrade.
    pub fn outbox_in_era_e() -> Row {
        let envelope = json!({
            "event_data": body(),
            "metadata": {"hops": 1},
            "envelope_type": "MessageEnvelope",
            "is_event": true,
            "flags": 0,
            "scope": scope(),
            "priority": 150,
            "scheduled_for": null,
            "coalesce_group": null,
        });
        Self::from_envelope("wh_outbox", envelope)
            .message_type(MESSAGE_TYPE)
            .destination("orders")
    }

    pub fn inbox() -> Row {
        Self::from_envelope(
            "wh_inbox",
            json!({"event_data": body(), "metadata": {"hops": 1}}),
        )
        .message_type(MESSAGE_TYPE)
    }

    pub fn perspective() -> Row {
        Self::from_envelope("wh_perspective_events", json!({}))
            .message_type("perspective_event")
            .event(Uuid::now_v7())
            .perspective(PERSPECTIVE)
    }

    /// A dead letter imported from the broker (from era C on). Its body may be any JSON.
    pub fn broker() -> Row {
        Self::from_envelope("broker", json!({"event_data": body(), "metadata": {}}))
            .message_type(MESSAGE_TYPE)
            .reason(17)
    }

    fn from_envelope(source_table: &str, envelope: Value) -> Row {
        let columns = json!({
            "source_table": source_table,
            "source_id": Uuid::now_v7(),
            "stream_id": Uuid::now_v7(),
            "envelope": envelope,
            "metadata": {},
            "failure_reason": 5,
            "attempts_when_dlq": 10,
            "error_text": ERROR,
            "generation": GENERATION,
            "recovery_status": 0,
        });
        Row::new(&["wh_dead_letters"], "dead_letter_id", columns)
    }
}

/// A message in its envelope, with a hop that names the tenant (facts §3.6).
fn body() -> Value {
    let hop = json!({"ts": "2026-11-30T10:00:00Z", "to": "orders", "sc": {"v": {"Sc": scope()}}});
    json!({"id": "0193822c-8c00-7d9e-b2ce-f82e38f81d1b", "p": payload(), "h": [hop]})
}

/// The default scope, which holds the tenant and the user.
fn scope() -> Value {
    json!({"t": "acme", "u": "u-7001"})
}

/// The default payload. The event store keeps only this part of a message.
fn payload() -> Value {
    json!({"orderId": "4711", "total": 12.50})
}
