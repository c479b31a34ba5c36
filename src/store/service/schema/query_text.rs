//! Exposes to the tests the SQL that a declared query is rewritten to.

use uuid::Uuid;

use super::capabilities::Capabilities;
use super::shapes::rewrite;
use crate::store::postgres::depth::ScanCutoff;
use crate::store::postgres::query::Query;
use crate::store::postgres::statement::{Statement, statement};

impl Query {
    /// The SQL that is sent to this schema. `table` is one of [`tables`](Self::tables), with all of
    /// its columns.
    pub fn sql_for(self, schema: &Capabilities, table: Option<&str>) -> String {
        self.statement_with_all_columns(schema, table)
            .rewritten_sql(rewrite, schema)
    }

    /// Like [`sql_for`](Self::sql_for), for a scan that reads only a part of a very large table.
    pub fn bounded_sql_for(self, schema: &Capabilities, table: Option<&str>) -> String {
        let cutoff = ScanCutoff {
            column: "stream_id",
            operator: "<",
            edge: Uuid::max(),
        };

        self.statement_with_all_columns(schema, table)
            .with_scan_cutoff(Some(cutoff))
            .rewritten_sql(rewrite, schema)
    }

    fn statement_with_all_columns(self, schema: &Capabilities, table: Option<&str>) -> Statement {
        let Some(table) = table else {
            return statement(self);
        };
        let wait = false;
        statement(self)
            .for_table(table)
            .wait_for_locks(wait)
            .with_columns("state_", schema.columns("wh_inbox_state"))
            .with_columns("", schema.columns(table))
    }
}
