//! The message format for programs, which `docs/tasks/notify.md` describes.

use serde_json::{Value, json};

use super::{
    MAX_ENTRIES, MAX_LIST_CHARS, MAX_LISTED, MessageLimits, count_omitted, format_title, to_line,
    to_short_line,
};
use crate::domain::alert::{Alert, AlertCause, AlertEvent};

pub(super) fn render_json(alert: &Alert, event: AlertEvent, limits: MessageLimits) -> Value {
    let problems = alert.problems.iter().take(limits.entries).map(|problem| {
        let causes = limits.causes_of(problem).iter().map(cause_to_json);
        let details = problem.details.iter().take(MAX_ENTRIES);
        json!({
            "state": problem.state.json_name(),
            "text": to_short_line(&problem.full_text()),
            "details": details.map(|line| to_short_line(line)).collect::<Vec<_>>(),
            "command": problem.command.as_deref().map(to_short_line),
            "causes": causes.collect::<Vec<_>>(),
            "omitted_causes": limits.omitted_causes(problem),
            "unsent_since": problem.unsent_since,
        })
    });
    let cleared = alert
        .cleared
        .iter()
        .take(limits.entries)
        .map(|headline| to_short_line(headline));
    let tenants = alert
        .tenants
        .iter()
        .take(MAX_LISTED)
        .map(|(name, count)| json!({"tenant": to_short_line(name), "dead_letters": count}));
    let notes = [&alert.receipts, &alert.notes]
        .into_iter()
        .flat_map(|notes| notes.iter().take(limits.entries))
        .map(|note| to_short_line(note));

    json!({
        "kind": "notification",
        "version": 1,
        "event": <&str>::from(event),
        "source": alert.source,
        "subject": to_short_line(&alert.subject),
        "environment": alert.place.environment.as_deref().map(to_short_line),
        "profile": alert.place.profile.as_deref().map(to_short_line),
        "server": alert.place.server.as_deref().map(to_short_line),
        "state": alert.state().json_name(),
        "title": format_title(alert, event),
        "problems": problems.collect::<Vec<_>>(),
        "cleared": cleared.collect::<Vec<_>>(),
        "tenants": tenants.collect::<Vec<_>>(),
        "notes": notes.collect::<Vec<_>>(),
        "omitted": count_omitted(alert, limits.entries),
    })
}

fn cause_to_json(cause: &AlertCause) -> Value {
    let list = |counts: &[(String, i64)]| -> Vec<Value> {
        counts
            .iter()
            .take(MAX_LISTED)
            .map(|(name, count)| json!({"name": to_line(name, MAX_LIST_CHARS), "count": count}))
            .collect()
    };

    json!({
        "signature": cause.key.0,
        "new": cause.is_new,
        "count": cause.count,
        "error": to_short_line(&cause.error),
        "verdict": cause.class.map(|class| class.verdict),
        "cause": cause.class.map(|class| class.cause.name()),
        "message_types": list(&cause.message_types),
        "tenants": list(&cause.tenants),
        "advice": cause.advice,
        "command": to_short_line(&cause.command),
    })
}
