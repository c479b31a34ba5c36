//! The steps in `access.md` work as written, without a superuser.

use std::sync::Arc;

use crate::support::cluster::Cluster;
use crate::support::command::{Output, Whizbang};
use crate::support::screens::Screens;

const PAGE: &str = include_str!("../../../docs/tasks/access.md");

/// How the page says who runs the commands that follow, and the role that it means.
const ACTORS: [(&str, &str); 5] = [
    ("as the owner of the database", "database_owner"),
    ("as `dba`", "dba"),
    ("as dba", "dba"),
    ("as `orders_owner`", "orders_owner"),
    ("as orders_owner", "orders_owner"),
];

/// A server like a managed one, with a service but without the `whizbang_operator` schema.
struct ManagedServer(Arc<Cluster>);

impl ManagedServer {
    fn start() -> Self {
        let server = Self(Cluster::private());
        let provision = "
            psql -d postgres -v ON_ERROR_STOP=1 -c 'CREATE ROLE dba LOGIN CREATEROLE' \
              -c 'CREATE ROLE database_owner LOGIN' -c 'CREATE ROLE orders_owner LOGIN' \
              -c 'CREATE DATABASE orders OWNER database_owner'
            psql -c 'GRANT CREATE ON DATABASE orders TO orders_owner'
            PGUSER=orders_owner whizbang migrate run --stand-alone --schema orders --reason x --yes
            psql -v ON_ERROR_STOP=1 -c 'DROP SCHEMA whizbang_operator CASCADE' \
              -c 'REVOKE CREATE ON DATABASE orders FROM orders_owner'";
        server.shell("postgres", provision).expect_status(0);
        server
    }

    /// Runs a script in which whizbang and psql connect as `role`.
    fn shell(&self, role: &str, script: &str) -> Output {
        let (socket_dir, port) = self.0.address().unwrap();
        let script = format!(
            "whizbang() {{ \"$0\" \"$@\"; }}\npsql() {{ \"$PSQL\" -X -q \"$@\"; }}\n{script}"
        );

        Whizbang::without_database()
            .env("PSQL", self.0.psql())
            .env("PGHOST", socket_dir)
            .env("PGPORT", port.to_string())
            .env("PGDATABASE", "orders")
            .env("PGUSER", role)
            .with_wrapper(["bash", "-e", "-c", &script])
            .run()
    }

    fn follow_the_page(&self) {
        let (_, steps) = PAGE.split_once("## Before the first change").unwrap();
        let (steps, _) = steps.split_once("Then start a runner").unwrap();

        let mut role = "";
        let mut is_code = false;
        for line in steps.lines() {
            let words = line.to_lowercase();
            if let Some((_, actor)) = ACTORS.iter().find(|(phrase, _)| words.contains(phrase)) {
                role = actor;
            }

            if line.starts_with("```") {
                is_code = line == "```sh";
            } else if is_code {
                // Nobody is here to answer the prompt.
                let command = line.replace("migrate run", "migrate run --yes");
                let output = self.shell(role, &command);
                assert_eq!(output.status, 0, "{role}: {line}\n{}", output.stderr);
                assert!(!output.stderr.contains("WARNING"), "{}", output.stderr);
            }
        }
    }

    fn findings(&self, role: &str, check: &str) -> Vec<serde_json::Value> {
        let output = self.shell(role, "whizbang doctor -o json").expect_status(0);
        let mut findings = output.json()["data"].as_array().unwrap().clone();
        findings.retain(|finding| finding["check"] == check);
        assert!(!findings.is_empty(), "{check}");
        findings
    }
}

#[suite::test(full)]
fn the_documented_steps_need_no_superuser() {
    let server = ManagedServer::start();
    server
        .shell("orders_owner", "whizbang migrate run --reason x --yes")
        .expect_status(9)
        .assert_stderr_contains("the owner of the service's schema");

    server.follow_the_page();

    for role in ["oncall", "approver", "reader", "grace", "runner", "ada"] {
        for finding in server.findings(role, "privileges") {
            assert_eq!(finding["status"], "ok", "{role}: {finding}");
        }
    }

    // The page ends by making `oncall` a requester. The DBA has no grants at all.
    let mut screens = Screens::new();
    for check in ["writers", "approvers", "requesters", "runners"] {
        let findings = server.findings("dba", check);
        screens.add_text(check, findings[0]["finding"].as_str().unwrap());
    }

    let acknowledge = "whizbang check --ack instances --until +1h --reason x";
    server.shell("grace", acknowledge).expect_status(0);
    let last_role = "psql -At -c 'SELECT database_role FROM whizbang_operator.operations \
                     ORDER BY started_at DESC LIMIT 1'";
    assert_eq!(server.shell("reader", last_role).stdout, "grace\n");
}

#[suite::test]
fn an_on_call_role_owns_the_audit_log_only_on_purpose_and_can_give_it_back() {
    let server = ManagedServer::start();
    let allow = "psql -c 'CREATE ROLE oncall LOGIN' -c 'GRANT CREATE ON DATABASE orders TO oncall'";
    server.shell("postgres", allow).expect_status(0);
    let migrate = "whizbang migrate run --reason x --yes";

    let refusal = server.shell("oncall", migrate).expect_status(9);
    refusal.assert_stderr_contains("belong to role orders_owner");
    refusal.assert_stderr_contains("migrate plan");
    let is_absent = "psql -At -c \"SELECT to_regnamespace('whizbang_operator') IS NULL\"";
    assert_eq!(
        server.shell("oncall", is_absent).stdout,
        "t
"
    );

    let on_purpose = "whizbang migrate plan | psql -v ON_ERROR_STOP=1";
    server.shell("oncall", on_purpose).expect_status(0);

    let denied = server.shell("orders_owner", migrate).expect_status(9);
    denied.assert_stderr_contains("role oncall owns the audit log");

    let transfer = PAGE.lines().find(|line| line.starts_with("REASSIGN"));
    let transfer = format!("psql -c '{}'", transfer.unwrap());
    server.shell("postgres", &transfer).expect_status(0);
    let grants = "whizbang migrate grants --role oncall | psql -1 -v ON_ERROR_STOP=1";
    server.shell("orders_owner", grants).expect_status(0);
    assert_eq!(server.findings("oncall", "privileges")[0]["status"], "ok");
}

#[suite::test]
fn the_grants_pipe_fails_unless_the_role_gets_every_privilege() {
    const PIPE: &str = "whizbang migrate grants --role ada | psql -1 -v ON_ERROR_STOP=1";
    const SCRIPT_FAILED: i32 = 3;

    let server = ManagedServer::start();
    server
        .shell(
            "dba",
            "psql -c 'CREATE ROLE ada LOGIN' -c 'CREATE ROLE lead LOGIN'",
        )
        .expect_status(0);

    // Without our schema, the script can't have all the grants.
    server
        .shell("orders_owner", PIPE)
        .expect_status(SCRIPT_FAILED);

    let allow = "psql -c 'GRANT CREATE ON DATABASE orders TO orders_owner'";
    server.shell("database_owner", allow).expect_status(0);
    let set_up = "whizbang migrate run --reason x --yes
                  whizbang migrate grants --role lead | psql -1 -v ON_ERROR_STOP=1";
    server.shell("orders_owner", set_up).expect_status(0);

    // This role may not use the service's schema, so whizbang fails.
    server.shell("dba", PIPE).expect_status(SCRIPT_FAILED);

    // This one has every privilege but can't pass any on, so PostgreSQL only warns.
    server
        .shell("lead", PIPE)
        .expect_status(SCRIPT_FAILED)
        .assert_stderr_contains("role ada lacks");

    server.shell("orders_owner", PIPE).expect_status(0);
}
