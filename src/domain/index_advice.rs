//! The indexes that our queries need, and whether existing indexes cover them.

/// An index that exists in the database.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ExistingIndex {
    /// The table's name, without the schema.
    pub table: String,
    /// The key columns, in order.
    pub columns: Vec<String>,
    /// The condition of a partial index.
    pub predicate: Option<String>,
}

impl ExistingIndex {
    fn starts_with(&self, columns: &[&str]) -> bool {
        !columns.is_empty()
            && self
                .columns
                .get(..columns.len())
                .is_some_and(|leading| leading == columns)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RecommendedIndex {
    /// The table's name, without the schema.
    pub table: &'static str,
    /// The columns that the index has to start with.
    pub columns: &'static [&'static str],
    /// Alternative leading columns.
    pub alternative_columns: &'static [&'static str],
    /// The queries read only unprocessed rows, so a partial index is enough.
    pub unprocessed_only: bool,
    /// The commands that are slow without the index.
    pub affected_commands: &'static str,
}

/// The recommended indexes besides primary keys. Each applies only if its table has all the
/// columns.
pub const RECOMMENDED_INDEXES: [RecommendedIndex; 7] = [
    RecommendedIndex {
        table: "wh_outbox",
        columns: &["stream_id", "created_at"],
        alternative_columns: &[],
        unprocessed_only: true,
        affected_commands: "stream show, counting followers",
    },
    RecommendedIndex {
        table: "wh_inbox",
        columns: &["stream_id", "received_at"],
        alternative_columns: &[],
        unprocessed_only: true,
        affected_commands: "stream show",
    },
    RecommendedIndex {
        table: "wh_inbox_state",
        columns: &["stream_id", "received_at"],
        alternative_columns: &[],
        unprocessed_only: true,
        affected_commands: "stream show",
    },
    RecommendedIndex {
        table: "wh_perspective_events",
        columns: &["failures"],
        alternative_columns: &[],
        unprocessed_only: true,
        affected_commands: "poison list",
    },
    RecommendedIndex {
        table: "wh_perspective_events",
        columns: &["attempts"],
        alternative_columns: &[],
        unprocessed_only: true,
        affected_commands: "poison list",
    },
    RecommendedIndex {
        table: "wh_dead_letters",
        columns: &["source_id"],
        alternative_columns: &["source_table", "source_id"],
        unprocessed_only: false,
        affected_commands: "message show, replay by message id",
    },
    RecommendedIndex {
        table: "wh_schedule_runs",
        columns: &["occurrence_id"],
        alternative_columns: &[],
        unprocessed_only: false,
        affected_commands: "message show, stream blocked",
    },
];

impl RecommendedIndex {
    /// Whether an existing index makes this one unnecessary.
    pub fn is_covered_by(&self, index: &ExistingIndex) -> bool {
        let has_columns =
            index.starts_with(self.columns) || index.starts_with(self.alternative_columns);
        // An index on scheduled rows alone leaves out most of a stream.
        let has_rows = index.predicate.as_ref().is_none_or(|predicate| {
            self.unprocessed_only
                && predicate.contains("processed_at IS NULL")
                && !predicate.contains("scheduled_for IS NOT NULL")
        });

        index.table == self.table && has_columns && has_rows
    }

    /// Builds the statement that creates the index without blocking the service. `relation` is the
    /// quoted, schema-qualified table name.
    pub fn create_statement(&self, relation: &str) -> String {
        let condition = if self.unprocessed_only {
            " WHERE processed_at IS NULL"
        } else {
            ""
        };

        format!(
            "CREATE INDEX CONCURRENTLY ON {relation} ({}){condition};",
            self.columns.join(", ")
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn index(columns: &[&str], predicate: Option<&str>) -> ExistingIndex {
        let columns = columns.iter().map(|&column| column.to_owned()).collect();
        ExistingIndex {
            table: "wh_outbox".to_owned(),
            columns,
            predicate: predicate.map(str::to_owned),
        }
    }

    #[test]
    fn an_index_on_scheduled_rows_does_not_find_a_whole_stream() {
        let [outbox, ..] = RECOMMENDED_INDEXES;
        assert!(outbox.is_covered_by(&index(&["stream_id", "created_at"], None)));
        assert!(outbox.is_covered_by(&index(
            &["stream_id", "created_at", "message_id"],
            Some("(processed_at IS NULL)")
        )));
        assert!(!outbox.is_covered_by(&index(&["stream_id", "scheduled_for"], None)));

        let scheduled = Some("((processed_at IS NULL) AND (scheduled_for IS NOT NULL))");
        assert!(!outbox.is_covered_by(&index(&["stream_id", "created_at"], scheduled)));
        assert!(!outbox.is_covered_by(&index(&["created_at", "stream_id"], None)));
    }

    #[test]
    fn the_statement_does_not_lock_the_table() {
        let [outbox, ..] = RECOMMENDED_INDEXES;
        assert_eq!(
            outbox.create_statement("o.wh_outbox"),
            "CREATE INDEX CONCURRENTLY ON o.wh_outbox (stream_id, created_at) \
             WHERE processed_at IS NULL;"
        );
    }
}
