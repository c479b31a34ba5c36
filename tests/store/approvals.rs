//! Operations without messages: proposed, approved and performed.

use std::time::Duration;

use serde_json::json;
use uuid::Uuid;
use whizbang::Env;
use whizbang::testing::{
    Actor, ApprovalDecision, Attribution, ChangeAction, ConnectionArgs, OperationSpec,
    ServiceScope, Store, StoreTimeouts, resolve,
};

use crate::support::database::TestDatabase;
use crate::support::era::Era;

pub fn open_store(url: &str) -> Store {
    let flags = ConnectionArgs {
        database_url: Some(url.to_owned()),
        ..ConnectionArgs::default()
    };
    let target = resolve(&flags, &Env::empty().with_os_user("ann"))
        .unwrap()
        .target;
    let limit = Duration::from_secs(20);

    Store::new(
        target,
        StoreTimeouts {
            connect: limit,
            statement: limit,
            lock: limit,
        },
        ServiceScope::Only,
    )
}

fn operation_spec() -> OperationSpec {
    let actor = Actor {
        name: "ann".into(),
        os_user: "ann".into(),
        host: "h".into(),
        parent_operation: None,
        environments: Vec::new(),
    };

    OperationSpec {
        operation_id: Uuid::now_v7(),
        action: ChangeAction::Note,
        actor,
        reason: "r".to_owned(),
        ticket: None,
        selection: json!({}),
        parameters: json!({"saga_id": "order 7"}),
        argv: Vec::new(),
        requested_ids: vec!["order 7".to_owned()],
    }
}

fn attribution() -> Attribution {
    Attribution {
        record: json!({"actor": "ann", "reason": "r"}),
    }
}

/// Runs a statement on the only open operation, as any client could. Returns its SQLSTATE if it
/// fails.
async fn on_open_operation(db: &TestDatabase, statement: &str) -> Result<(), String> {
    let sql = format!("{statement} WHERE settled_at IS NULL");
    let result = sqlx::raw_sql(sqlx::AssertSqlSafe(sql))
        .execute(&mut db.connect().await)
        .await;

    result.map(drop).map_err(|error| {
        let code = error.as_database_error().unwrap().code();
        code.unwrap().into_owned()
    })
}

const FINISH: &str = "UPDATE whizbang_operator.operations
                      SET state = 'settled', settled_at = now(), done = 1, pending = 0";
const USE_APPROVAL: &str =
    "SELECT whizbang_operator.use_approval(operation_id) FROM whizbang_operator.operations";
const NEEDS_APPROVAL: &str = "WB001";

async fn approve(approver: &mut Store, spec: &OperationSpec, digest: &str) {
    approver
        .decide(spec, &attribution(), digest, ApprovalDecision::Approved)
        .await
        .unwrap();
}

/// A database that requires approval, with a store for the requester and one for the approver.
async fn requester_and_approver() -> (TestDatabase, Store, Store) {
    let db = TestDatabase::new(Era::V0_1024).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('note', 0)")
        .await;

    let (role, url) = db.create_role().await;
    db.execute(&format!("ALTER ROLE {role} SUPERUSER")).await;
    let requester = open_store(&db.url());
    let approver = open_store(&url);
    (db, requester, approver)
}

#[suite::test(quick)]
async fn a_proposed_operation_can_be_done_only_when_it_is_approved() {
    let (db, mut requester, mut approver) = requester_and_approver().await;
    let request = operation_spec();
    let plan = requester.propose(&request).await.unwrap();
    assert_eq!(plan.members, 1);
    assert!(plan.awaits);

    let refusal = on_open_operation(&db, FINISH).await.unwrap_err();
    assert_eq!(refusal, NEEDS_APPROVAL);

    approve(&mut approver, &request, &plan.digest).await;
    on_open_operation(&db, FINISH).await.unwrap();
}

#[suite::test(quick)]
async fn an_approval_for_an_external_effect_is_single_use_and_outlasts_its_expiry_once_used() {
    let (db, mut requester, mut approver) = requester_and_approver().await;
    let request = operation_spec();
    let plan = requester.propose(&request).await.unwrap();
    let begin = async || on_open_operation(&db, USE_APPROVAL).await;
    assert_eq!(begin().await.unwrap_err(), NEEDS_APPROVAL);

    approve(&mut approver, &request, &plan.digest).await;
    begin().await.unwrap();
    assert_eq!(begin().await.unwrap_err(), NEEDS_APPROVAL);

    // Doing it again needs a new approval.
    approve(&mut approver, &request, &plan.digest).await;
    begin().await.unwrap();

    db.execute("UPDATE whizbang_operator.approvals SET expires_at = now() - interval '1 second'")
        .await;
    on_open_operation(&db, FINISH).await.unwrap();
}

#[suite::test(quick)]
async fn an_operation_proceeds_with_broken_glass_or_if_no_approval_is_needed() {
    let (db, mut requester, _) = requester_and_approver().await;
    for needed in [true, false] {
        let request = operation_spec();
        assert_eq!(requester.propose(&request).await.unwrap().awaits, needed);

        if needed {
            requester
                .break_glass(&request, &attribution())
                .await
                .unwrap();
        }

        on_open_operation(&db, USE_APPROVAL).await.unwrap();
        on_open_operation(&db, FINISH).await.unwrap();
        db.execute("DELETE FROM whizbang_operator.policy").await;
    }
}
