//! Builds test messages and delivers them to a service's outbox, inbox or dead letters.

use std::sync::Mutex;

use chrono::{DateTime, TimeDelta, Utc};
use serde_json::{Value, json};
use uuid::Uuid;

use super::data::GENERATION;
use super::database::TestDatabase;
use super::era::Era;
use super::library::{self, ORIGIN, envelope_type};
use super::row::Row;
use super::stores;
use super::test_run::TestRun;

const EPHEMERAL_FLAG: i32 = 8;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MessageKind {
    Event,
    EphemeralEvent,
    Command,
}

impl MessageKind {
    /// Returns the .NET type name. The simulated service infers the kind from the name's suffix.
    pub fn type_name(self) -> &'static str {
        match self {
            Self::Event => {
                "Shop.Stock.StockReserved, Shop.Stock, Version=1.0.0.0, Culture=neutral, \
                 PublicKeyToken=null"
            }
            // Some work rows have the short form.
            Self::EphemeralEvent => "Shop.Stock.TypingSignal, Shop.Stock",
            Self::Command => {
                "Shop.Stock.ReserveCommand, Shop.Stock, Version=1.0.0.0, Culture=neutral, \
                 PublicKeyToken=null"
            }
        }
    }
}

/// The attributes of a message that must survive a replay.
#[derive(Clone, Debug, PartialEq, Eq, sqlx::FromRow)]
pub struct Identity {
    pub message_type: String,
    pub stream_id: Option<Uuid>,
    pub tenant: Option<String>,
    pub is_event: bool,
    pub flags: i32,
}

/// How a broker's dead letter was imported (facts §1.9).
#[derive(Clone, Copy, Debug, Default)]
pub struct BrokerImport {
    /// Only a message with a session has a stream.
    pub has_session: bool,
    /// Older imports have the type of the envelope.
    pub has_envelope_type: bool,
}

#[derive(Clone, Debug)]
pub struct Message {
    pub id: Uuid,
    pub kind: MessageKind,
    pub stream: Uuid,
    /// The message's position in its stream, starting at 1.
    pub number: i32,
    /// The time of its first hop.
    pub emitted_at: DateTime<Utc>,
    /// Whether the envelope has the sender's commit sequence.
    pub is_sequenced: bool,
    /// Whether the envelope has the event's version at the sender, as from 0.8901 on.
    pub is_versioned: bool,
    pub has_tenant: bool,
}

impl Message {
    /// Creates a message that is emitted after all that were created before.
    ///
    /// From the stand-alone era on, the ids of a stream descend, so that a test fails if anything
    /// relies on them. Earlier workers send by id, so there they ascend.
    pub fn new(kind: MessageKind, stream: Uuid, number: i32) -> Self {
        let id = if TestRun::current().era >= Some(Era::StandAlone) {
            descending_id(stream, number)
        } else {
            Uuid::now_v7()
        };

        Self {
            id,
            emitted_at: next_emission_time(),
            kind,
            stream,
            number,
            is_sequenced: false,
            is_versioned: false,
            has_tenant: true,
        }
    }

    /// Creates the first `N` events of a new stream.
    pub fn events<const N: usize>() -> [Self; N] {
        let stream = Uuid::now_v7();
        let mut numbers = 1..;
        std::array::from_fn(|_| Self::new(MessageKind::Event, stream, numbers.next().unwrap()))
    }

    /// Like [`events`](Self::events), with derived ids. `numbers` lists the events from the lowest
    /// id to the highest.
    pub fn events_with_ids<const N: usize>(numbers: [i32; N]) -> [Self; N] {
        Self::events().map(|event| {
            let higher_ids = numbers.iter().rev().position(|&it| it == event.number);
            let id = descending_id(event.stream, higher_ids.unwrap().try_into().unwrap());
            Self { id, ..event }
        })
    }

    pub fn is_event(&self) -> bool {
        self.kind != MessageKind::Command
    }

    pub fn identity(&self) -> Identity {
        Identity {
            message_type: self.kind.type_name().to_owned(),
            stream_id: Some(self.stream),
            tenant: self.has_tenant.then(|| "acme".to_owned()),
            is_event: self.is_event(),
            flags: if self.kind == MessageKind::EphemeralEvent {
                EPHEMERAL_FLAG
            } else {
                0
            },
        }
    }

    /// Fetches the identity of the message's row in `table`, or `None` if there is no such row.
    pub async fn fetch_identity(&self, db: &TestDatabase, table: &str) -> Option<Identity> {
        let sql = format!(
            "SELECT message_type::text, stream_id, scope ->> 't' AS tenant, is_event, flags \
             FROM {table} WHERE message_id = $1"
        );
        let query = sqlx::query_as(sqlx::AssertSqlSafe(sql)).bind(self.id);
        query.fetch_optional(&mut db.connect().await).await.unwrap()
    }

    /// Builds the envelope that wraps the payload (facts §3.6).
    fn envelope(&self) -> Value {
        let mut envelope = library::envelope(json!({"Number": self.number}));
        envelope["id"] = json!(self.id);
        envelope["h"][0]["ts"] = json!(library::hop_time(self.emitted_at));
        envelope["sid"] = json!(ORIGIN);
        envelope["h"][0]["md"] = json!({"AggregateId": self.stream});
        if self.is_sequenced {
            envelope["sseq"] = json!(self.number);
        }
        if self.is_versioned {
            envelope["sver"] = json!(self.number);
        }
        if self.has_tenant {
            library::add_scope_to_hops(&mut envelope);
        }
        envelope
    }

    /// Copies the message's id and identity into a work row or a stored event.
    fn apply_to(&self, row: Row) -> Row {
        let Identity {
            message_type,
            is_event,
            flags,
            ..
        } = self.identity();

        let row = if self.has_tenant {
            row.with_tenant()
        } else {
            row
        };
        let row = row
            .id(self.id)
            .emitted_at(self.emitted_at)
            .stream(self.stream)
            .message_type(&message_type)
            .set("envelope_type", json!(envelope_type(&message_type)));
        row.set("is_event", json!(is_event))
            .set("flags", json!(flags))
    }

    pub fn stored_event(&self) -> Row {
        self.apply_to(Row::stored_event(self.stream, self.number))
    }

    /// Puts the message into the outbox, and also into the event store if it is an event.
    pub async fn send(&self, db: &TestDatabase) {
        let row = self.apply_to(Row::outbox()).body(self.envelope()).at("0s");

        // A new connection would have to compile the service's functions again.
        let mut connection = db.take_connection().await;
        let is_stored = stores::send(&mut connection, &row.values()).await;
        db.return_connection(connection);

        if is_stored {
            let stamp = "UPDATE wh_event_store SET commit_sequence = version";
            db.execute(&format!("{stamp} WHERE event_id = '{}'", self.id))
                .await;
            return;
        }

        if self.is_event() {
            db.insert(self.stored_event()).await;
        }
        db.insert(row).await;
    }

    /// Like [`send`](Self::send), for the messages of one store call, which share their time.
    pub async fn send_together(db: &TestDatabase, messages: &[Self]) {
        for message in messages {
            message.send(db).await;
        }

        let ids = Vec::from_iter(messages.iter().map(|message| message.id.to_string())).join(",");
        db.execute(&format!(
            "UPDATE wh_outbox SET created_at = now() WHERE message_id = ANY ('{{{ids}}}');
             UPDATE wh_event_store SET created_at = now() WHERE event_id = ANY ('{{{ids}}}')"
        ))
        .await;
    }

    /// Builds the inbox row of the newly received message. An event is not stored until it is
    /// claimed.
    pub fn inbox_row(&self) -> Row {
        let sequence = if self.is_sequenced { self.number } else { 0 };
        let type_name = self.kind.type_name().split(',').next().unwrap();
        let handler = format!("{}Handler", type_name.rsplit('.').next().unwrap());
        self.apply_to(Row::inbox())
            .set("handler_name", json!(handler))
            .body(self.envelope())
            .unstored()
            .set("source_commit_sequence", json!(sequence))
            .set(
                "source_stream_version",
                json!(self.is_versioned.then_some(self.number)),
            )
    }

    /// Imports the message as if from a broker's dead-letter queue. Returns the dead letter's id.
    pub async fn import(&self, db: &TestDatabase, options: BrokerImport) -> Uuid {
        assert!(db.era() >= Era::V0_1024, "0.962 imports nothing");

        let name = self.kind.type_name();
        let message_type = if options.has_envelope_type {
            envelope_type(name)
        } else {
            name.to_owned()
        };

        let dead_letter = Uuid::now_v7();
        sqlx::query(
            "SELECT wh_import_dead_letter($1, $2, $3, $4, 'stock', $5, 'MaxDeliveryCountExceeded', \
             NULL, now(), 10, NULL, $6)",
        )
        .bind(dead_letter)
        .bind(self.id)
        .bind(options.has_session.then_some(self.stream))
        .bind(message_type)
        .bind(self.envelope().to_string())
        .bind(GENERATION)
        .execute(&mut db.connect().await)
        .await
        .unwrap();

        dead_letter
    }
}

/// An id in the layout of a derived one (facts §19.1), which is lower for each later message. It
/// has the stream's first 80 bits, 12 bits for the number, and a random end.
pub fn descending_id(stream: Uuid, number: i32) -> Uuid {
    let ordinal = 0xfff - u128::try_from(number).unwrap() % 0x1000;
    let random = Uuid::now_v7().as_u128() & ((1 << 32) - 1);
    let bits = (stream.as_u128() >> 48 << 48) | (ordinal << 36) | random;
    uuid::Builder::from_u128(bits)
        .with_version(uuid::Version::SortRand)
        .with_variant(uuid::Variant::RFC4122)
        .into_uuid()
}

/// The current time, but at least a microsecond after the last one that was returned.
fn next_emission_time() -> DateTime<Utc> {
    static LAST: Mutex<DateTime<Utc>> = Mutex::new(DateTime::UNIX_EPOCH);

    let mut last = LAST.lock().unwrap();
    *last = Utc::now().max(*last + TimeDelta::microseconds(1));
    *last
}
