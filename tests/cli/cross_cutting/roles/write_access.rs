//! `doctor` finds every way in which a role can write to the service's tables.

use serde_json::Value;

use super::{APPROVER, OPERATOR, READER, Role};
use crate::support::database::{SCHEMA, TestDatabase};
use crate::support::screens::Screens;

const REQUESTER: &[&str] = &["--requester"];

fn fetch_findings(role: &Role<'_>) -> Vec<Value> {
    let report = role.run(&["doctor"]).expect_status(0).json();
    report["data"].as_array().unwrap().clone()
}

fn texts<'a>(findings: &'a [Value], check: &str, status: &str) -> Vec<&'a str> {
    findings
        .iter()
        .filter(|finding| finding["check"] == check && finding["status"] == status)
        .map(|finding| finding["finding"].as_str().unwrap())
        .collect()
}

fn is_listed(findings: &[Value], check: &str, role: &Role<'_>) -> bool {
    texts(findings, check, "ok").concat().contains(&role.name)
}

#[suite::test(era(V0_1024))]
async fn a_requester_that_can_write_gets_a_warning(db: TestDatabase) {
    let mut screens = Screens::new();
    let requester = Role::new(&db, "", REQUESTER).await;
    let (group, _) = db.create_role().await;
    let (subgroup, _) = db.create_role().await;
    let name = &requester.name;

    let findings = fetch_findings(&requester);
    assert_eq!(texts(&findings, "privileges", "warning"), [""; 0]);
    assert!(!is_listed(&findings, "writers", &requester));

    let reset = format!(
        "ALTER TABLE wh_outbox OWNER TO CURRENT_USER;
         REVOKE INSERT, UPDATE, DELETE, TRUNCATE ON wh_dead_letters, wh_outbox
           FROM {name}, {group}, PUBLIC;
         REVOKE {group} FROM {subgroup}"
    );
    let routes = [
        format!("GRANT DELETE ON wh_dead_letters TO {name}"),
        format!("GRANT TRUNCATE ON wh_dead_letters, wh_outbox TO {name}"),
        format!("GRANT UPDATE (attempts) ON wh_outbox TO {name}"),
        format!("GRANT UPDATE ON wh_outbox TO {name}"),
        "GRANT DELETE ON wh_dead_letters TO PUBLIC".to_owned(),
        format!(
            "GRANT DELETE ON wh_dead_letters TO {group}; ALTER ROLE {subgroup} NOINHERIT;
             GRANT {group} TO {subgroup}; GRANT {subgroup} TO {name}"
        ),
        format!("ALTER TABLE wh_outbox OWNER TO {group}; GRANT {group} TO {subgroup}"),
    ];

    for route in routes {
        db.execute(&route).await;

        let findings = fetch_findings(&requester);
        let warnings = texts(&findings, "privileges", "warning");
        assert_eq!(warnings.len(), 1, "{route}: {findings:#?}");
        screens.add_text("warning", warnings[0]);

        if route.ends_with("PUBLIC") {
            assert_eq!(texts(&findings, "writers", "warning").len(), 1);
        } else {
            assert!(is_listed(&findings, "writers", &requester), "{route}");
            assert_eq!(texts(&findings, "writing-requesters", "note").len(), 1);
        }
        db.execute(&reset).await;
    }

    db.execute(&format!("GRANT pg_write_all_data TO {name}"))
        .await;
    let findings = fetch_findings(&requester);
    let warnings = texts(&findings, "privileges", "warning").concat();
    assert!(warnings.contains("pg_write_all_data"), "{findings:#?}");
}

#[suite::test(era(V0_962))]
async fn a_reader_that_can_delete_shared_dead_letters_gets_a_warning(db: TestDatabase) {
    let reader = Role::new(&db, "", READER).await;
    db.execute(&format!(
        "GRANT DELETE ON public.wh_dead_letters TO {}",
        reader.name
    ))
    .await;

    let findings = fetch_findings(&reader);

    assert_eq!(texts(&findings, "privileges", "warning").len(), 1);
    assert!(is_listed(&findings, "writers", &reader));
}

#[suite::test(era(V0_1024))]
async fn each_role_is_listed_for_what_it_can_do(db: TestDatabase) {
    const CHECKS: [&str; 4] = ["writers", "approvers", "requesters", "runners"];

    let kinds: [(&[&str], &[&str]); 5] = [
        (READER, &[]),
        (OPERATOR, &["writers"]),
        (APPROVER, &["approvers"]),
        (REQUESTER, &["requesters"]),
        (&["--runner"], &["writers", "runners"]),
    ];
    let mut roles = Vec::new();
    for (kind, expected) in kinds {
        roles.push((Role::new(&db, "", kind).await, expected));
    }

    // The database refuses the requests of a role that can't read this service.
    let stranger = Role::new(&db, "", REQUESTER).await;
    db.execute(&format!(
        "REVOKE ALL ON ALL TABLES IN SCHEMA {SCHEMA} FROM {}",
        stranger.name
    ))
    .await;
    roles.push((stranger, &[]));

    let findings = fetch_findings(&Role::without_grants(&db, "").await);

    for (role, expected) in &roles {
        let listed_in: Vec<&str> = CHECKS
            .into_iter()
            .filter(|check| is_listed(&findings, check, role))
            .collect();
        assert_eq!(&listed_in, expected);
    }
}
