//! `--fleet` merges the results of several databases, even if one of them fails.

mod changes;
mod configuration;
mod reads;

use serde_json::{Value, json};

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::era::Era;
use crate::support::row::Row;

const TIMEOUT: &str = "System.TimeoutException: the broker did not answer";

/// The fleet `shop` has two databases of different eras. The fleet `broken` also has one that does
/// not exist.
struct Shop {
    orders: TestDatabase,
    payments: TestDatabase,
    config: String,
}

impl Shop {
    async fn new() -> Self {
        let orders = TestDatabase::new(Era::V0_1024).await;
        let payments = TestDatabase::new(Era::StandAlone).await;
        for db in [&orders, &payments] {
            db.insert(Row::live_instance()).await;
        }

        let config = format!(
            "[profile.orders]\nurl = '{}'\n\
             [profile.payments]\nurl = '{}'\n\
             [profile.gone]\nurl = '{}'\n\
             [fleet.shop]\nprofiles = ['orders', 'payments']\n\
             [fleet.broken]\nprofiles = ['gone', 'orders', 'payments']\n\
             [fleet.dark]\nprofiles = ['gone']\n",
            orders.operator_url(),
            payments.operator_url(),
            orders
                .operator_url()
                .replace(orders.name(), "no_such_database"),
        );

        Self {
            orders,
            payments,
            config,
        }
    }

    fn command(&self, line: &str) -> Whizbang {
        self.orders.grants().ensure("");
        Whizbang::without_database()
            .config(&self.config)
            .args(line.split(' '))
    }

    fn run(&self, line: &str) -> Output {
        self.command(line).run()
    }

    /// Returns a snapshot of the services' tables and of the operations in the audit log.
    async fn snapshot_state(&self) -> Vec<String> {
        let operations_sql = "SELECT coalesce(string_agg(o::text, ',' ORDER BY operation_id), '') \
                              FROM whizbang_operator.operations AS o";
        let mut state = Vec::new();
        for db in [&self.orders, &self.payments] {
            state.extend(db.checksum_wh_tables().await.into_values());
            state.push(db.scalar::<String>(operations_sql).await);
        }
        state
    }

    /// Returns the proposal for the only service with something to change, and asserts that nothing
    /// was changed or recorded.
    async fn fetch_proposal(&self, change: &str, input: &str) -> Value {
        let before = self.snapshot_state().await;
        let command = self
            .command(&format!("{change} --fleet shop --reason r -o json"))
            .stdin(input);
        let report = command.run().expect_status(5).json();
        assert_eq!(self.snapshot_state().await, before, "{change}");
        assert_eq!(
            report["data"].as_array().unwrap().len(),
            1,
            "{change}: {report}"
        );

        report["data"][0].clone()
    }

    /// Follows the cursor to the end of a list, and returns two fields of each row.
    fn fetch_all_pages(&self, list: &str, id: &str) -> Vec<Value> {
        let mut rows = Vec::new();
        let mut after = String::new();
        loop {
            let page = self
                .run(&format!("{list} --fleet shop -o json{after}"))
                .expect_status(0)
                .json();
            rows.extend(
                page["data"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .map(|row| json!([row["profile"], row[id]])),
            );

            let Some(next) = page["page"]["next"].as_str() else {
                return rows;
            };
            assert!(rows.len() < 20, "the list does not end: {rows:?}");

            after = format!(" --after {next}");
        }
    }
}

fn column(rows: &Value, key: &str) -> Value {
    rows.as_array()
        .unwrap()
        .iter()
        .map(|row| row[key].clone())
        .collect()
}
