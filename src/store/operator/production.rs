//! The mark with which a service remembers that it is production. A trigger sets it with the first
//! operation of a production profile.

use crate::error::Result;
use crate::store::postgres::change::AuditedTx;
use crate::store::postgres::session::Store;
use crate::store::postgres::sql_text::strip_comments;
use crate::store::postgres::statement::statement;
use crate::store::service::schema::version::READ_FOR_PROBE;

queries! {
    // Leaves the marks in a setting for the probe, with which it shares a round trip. The table may
    // be missing or hidden, and the database enforces its rules anyway.
    READ_MARKS = ["
        DO $$
        BEGIN
            PERFORM pg_catalog.set_config('lock_timeout', '1s', true);
            PERFORM pg_catalog.set_config('whizbang.marked_services',
                                          coalesce(pg_catalog.json_agg(DISTINCT p.service), '[]')::text, true)
            FROM whizbang_operator.production_services AS p;
        EXCEPTION WHEN OTHERS THEN
            NULL;
        END $$"];

    // The service's runners would otherwise adopt the environment of an earlier one, and mark it again.
    RESET = ["
        WITH runners AS (
            UPDATE whizbang_operator.runners AS r SET environment = NULL
            WHERE r.service = $service AND r.environment = 'production'
        )
        DELETE FROM whizbang_operator.production_services AS p WHERE p.service = $service"];
}

/// What a change has to know before it begins.
#[derive(Clone, Debug)]
pub struct SessionFacts {
    /// Whether this role can only request changes.
    pub is_requester: bool,
    /// The service in scope. It is empty unless there is exactly one.
    pub service: String,
    /// The services of this database that are marked as production. This is `None` without
    /// migration 25, or without access to our schema.
    pub marked_services: Option<Vec<String>>,
}

impl SessionFacts {
    pub fn is_marked(&self) -> bool {
        let mut marked = self.marked_services.iter().flatten();
        marked.any(|service| *service == self.service)
    }
}

impl Store {
    /// This takes one round trip, because it needs no transaction.
    pub async fn fetch_session_facts(&mut self) -> Result<SessionFacts> {
        let schema = self
            .scope()
            .single_schema()
            .ok()
            .flatten()
            .map(str::to_owned);
        let read_versions = strip_comments(&READ_FOR_PROBE.text());
        let reads = format!("{};{read_versions};", READ_MARKS.text());
        let (_, _, capabilities) = self.probe_or_reconnect(&reads, schema.as_deref()).await?;
        self.trial_memory().lock().is_known_release = capabilities.is_known_release();

        Ok(SessionFacts {
            is_requester: capabilities.is_requester,
            service: capabilities.service,
            marked_services: capabilities.marked_services,
        })
    }
}

pub async fn reset_mark(tx: &mut AuditedTx<'_>) -> Result<()> {
    let delete = statement(RESET).param("service", tx.service());
    tx.execute("remove the mark", delete).await.map(drop)
}
