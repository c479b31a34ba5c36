//! Repairs that c641d06 left unfinished reach an end after the upgrade.
//!
//! The fixture has none, so these tests write them with the statements of that release. Their sagas
//! have since been deleted, so the probes find nothing left.

use uuid::Uuid;
use whizbang::testing::{RepairKey, SagaRepair};

use crate::support::command::{Output, Whizbang};
use crate::support::database::TestDatabase;
use crate::support::release::Release;

struct OldRepair {
    db: TestDatabase,
    saga_id: Uuid,
    key: Uuid,
}

impl OldRepair {
    async fn new() -> Self {
        let saga_id = Uuid::from_u128(0x0198_c9a4_0000_7000_8000_0000_0000_0001);
        Self {
            db: TestDatabase::from_release(Release::THIRD).await,
            saga_id,
            key: RepairKey {
                service: "orders".to_owned(),
                saga: "checkout".to_owned(),
                saga_id: saga_id.to_string(),
                invariant: "checkout:by-hand".to_owned(),
                repair: SagaRepair::Compensate,
            }
            .id(),
        }
    }

    /// Records an operation as running, as that release did for a repair without approval.
    async fn begin(&self, action: &str) -> Uuid {
        let id = Uuid::now_v7();
        let Self { saga_id, key, .. } = self;
        self.db
            .execute(&format!(
                "INSERT INTO whizbang_operator.operations (operation_id, action, service, actor,
                     os_user, host, reason, tool_version, era, parameters)
                 VALUES ('{id}', '{action}', 'orders', '{action}', 'u', 'h', 'r', '0.2.0', 'E',
                     jsonb_build_object('saga', 'checkout', 'saga_id', '{saga_id}',
                         'invariant', 'checkout:by-hand', 'repair', 'compensate',
                         'repair_key', '{key}', 'again', true))"
            ))
            .await;
        id
    }

    async fn append_audit(&self, id: Uuid) {
        let sql = format!("SELECT whizbang_operator.append_audit('{id}')");
        self.db.execute(&sql).await;
    }

    /// Turns an operation into a plan whose approval has been used.
    async fn approve_and_use(&self, id: Uuid) {
        let saga_id = self.saga_id;
        self.db
            .execute(&format!(
                "INSERT INTO whizbang_operator.items (operation_id, ordinal, named)
                 VALUES ('{id}', 0, '{saga_id}');
                 UPDATE whizbang_operator.operations SET state = 'planned'
                 WHERE operation_id = '{id}';
                 INSERT INTO whizbang_operator.approvals (operation_id, decision, plan_digest,
                     database_role, reason, decided_at, expires_at, used_at)
                 SELECT operation_id, 'approved', plan_digest, 'approver', 'r', now(), now(), now()
                 FROM whizbang_operator.operations WHERE operation_id = '{id}'"
            ))
            .await;
    }

    /// Records that the operation has started its script.
    async fn start_script(&self, id: Uuid) {
        let Self { saga_id, key, .. } = self;
        self.db
            .execute(&format!(
                "INSERT INTO whizbang_operator.repairs (repair_key, service, saga, saga_id,
                     invariant, action, state, outside, operation_id)
                 VALUES ('{key}', 'orders', 'checkout', '{saga_id}', 'checkout:by-hand',
                     'compensate', 'started', true, '{id}')"
            ))
            .await;
    }

    /// Has a later operation confirm the repair, which took it away from the one that made it.
    async fn confirm_by_job(&self) {
        let job = self.begin("reconcile").await;
        let key = self.key;
        self.db
            .execute(&format!(
                "UPDATE whizbang_operator.repairs SET state = 'done', operation_id = '{job}'
                 WHERE repair_key = '{key}';
                 UPDATE whizbang_operator.operations SET state = 'settled', settled_at = now()
                 WHERE operation_id = '{job}'"
            ))
            .await;
        self.append_audit(job).await;
    }

    fn command(&self, args: &[&str]) -> Whizbang {
        let config = Release::THIRD.read("sagas.toml");
        Whizbang::new(&self.db).config(&config).args(args)
    }

    fn migrate(&self) {
        let migrate = self.command(&["migrate", "run", "--reason", "upgrade", "--yes"]);
        migrate.by_owner().run().expect_status(0);
    }

    fn on_operation(&self, verb: &str, id: Uuid) -> Output {
        self.command(&["operation", verb, &id.to_string(), "--yes"])
            .run()
    }

    /// The state of the operation and its number of done items, after verifying the audit log.
    async fn result_of(&self, id: Uuid) -> String {
        self.command(&["audit", "verify"]).run().expect_status(0);
        let sql = format!(
            "SELECT state || ' ' || done FROM whizbang_operator.operations
             WHERE operation_id = '{id}'"
        );
        self.db.scalar(&sql).await
    }
}

#[suite::test]
async fn a_repair_that_was_killed_during_its_script_ends_as_done_whoever_confirmed_it() {
    for (was_approved, was_confirmed) in [(false, false), (false, true), (true, true)] {
        let repair = OldRepair::new().await;
        let id = repair.begin("compensate").await;
        if was_approved {
            repair.approve_and_use(id).await;
        }
        repair.append_audit(id).await;
        repair.start_script(id).await;
        if was_confirmed {
            repair.confirm_by_job().await;
        }

        repair.migrate();
        repair.on_operation("cancel", id).expect_status(6);
        repair.on_operation("resume", id).expect_status(0);
        assert_eq!(repair.result_of(id).await, "settled 1");
    }
}

#[suite::test]
async fn a_repair_that_was_killed_before_it_started_ends_without_running() {
    for (verb, status, result) in [("cancel", 0, "cancelled 0"), ("resume", 6, "settled 0")] {
        let repair = OldRepair::new().await;
        let id = repair.begin("compensate").await;
        repair.append_audit(id).await;

        repair.migrate();
        repair.on_operation(verb, id).expect_status(status);
        assert_eq!(repair.result_of(id).await, result);
    }
}
