//! Adds a second service to a test database.

use super::database::{SCHEMA, TestDatabase};

/// Schema of the second service.
pub const BILLING: &str = "billing_svc";

/// Adds a service with empty copies of the first one's tables. On 0.962, both share the dead
/// letters in `public`.
pub async fn add_billing_service(db: &TestDatabase) {
    db.execute(&format!(
        "CREATE SCHEMA {BILLING};
         DO $$ DECLARE name text; BEGIN
             FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = '{SCHEMA}' LOOP
                 EXECUTE format('CREATE TABLE {BILLING}.%I (LIKE {SCHEMA}.%I INCLUDING ALL)', name,
                   name);
             END LOOP;
         END $$;
         INSERT INTO {BILLING}.wh_schema_versions SELECT * FROM {SCHEMA}.wh_schema_versions"
    ))
    .await;
}
