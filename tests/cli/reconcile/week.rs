//! A week of the shipped jobs with a minimal configuration, and something going wrong every night.

use std::path::PathBuf;

use super::bad_nights::shipped_job;
use crate::saga::repair::script;
use crate::support::command::Whizbang;
use crate::support::database::TestDatabase;
use crate::support::row::Row;

/// A slow order completes once the service has worked on it for this many minutes.
const SLOW_MINUTES: u32 = 55;

#[derive(Clone, Copy, Debug, PartialEq)]
enum Night {
    Calm,
    /// The service is down from 00:46 to 02:29.
    LongOutage,
    /// It is down from 00:46 to 01:44, so that no run sees that.
    ShortOutage,
    /// It restarts at 02:29.
    Deploy,
    /// The job is killed just after a refund's call.
    Kill,
}

struct Shop {
    db: TestDatabase,
    dir: tempfile::TempDir,
    is_up: bool,
}

impl Shop {
    fn kill_switch(&self) -> PathBuf {
        self.dir.path().join("kill")
    }

    fn run_job(&self, name: &str) {
        let payments = self.dir.path().join("payments");
        let refund = format!(
            "echo $1 >> '{}'; if rm '{}' 2>/dev/null; then kill -9 $PPID; fi",
            payments.display(),
            self.kill_switch().display()
        );
        let config = format!(
            "[saga.checkout]
             query = 'SELECT id AS saga_id, state, started_at FROM sales'
             running = ['PAID']
             terminal = ['DONE', 'FAILED']
             sla = '30m'
             repair = 'compensate'
             messages = 'stream'
             probes.payment.sql = 'SELECT paid > 0 AS durable, paid AS captured FROM sales WHERE id = $1::uuid'
             probes.parcel.sql = 'SELECT is_shipped AS durable FROM sales WHERE id = $1::uuid'
             compensate.{}",
            script(self.dir.path(), &refund)
        );
        let program = Whizbang::new(&self.db).config(&config);
        program.args(["runbook", &shipped_job(name)]).run();
    }

    fn payments(&self) -> Vec<String> {
        let text = std::fs::read_to_string(self.dir.path().join("payments")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    async fn start(&mut self) {
        self.stop().await;
        self.db.insert(Row::live_instance()).await;
        self.db
            .execute("UPDATE wh_service_instances SET started_at = now(), last_heartbeat_at = now() + interval '1 day'")
            .await;
        self.is_up = true;
    }

    async fn stop(&mut self) {
        self.db.execute("DELETE FROM wh_service_instances").await;
        self.is_up = false;
    }

    /// Moves everything into the past. A running service works on its orders meanwhile.
    async fn pass(&self, minutes: u32) {
        let by = format!("interval '{minutes} minutes'");
        let worked = if self.is_up { minutes } else { 0 };
        let refunded = self.payments().join(",");
        self.db
            .execute(&format!(
                "UPDATE sales SET state = 'FAILED', paid = 0 WHERE id = ANY ('{{{refunded}}}');
                 UPDATE sales SET started_at = started_at - {by}, worked = worked + {worked};
                 UPDATE sales SET state = 'DONE', is_shipped = true
                 WHERE kind = 'slow' AND state = 'PAID' AND worked >= {SLOW_MINUTES};
                 UPDATE wh_service_instances SET started_at = started_at - {by};
                 UPDATE whizbang_operator.findings
                 SET changed_at = changed_at - {by}, quiet_since = quiet_since - {by},
                     probed = probed || jsonb_build_object('at', (probed ->> 'at')::timestamptz - {by})"
            ))
            .await;
    }

    /// Runs a day from 00:45, when its orders are overdue.
    async fn run_day(&mut self, night: Night) {
        self.db
            .execute(
                "INSERT INTO sales (kind, state, is_shipped) VALUES
                     ('lost', 'PAID', false), ('slow', 'PAID', false),
                     ('shipped', 'PAID', true), ('renamed', 'FULFILLED', false)",
            )
            .await;
        self.run_job("confirm-repairs");
        if matches!(night, Night::LongOutage | Night::ShortOutage) {
            self.stop().await;
        }

        self.pass(59).await;
        if night == Night::ShortOutage {
            self.start().await;
        }
        self.pass(1).await;
        self.run_job("confirm-repairs");

        self.pass(44).await;
        match night {
            Night::LongOutage | Night::Deploy => self.start().await,
            Night::Kill => std::fs::write(self.kill_switch(), "").unwrap(),
            Night::Calm | Night::ShortOutage => {}
        }
        self.pass(1).await;
        self.run_job("repair-sagas");
        self.pass(22 * 60 + 15).await;
    }
}

#[suite::test(full, era(V0_4521))]
async fn a_week_of_nights_refunds_each_lost_order_once_and_no_other(db: TestDatabase) {
    use Night::{Calm, Deploy, Kill, LongOutage, ShortOutage};

    db.execute(
        "CREATE TABLE orders_svc.sales (
             id uuid DEFAULT gen_random_uuid(), kind text, state text, is_shipped boolean, paid int DEFAULT 40,
             started_at timestamptz DEFAULT now() - interval '45 minutes', worked int DEFAULT 0)",
    )
    .await;
    let mut shop = Shop {
        db,
        dir: tempfile::tempdir().unwrap(),
        is_up: false,
    };
    shop.start().await;
    shop.pass(24 * 60).await;

    for night in [Calm, LongOutage, Kill, ShortOutage, Deploy, Kill, Calm] {
        shop.run_day(night).await;
    }

    let mut payments = shop.payments();
    payments.sort();
    let lost = "SELECT array_agg(id::text ORDER BY id) FROM sales WHERE kind = 'lost'";
    assert_eq!(payments, shop.db.scalar::<Vec<String>>(lost).await);
}
