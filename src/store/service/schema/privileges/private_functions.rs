//! The functions of our schema that PUBLIC must not call.
//!
//! The migrations revoke them, but `pg_restore --no-acl` brings back PostgreSQL's default, under
//! which every role can call them and, for example, approve a plan.

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

queries! {
    REVOCATION = ["
        SELECT 'REVOKE ALL ON FUNCTION '
               || string_agg(format('%I.%I(%s)', n.nspname, p.proname, oidvectortypes(p.proargtypes)),
                             ', ' ORDER BY p.proname)
               || ' FROM PUBLIC' AS statement
        FROM pg_proc AS p
        JOIN pg_namespace AS n ON n.oid = p.pronamespace
        WHERE n.nspname = 'whizbang_operator' AND p.proname = ANY ($names::text[]::name[])
          AND has_function_privilege('public', p.oid, 'EXECUTE')"];

    // Nobody needs to call a trigger function. So a role that may has got every function that was
    // created with it, from default privileges or a grant on the whole schema.
    BLANKET_GRANTS = ["
        WITH granted AS (
            SELECT p.proname, entry.grantee,
                   format('%I.%I(%s)', n.nspname, p.proname, oidvectortypes(p.proargtypes)) AS signature
            FROM pg_proc AS p
            JOIN pg_namespace AS n ON n.oid = p.pronamespace
            CROSS JOIN LATERAL aclexplode(p.proacl) AS entry
            WHERE n.nspname = 'whizbang_operator' AND entry.grantee NOT IN (0, p.proowner)
        )
        SELECT pg_get_userbyid(guarded.grantee)::text AS role,
               format('REVOKE ALL ON FUNCTION %s FROM %s',
                      string_agg(guarded.signature || ', ' || witness.signature, ', ' ORDER BY guarded.proname),
                      guarded.grantee::regrole) AS revoke_statement
        FROM granted AS guarded
        JOIN granted AS witness ON witness.grantee = guarded.grantee
        WHERE (guarded.proname, witness.proname)
            IN (('decide_operation', 'keep_to_policy'), ('submit_request', 'name_requester'))
        GROUP BY guarded.grantee
        ORDER BY role"];
}

const NAMES: [&str; 24] = [
    "adopt_environment_of_runners",
    "append_audit",
    "append_audit_of_chunk",
    "cancel_operation",
    "cancel_request",
    "decide_operation",
    "ends_waves",
    "erase_items",
    "extend_chain",
    "has_repair_in_effect",
    "is_covered_by_repair",
    "keep_to_policy",
    "name_requester",
    "plan_needs_approval",
    "prune_items",
    "refuse_decision_of_outsider",
    "refuse_resolving_alone",
    "remember_production",
    "request_missing_approvals",
    "require_full_view",
    "require_read_committed",
    "serves_trial",
    "submit_request",
    "use_approval",
];

/// Returns the statement that revokes those which PUBLIC can call, if there are any.
pub async fn fetch_revocation(tx: &mut ReadTx<'_>) -> Result<Option<String>> {
    let query = statement(REVOCATION).param("names", NAMES.to_vec());
    let (revocation,): (Option<String>,) = tx.fetch_one("read the privileges", query).await?;
    Ok(revocation.map(|sql| sql + ";"))
}

/// A role that can approve or request although `migrate grants` hasn't allowed that.
#[derive(FromRow)]
pub struct BlanketGrant {
    pub role: String,
    pub revoke_statement: String,
}

pub async fn list_blanket_grants(tx: &mut ReadTx<'_>) -> Result<Vec<BlanketGrant>> {
    let query = statement(BLANKET_GRANTS);
    tx.fetch_all("read the privileges", query).await
}
