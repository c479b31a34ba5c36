//! Who can write to a service's tables, approve, request and act as a runner, by any route.

use sqlx::FromRow;

use crate::error::Result;
use crate::store::postgres::read::ReadTx;
use crate::store::postgres::statement::statement;

const SOURCES: &str = include_str!("holders/sources.sql");

queries! {
    LOGIN_ROLES = [SOURCES, include_str!("holders/login_roles.sql")];
    OWN_WRITES = [SOURCES, include_str!("holders/own_writes.sql")];
    EVENT_STORE_UPDATERS = [include_str!("holders/event_store_updaters.sql")];
}

/// Something that a DBA wants to allow only to certain roles.
#[derive(Clone, Copy, Debug, PartialEq, Eq, sqlx::Type)]
#[sqlx(type_name = "text", rename_all = "lowercase")]
pub enum RoleAbility {
    /// Changing the service's tables with any program.
    Write,
    Approve,
    Request,
    /// Registering as a runner.
    Run,
}

/// Why a role has a privilege.
#[derive(Clone, Copy, Debug, PartialEq, Eq, sqlx::Type)]
#[sqlx(type_name = "text", rename_all = "lowercase")]
pub enum PrivilegeBasis {
    Superuser,
    Owner,
    Grant,
}

/// A login role with one of its abilities.
#[derive(Clone, Debug, FromRow)]
pub struct AbilityHolder {
    pub ability: RoleAbility,
    /// `None` stands for PUBLIC.
    pub role: Option<String>,
    pub basis: PrivilegeBasis,
    /// The role that it has the ability from, as a direct or indirect member.
    pub through: Option<String>,
}

/// One way in which the session's role can write to the service's tables.
#[derive(Clone, Debug, FromRow)]
pub struct WriteAccess {
    pub basis: PrivilegeBasis,
    /// The role that it has the access from, or `PUBLIC`.
    pub through: Option<String>,
    /// What was granted on any of `tables` or their columns. Both are empty if the access doesn't
    /// come from grants on particular tables.
    pub privileges: Vec<String>,
    pub tables: Vec<String>,
}

/// Lists the login roles that have each ability, by name. This needs no privileges.
pub async fn list_holders(tx: &mut ReadTx<'_>, service: &str) -> Result<Vec<AbilityHolder>> {
    let holders = statement(LOGIN_ROLES).param("service", service.to_owned());
    tx.fetch_all("list the roles and their privileges", holders)
        .await
}

/// Lists the ways in which the session's role can write to the service's tables, the most powerful
/// first.
pub async fn list_own_write_access(tx: &mut ReadTx<'_>) -> Result<Vec<WriteAccess>> {
    let access = statement(OWN_WRITES).param("service", tx.capabilities().service.clone());
    tx.fetch_all("read the write privileges", access).await
}

/// A role for whizbang's changes that can also update stored events, which no change needs.
#[derive(Clone, Debug, FromRow)]
pub struct EventStoreUpdater {
    pub role: String,
    pub revoke_statement: String,
}

/// Lists the [`EventStoreUpdater`]s by name. This needs no privileges.
pub async fn list_event_store_updaters(
    tx: &mut ReadTx<'_>,
    service: &str,
) -> Result<Vec<EventStoreUpdater>> {
    let updaters = statement(EVENT_STORE_UPDATERS).param("service", service.to_owned());
    tx.fetch_all("look for grants on the event store", updaters)
        .await
}
