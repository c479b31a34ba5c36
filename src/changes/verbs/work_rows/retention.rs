//! Guards against the inbox retention: the service deletes an unleased inbox row some days after
//! receiving it, even if it never ran (facts §6.11).

use std::collections::BTreeSet;
use std::time::Duration;

use uuid::Uuid;

use super::rule::PlannedRow;
use super::{rows, suggest_command};
use crate::base::instant::Instant;
use crate::domain::change::PlannedItem;
use crate::domain::effect::Effect;
use crate::domain::objection::{Objection, ObjectionCode, Warning};
use crate::domain::rerun::stale_arrival;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkRow;
use crate::error::Result;
use crate::flags::recorded::overrides;
use crate::store::service::service_settings;
use crate::store::service::writes::schedules;
use crate::store::{AuditedTx, ReadTx};

pub const ACCEPT_DELETION: &str = "--accept-deletion";
/// How long before its deletion a row has to be due, so that an instance can still claim it.
const CLAIM_MARGIN: Duration = Duration::from_secs(86_400);

overrides! {
    // For verbs that end a lease, because the service deletes only unleased rows.
    #[command(next_help_heading = "Guards")]
    pub struct RetentionFlag {
        /// Include inbox messages that the service deletes before their time comes
        accept_deletion = "accept-deletion",
    }
}

/// The service's inbox retention, or unlimited if no item is an inbox row.
///
/// A setting that is not a valid duration is a configuration error (78).
pub async fn fetch_inbox_retention(
    tx: &mut ReadTx<'_>,
    planned: &[PlannedItem<PlannedRow>],
) -> Result<Duration> {
    if rows(planned).any(|row| row.table == WorkTable::Inbox) {
        service_settings::fetch_inbox_retention(tx).await
    } else {
        Ok(Duration::MAX)
    }
}

/// Like [`check`], but renews the row instead if the service would then keep it until it is due.
///
/// Only a stale row is renewed. One that others can wait for would lose its place in the stream,
/// so it is renewed only if it is about to be deleted and has no followers.
pub fn renew_or_check(item: &mut PlannedItem<PlannedRow>, retention: Duration) {
    let Some(facts) = &mut item.facts else { return };
    if facts.row.table != WorkTable::Inbox {
        return;
    }

    let now = facts.batch.now;
    let runs_at = facts.new_schedule.map_or(now, |due_at| due_at.max(now));
    let is_recent = facts.row.created_at > stale_arrival(runs_at, retention);
    let renewal_helps = runs_at <= now.saturating_add(retention).saturating_sub(CLAIM_MARGIN);
    if is_recent || !renewal_helps {
        check(item, retention);
        return;
    }

    if facts.row.can_have_followers() {
        let promote = facts.suggest_promote();
        let Some(deletion) = deletion_warning(&facts.row, Some(runs_at), retention, now, promote)
        else {
            return;
        };
        if facts.batch.queues.may_have_followers(&facts.row) {
            // Until this change, a lease has kept the row from being deleted.
            if facts.row.instance_id.is_some() {
                item.objections.push(deletion_objection(deletion));
            } else {
                check(item, retention);
            }
            return;
        }
    }

    facts.is_renewed = true;
    item.effects.push(Effect::new(
        "Its arrival time is reset, so that the service doesn't delete it first.",
        "Their arrival times are reset, so that the service doesn't delete them first.",
    ));
}

/// Sets the new `received_at` on the renewed rows whose ids are in `changed`.
pub async fn apply_renewals(
    tx: &mut AuditedTx<'_>,
    rows: &[(i32, &PlannedRow)],
    changed: &BTreeSet<Uuid>,
) -> Result<()> {
    let ids: Vec<Uuid> = rows
        .iter()
        .filter(|(_, facts)| facts.is_renewed)
        .map(|(_, facts)| facts.row.message_id)
        .filter(|id| changed.contains(id))
        .collect();
    if ids.is_empty() {
        return Ok(());
    }

    let now = tx.now();
    schedules::renew(tx, &ids, now).await
}

/// Objects if the service would delete an inbox row before it is due or shortly after. Only warns
/// if the row is due right after the change.
pub fn check(item: &mut PlannedItem<PlannedRow>, retention: Duration) {
    let Some(facts) = &item.facts else { return };
    let now = facts.batch.now;
    let loses_followers = facts.batch.queues.leaves_followers_unleased(&facts.row);
    let promote = if loses_followers {
        Some(suggest_command(
            "promote --with-followers",
            facts.row.message_id,
            facts.batch.table,
        ))
    } else {
        facts.suggest_promote()
    };

    let warning = deletion_warning(&facts.row, facts.new_schedule, retention, now, promote);
    match warning.map(|it| {
        if loses_followers {
            with_followers(&it)
        } else {
            it
        }
    }) {
        Some(warning) if !facts.will_be_due() => item.objections.push(deletion_objection(warning)),
        warning => item.warnings.extend(warning),
    }
}

/// The followers have arrived later, so they are never deleted before the row itself.
fn with_followers(deletion: &Warning) -> Warning {
    Warning::new(
        format!(
            "{} The messages behind it are deleted too, when they reach that age.",
            deletion.about_one
        ),
        format!(
            "{} The messages behind them are deleted too, when they reach that age.",
            deletion.about_many
        ),
    )
}

fn deletion_objection(warning: Warning) -> Objection {
    Objection::unless(ACCEPT_DELETION, ObjectionCode::Deletion, warning.about_one)
}

/// Describes the deletion, if it would come before the row is due or shortly after. `promote` is
/// the command that keeps the row, if there is one.
pub fn deletion_warning(
    row: &WorkRow,
    due_at: Option<Instant>,
    retention: Duration,
    now: Instant,
    promote: Option<String>,
) -> Option<Warning> {
    let deleted_at = row.created_at.saturating_add(retention);
    let due_at = due_at.map_or(now, |due_at| due_at.max(now));
    if row.table != WorkTable::Inbox || due_at <= deleted_at.saturating_sub(CLAIM_MARGIN) {
        return None;
    }

    let deleted_at_text = deleted_at.date_and_time();
    Some(if due_at > now {
        let about_one = format!(
            "The service will delete this inbox row after {deleted_at_text}, even if it is \
             unprocessed."
        );
        let about_many = "The service will delete them before they are due.";
        match promote {
            Some(promote) => Warning::new(
                format!("{about_one} Use {promote} to keep it permanently."),
                format!("{about_many} Promote them to keep them permanently."),
            ),
            None => Warning::new(about_one, about_many),
        }
    } else if deleted_at > now {
        Warning::new(
            format!(
                "The service will delete this inbox row after {deleted_at_text} unless an instance \
                 claims it first."
            ),
            "The service will delete them within a day unless an instance claims them first.",
        )
    } else {
        Warning::new(
            "It is past the service's retention period, so the next maintenance run will delete it \
             unless an instance claims it first.",
            "They are past the service's retention period, so the next maintenance run will delete \
             them unless an instance claims them first.",
        )
    })
}
