//! Operations without messages: proposed, approved and performed.

use std::time::Duration;

use serde_json::{Value, json};
use uuid::Uuid;
use whizbang::Env;
use whizbang::error::{ExitStatus, Result};
use whizbang::testing::{
    Actor, ApprovalDecision, Attribution, AuditedTx, ChangeAction, ConnectionArgs, ItemOutcome,
    ItemResult, OperationSpec, ServiceScope, Store, StoreTimeouts, resolve,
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
        environment: None,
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

async fn done(_: &mut AuditedTx<'_>) -> Result<Vec<ItemOutcome>> {
    Ok(vec![ItemOutcome {
        requested_id: "order 7".to_owned(),
        target: None,
        result: ItemResult::Done,
        code: None,
        message: "done".to_owned(),
        warnings: Vec::new(),
        after: Value::Null,
    }])
}

/// A database that requires approval, with a store for the requester and one for the approver.
async fn requester_and_approver() -> (TestDatabase, Store, Store) {
    let db = TestDatabase::new(Era::C).await;
    db.execute("INSERT INTO whizbang_operator.policy (action, over_items) VALUES ('note', 0)")
        .await;

    let (role, url) = db.create_role().await;
    db.execute(&format!("ALTER ROLE {role} SUPERUSER")).await;
    let requester = open_store(&db.url());
    let approver = open_store(&url);
    (db, requester, approver)
}

#[tokio::test]
async fn a_proposed_operation_is_done_once_when_it_is_approved() {
    let (db, mut requester, mut approver) = requester_and_approver().await;
    let request = operation_spec();
    let plan = requester.propose(&request).await.unwrap();
    assert_eq!(plan.members, 1);
    assert!(plan.awaits);

    let refused = requester
        .perform_proposed(&request, &attribution(), done)
        .await
        .unwrap_err();
    assert_eq!(
        refused.status(),
        ExitStatus::Declined,
        "{}",
        refused.message_with_causes()
    );

    approver
        .decide(
            &request,
            &attribution(),
            &plan.digest,
            ApprovalDecision::Approved,
        )
        .await
        .unwrap();

    let tally = requester
        .perform_proposed(&request, &attribution(), done)
        .await
        .unwrap();
    assert_eq!(tally.done, 1);
    assert_eq!(tally.pending, 0);
    assert_eq!(
        requester
            .perform_proposed(&request, &attribution(), done)
            .await
            .unwrap_err()
            .status(),
        ExitStatus::Conflict
    );

    let items = "SELECT string_agg(named || ' ' || result, ',') FROM whizbang_operator.items";
    assert_eq!(db.scalar::<String>(items).await, "order 7 done");
}

#[tokio::test]
async fn an_approval_for_an_external_effect_is_single_use_and_can_expire() {
    let (db, mut requester, mut approver) = requester_and_approver().await;
    let request = operation_spec();
    let plan = requester.propose(&request).await.unwrap();
    let begin = async |store: &mut Store| {
        store
            .use_approval(&request, &attribution(), async |_| Ok(()))
            .await
    };
    assert_eq!(
        begin(&mut requester).await.unwrap_err().status(),
        ExitStatus::Declined
    );

    approver
        .decide(
            &request,
            &attribution(),
            &plan.digest,
            ApprovalDecision::Approved,
        )
        .await
        .unwrap();
    begin(&mut requester).await.unwrap();
    assert_eq!(
        begin(&mut requester).await.unwrap_err().status(),
        ExitStatus::Declined
    );

    // Doing it again needs a new approval.
    approver
        .decide(
            &request,
            &attribution(),
            &plan.digest,
            ApprovalDecision::Approved,
        )
        .await
        .unwrap();
    begin(&mut requester).await.unwrap();
    db.execute("UPDATE whizbang_operator.approvals SET expires_at = now() - interval '1 second'")
        .await;
    assert_eq!(
        requester
            .perform_proposed(&request, &attribution(), done)
            .await
            .unwrap()
            .done,
        1
    );
}

#[tokio::test]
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

        requester
            .use_approval(&request, &attribution(), async |_| Ok(()))
            .await
            .unwrap();
        assert_eq!(
            requester
                .perform_proposed(&request, &attribution(), done)
                .await
                .unwrap()
                .done,
            1
        );

        db.execute("DELETE FROM whizbang_operator.policy").await;
    }
}
