//! A row builder that works in every era by omitting the columns that the era's table lacks.
//!
//! A work row goes through the service's store function if the era has one, and then gets the state
//! that the test gave it. A row that no service would store is inserted directly.

use chrono::{DateTime, SecondsFormat, Utc};
use serde_json::{Map, Value, json};
use sqlx::postgres::PgConnection;
use uuid::Uuid;

use super::database::SCHEMA;
use super::era::Era;
use super::library::{self, OWN_ID, OWN_TIME, without_version};
use super::stores;
use super::test_run::TestRun;

/// The work row status with the Stored and Failed bits set (facts §2).
const STORED_AND_FAILED: i32 = 32_769;

/// A row to insert. It may span several tables, such as wh_inbox and wh_inbox_state.
#[derive(Clone, Debug)]
pub struct Row {
    tables: Vec<&'static str>,
    key: &'static str,
    columns: Map<String, Value>,
    /// Columns that the test set by name, which must exist.
    required_columns: Vec<String>,
    has_tenant: bool,
    emitted_at: Option<DateTime<Utc>>,
}

impl Row {
    /// Creates a row for `tables`. The first table must exist, but an era may lack the others. The
    /// `key` column gets a new time-ordered id unless `columns` sets it.
    pub fn new(tables: &[&'static str], key: &'static str, columns: Value) -> Self {
        let Value::Object(columns) = columns else {
            panic!("columns are an object")
        };

        let row = Self {
            tables: tables.to_vec(),
            key,
            columns,
            required_columns: Vec::new(),
            has_tenant: false,
            emitted_at: None,
        };

        if row.columns.contains_key(key) {
            row
        } else {
            row.set(key, json!(Uuid::now_v7()))
        }
    }

    pub(super) fn set(mut self, name: &str, value: Value) -> Self {
        self.columns.insert(name.to_owned(), value);
        self
    }

    /// Sets a column by name, and bypasses the store function. Inserting the row panics if the era
    /// lacks that column.
    pub fn column(mut self, name: &str, value: impl Into<Value>) -> Self {
        self.required_columns.push(name.to_owned());
        self.set(name, value.into())
    }

    pub fn id(self, id: Uuid) -> Self {
        let key = self.key;
        self.set(key, json!(id))
    }

    pub fn key(&self) -> Uuid {
        serde_json::from_value(self.columns[self.key].clone()).unwrap()
    }

    /// The id of a work row, or of the message that a dead letter keeps.
    pub fn message_id(&self) -> Uuid {
        match self.columns.get("source_id") {
            Some(id) => serde_json::from_value(id.clone()).unwrap(),
            None => self.key(),
        }
    }

    pub fn stream(self, stream: Uuid) -> Self {
        self.set("stream_id", json!(stream))
    }

    /// Sets attempts, or attempts_when_dlq for a dead letter.
    pub fn attempts(self, attempts: i32) -> Self {
        self.set("attempts", json!(attempts))
            .set("attempts_when_dlq", json!(attempts))
    }

    /// Sets the failures of a projection row. Eras without that column ignore it.
    pub fn failures(self, failures: i32) -> Self {
        self.set("failures", json!(failures))
    }

    /// Sets the Failed bit, the error text, and the reason TransportException (2).
    pub fn failed(self, error: &str) -> Self {
        self.set("status", json!(STORED_AND_FAILED))
            .set("failure_reason", json!(2))
            .error(error)
    }

    /// Sets only the error text.
    pub fn error(self, error: &str) -> Self {
        self.set("error", json!(error))
            .set("error_text", json!(error))
    }

    pub fn reason(self, reason: i32) -> Self {
        self.set("failure_reason", json!(reason))
    }

    /// Sets the status of a work row, or the recovery_status of a dead letter.
    pub fn status(self, status: i32) -> Self {
        self.set("status", json!(status))
            .set("recovery_status", json!(status))
    }

    /// A dead letter that the service holds for review.
    pub fn needs_decision(self) -> Self {
        self.status(2)
    }

    /// A dead letter that an operator holds.
    pub fn on_hold(self) -> Self {
        self.needs_decision().column("operator_disposition", 2)
    }

    pub fn recovering(self) -> Self {
        self.status(1)
    }

    pub fn recovered(self) -> Self {
        self.status(3)
    }

    pub fn given_up(self) -> Self {
        self.status(4)
    }

    pub fn given_up_by_operator(self) -> Self {
        self.given_up().column("operator_disposition", 3)
    }

    /// Sets scheduled_for. See [`time`] for the format.
    pub fn scheduled_in(self, when: &str) -> Self {
        self.set("scheduled_for", json!(time(when)))
    }

    /// Parks the row in the form that holds its stream in the test's era.
    pub fn parked(self) -> Self {
        let needs_failed_bit = TestRun::current().era == Some(Era::V0_8901)
            && matches!(self.tables[0], "wh_outbox" | "wh_inbox");
        if needs_failed_bit {
            self.set("status", json!(STORED_AND_FAILED))
                .scheduled_in("9999-01-01T00:00:00Z")
        } else {
            self.scheduled_in("infinity")
        }
    }

    /// Sets the creation time: created_at, received_at, dead_lettered_at or the table's equivalent.
    pub fn at(mut self, when: &str) -> Self {
        let when = time(when);
        for name in [
            "created_at",
            "received_at",
            "dead_lettered_at",
            "first_seen_at",
            "last_activity_at",
            "fired_at",
        ] {
            self = self.set(name, json!(when));
        }
        self
    }

    /// Sets the time of the message's first hop.
    pub fn emitted_at(mut self, time: DateTime<Utc>) -> Self {
        self.emitted_at = Some(time);
        self
    }

    /// Leases the row to `instance`. An `until` in the past gives an expired lease.
    pub fn leased_by(self, instance: Uuid, until: &str) -> Self {
        self.set("instance_id", json!(instance))
            .set("lease_expiry", json!(time(until)))
    }

    pub fn processed(self, when: &str) -> Self {
        self.set("processed_at", json!(time(when)))
    }

    /// Sets the type. A stored event has it without its version.
    pub fn message_type(self, name: &str) -> Self {
        self.set("message_type", json!(name))
            .set("event_type", json!(without_version(name)))
    }

    pub fn destination(self, name: &str) -> Self {
        self.set("destination", json!(name))
    }

    /// Sets event_data. A dead letter has it inside its envelope.
    pub fn body(self, body: Value) -> Self {
        self.set_envelope_field("event_data", &body)
            .set("event_data", body)
    }

    /// Sets metadata. A dead letter also has it inside its envelope.
    pub fn metadata(self, metadata: Value) -> Self {
        self.set_envelope_field("metadata", &metadata)
            .set("metadata", metadata)
    }

    /// Sets the scope, which holds the tenant.
    pub fn scope(self, scope: Value) -> Self {
        self.set("scope", scope)
    }

    /// Gives the message the default tenant and user, wherever the service would record them.
    pub fn with_tenant(mut self) -> Self {
        self.has_tenant = true;
        if let Some(saved) = self
            .columns
            .get_mut("envelope")
            .and_then(|e| e.get_mut("scope"))
        {
            *saved = library::scope();
        }
        self.scope(library::scope())
    }

    pub fn perspective(self, name: &str) -> Self {
        self.set_envelope_field("perspective_name", &json!(name))
            .set("perspective_name", json!(name))
    }

    pub fn event(self, event: Uuid) -> Self {
        self.set_envelope_field("event_id", &json!(event))
            .set("event_id", json!(event))
    }

    pub fn source(self, message: Uuid) -> Self {
        self.set("source_id", json!(message))
    }

    pub fn generation(self, generation: &str) -> Self {
        self.set("generation", json!(generation))
    }

    /// Omits the state row that an inbox row has from 0.2603 on, so that nothing can claim the row.
    pub fn without_state(mut self) -> Self {
        self.tables.retain(|table| *table != "wh_inbox_state");
        self
    }

    /// Sets a field of a dead letter's envelope. Does nothing for other rows.
    fn set_envelope_field(mut self, key: &str, value: &Value) -> Self {
        if let Some(Value::Object(envelope)) = self.columns.get_mut("envelope") {
            envelope.insert(key.to_owned(), value.clone());
        }
        self
    }

    /// The values of the columns, as the service would have them.
    pub(super) fn values(&self) -> Value {
        let mut values = Value::Object(self.columns.clone());
        let id = self.message_id();
        let emitted_at = self.emitted_at.or_else(|| time_in_id(id));
        fill_in(&mut values, &OWN_ID.to_string(), &json!(id));
        fill_in(
            &mut values,
            OWN_TIME,
            &json!(emitted_at.map(library::hop_time)),
        );
        if self.has_tenant {
            library::add_scope_to_hops(&mut values);
        }
        values
    }

    /// Puts the row into the service's tables and returns its key.
    pub async fn insert(mut self, connection: &mut PgConnection) -> Uuid {
        // Every recovery sets both times. A test of a discard sets the second to null.
        if let Some(time) = self.columns.get("recovered_at").cloned() {
            self.columns.entry("last_recovery_at").or_insert(time);
        }

        let values = self.values();
        let is_damaged = !self.required_columns.is_empty() || self.tables == ["wh_inbox"];
        let is_stored = !is_damaged && stores::store_row(connection, self.tables[0], &values).await;

        let mut missing_columns = self.required_columns.clone();
        for (position, table) in self.tables.iter().enumerate() {
            let Some((schema, columns)) = fetch_columns(connection, table).await else {
                assert_ne!(position, 0, "this era has no table {table}");
                continue;
            };
            missing_columns.retain(|name| !columns.contains(name));

            let table = format!("{schema}.{table}");
            let sql = if is_stored {
                self.update_sql(&table, &columns)
            } else {
                self.insert_sql(&table, &columns)
            };
            sqlx::query(sqlx::AssertSqlSafe(sql))
                .bind(&values)
                .execute(&mut *connection)
                .await
                .unwrap_or_else(|error| panic!("cannot insert {:?}: {error}", self.columns));
        }

        assert!(
            missing_columns.is_empty(),
            "{:?} have no columns {missing_columns:?} in this era",
            self.tables
        );

        self.key()
    }

    fn insert_sql(&self, table: &str, columns: &[String]) -> String {
        let mut names = self.quote_own(columns.iter());
        let mut values = names.clone();
        // The library stores a missing scope as JSON null (facts §17.1).
        if columns.iter().any(|name| name == "scope") && !self.columns.contains_key("scope") {
            names.push("scope".to_owned());
            values.push("'null'".to_owned());
        }

        format!(
            "INSERT INTO {table} ({}) SELECT {} FROM jsonb_populate_record(NULL::{table}, $1)",
            names.join(", "),
            values.join(", ")
        )
    }

    /// Sets the state of a row that the store function has written.
    fn update_sql(&self, table: &str, columns: &[String]) -> String {
        let state = columns.iter().filter(|name| !stores::writes(name));
        let names = self.quote_own(state).join(", ");
        let key = self.key;

        format!(
            "UPDATE {table} SET ({names}) = (
                 SELECT {names} FROM jsonb_populate_record(NULL::{table}, $1))
             WHERE {key} = ($1 ->> '{key}')::uuid"
        )
    }

    /// Quotes those of `columns` that this row has a value for.
    fn quote_own<'c>(&self, columns: impl Iterator<Item = &'c String>) -> Vec<String> {
        columns
            .filter(|name| self.columns.contains_key(*name))
            .map(|name| format!("\"{name}\""))
            .collect()
    }
}

/// Replaces a placeholder in the envelope and the metadata.
fn fill_in(value: &mut Value, placeholder: &str, replacement: &Value) {
    match value {
        Value::Object(fields) => {
            for field in fields.values_mut() {
                fill_in(field, placeholder, replacement);
            }
        }
        Value::Array(items) => {
            for item in items {
                fill_in(item, placeholder, replacement);
            }
        }
        Value::String(text) if text == placeholder => *value = replacement.clone(),
        _ => {}
    }
}

fn time_in_id(id: Uuid) -> Option<DateTime<Utc>> {
    let (seconds, nanos) = id.get_timestamp()?.to_unix();
    DateTime::from_timestamp(seconds.try_into().ok()?, nanos)
}

/// Fetches the schema and the column names of `table`, or `None` if it doesn't exist.
async fn fetch_columns(
    connection: &mut PgConnection,
    table: &str,
) -> Option<(String, Vec<String>)> {
    sqlx::query_as(
        "SELECT n.nspname::text, array_agg(a.attname::text ORDER BY a.attnum)
          FROM pg_attribute AS a JOIN pg_class AS c ON c.oid = a.attrelid JOIN pg_namespace AS n
            ON n.oid = c.relnamespace
         WHERE c.relname = $1 AND n.nspname IN ($2, 'public') AND a.attnum > 0
           AND NOT a.attisdropped
         GROUP BY n.nspname ORDER BY n.nspname = $2 DESC LIMIT 1",
    )
    .bind(table)
    .bind(SCHEMA)
    .fetch_optional(connection)
    .await
    .unwrap()
}

/// Turns `5m` into five minutes from now, and `-5m` into five minutes ago. Other text, such as
/// `infinity` or an RFC 3339 time, is returned unchanged.
pub fn time(when: &str) -> String {
    let (is_past, duration) = match when.strip_prefix('-') {
        Some(duration) => (true, duration),
        None => (false, when),
    };
    let Ok(duration) = humantime::parse_duration(duration) else {
        return when.to_owned();
    };

    let now: DateTime<Utc> = Utc::now();
    let moment = if is_past {
        now - duration
    } else {
        now + duration
    };
    moment.to_rfc3339_opts(SecondsFormat::Micros, true)
}
