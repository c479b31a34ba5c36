//! The statements that make a script of grants fail unless it did its job.
//!
//! If the grantor has a privilege but may not pass it on, PostgreSQL only warns, and psql exits
//! with 0. Each statement is one line, like the grants, because people filter the script by line.

use std::collections::BTreeSet;

use super::{Privilege, RolePurpose};
use crate::store::postgres::quoting::quote_identifier;

/// Builds a statement that fails unless `role` has every privilege that its purpose needs.
pub fn format_assertion(privileges: &[Privilege], role: &str, purpose: RolePurpose) -> String {
    let rows: BTreeSet<String> = privileges
        .iter()
        .filter(|privilege| purpose.covers(&privilege.verb))
        .map(|needed| {
            let values = [&needed.kind, &needed.signature, &needed.privilege];
            format!("({})", values.map(|value| quote_literal(value)).join(", "))
        })
        .collect();
    let rows = Vec::from_iter(rows).join(", ");

    // The role is spelled as in the grants, so that replacing it there replaces it here too.
    let role = quote_literal(&quote_identifier(role));

    anonymous_block(&format!(
        "DECLARE role_name name := (parse_ident({role}))[1]; missing text[]; \
         BEGIN \
         SELECT array_agg(privilege || ' on ' || kind || ' ' || object) INTO missing \
         FROM (VALUES {rows}) AS needed (kind, object, privilege) \
         WHERE NOT CASE kind \
         WHEN 'schema' THEN has_schema_privilege(role_name, (parse_ident(object))[1], privilege) \
         WHEN 'sequence' THEN has_sequence_privilege(role_name, object, privilege) \
         WHEN 'function' THEN has_function_privilege(role_name, object, privilege) \
         ELSE has_table_privilege(role_name, object, privilege) END; \
         IF missing IS NOT NULL THEN \
         RAISE insufficient_privilege USING \
         MESSAGE = format('role %I lacks %s of its privileges, such as %s', \
         role_name, cardinality(missing), missing[1]), \
         HINT = 'Run this script as the owner of these objects, or as a member of that role.'; \
         END IF; \
         END"
    ))
}

/// Builds a statement that always fails with `message`.
pub fn format_failure(message: &str) -> String {
    let message = quote_literal(message);
    anonymous_block(&format!(
        "BEGIN RAISE EXCEPTION USING MESSAGE = {message}; END"
    ))
}

fn anonymous_block(body: &str) -> String {
    // A name in the body may contain any delimiter.
    let mut tag = "check".to_owned();
    while body.contains(&format!("${tag}$")) {
        tag.push('_');
    }
    format!("DO ${tag}$ {body} ${tag}$;\n")
}

/// Quotes text so that it means the same with and without `standard_conforming_strings`.
fn quote_literal(text: &str) -> String {
    let text = text.replace('\'', "''");
    if text.contains('\\') {
        format!("E'{}'", text.replace('\\', r"\\"))
    } else {
        format!("'{text}'")
    }
}
