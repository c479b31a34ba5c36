//! Expressions that many statements share.
//!
//! A statement calls a macro like a function, and [`expand`] substitutes its definition just before
//! the statement is sent. They can't be functions in the database, because read-only commands need
//! no set-up. An argument must not contain parentheses, and may be evaluated several times.
//!
//! Text is compared in the default collation, because patterns fail in a nondeterministic one.

use crate::domain::error_text::MAX_CHARS_READ;
use crate::domain::work_row::{MAX_IDLE_WAIT, MIN_IDLE_PRIORITY};

/// Returns the function that expands the macro `name`, or `None` if there is no such macro.
fn find_macro(name: &str) -> Option<fn(&str) -> String> {
    Some(match name {
        "error_start" => error_start,
        "error_message" => error_message,
        "error_stack" => error_stack,
        "may_be_occurrence" => may_be_occurrence,
        "unversioned_type" => unversioned_type,
        "type_is_like" => type_is_like,
        "is_wrapper_type" => is_wrapper_type,
        "is_claim_type" => is_claim_type,
        "is_unknown_type" => is_unknown_type,
        "sent_type_of" => sent_type_of,
        "dead_letter_scope" => dead_letter_scope,
        "payload_of" => payload_of,
        "is_same_json" => is_same_json,
        "is_idle_work" => is_idle_work,
        "is_scheduled_ahead" => is_scheduled_ahead,
        "could_be_claimed" => could_be_claimed,
        "successor_of" => successor_of,
        "is_replaced" => is_replaced,
        "is_detached" => is_detached,
        "was_swept_after_requeue" => was_swept_after_requeue,
        "was_recovered" => was_recovered,
        _ => return None,
    })
}

pub(super) fn expand(statement: &str) -> String {
    let mut expanded = String::with_capacity(statement.len());

    let mut rest = statement;
    while let Some((before, after)) = rest.split_once('(') {
        let before_name = before.trim_end_matches(|c: char| c.is_ascii_lowercase() || c == '_');
        let Some(define) = find_macro(&before[before_name.len()..]) else {
            expanded.extend([before, "("]);
            rest = after;
            continue;
        };

        let (arguments, after_call) = after.split_once(')').unwrap_or((after, ""));
        expanded.extend([before_name, &define(arguments)]);
        rest = after_call;
    }

    expanded + rest
}

/// The part of an error that whizbang reads.
fn error_start(text: &str) -> String {
    // left() counts characters even in a text that is short enough, which is slow.
    format!(
        "CASE WHEN octet_length({text}) > {MAX_CHARS_READ} \
         THEN left({text}, {MAX_CHARS_READ}) ELSE {text} END"
    )
}

/// The part of an error before its first frame.
fn error_message(text: &str) -> String {
    format!("split_part({text}, chr(10) || '   ', 1)")
}

/// An error with a placeholder for each copy of its [`error_message`].
fn error_stack(text: &str) -> String {
    format!("replace({text}, {}, chr(1))", error_message(text))
}

/// Whether a message's metadata may name a schedule. The hops are most of it, and never do.
fn may_be_occurrence(metadata: &str) -> String {
    format!(
        "CASE WHEN jsonb_typeof({metadata}) = 'object' \
         THEN lower((({metadata}) - 'Hops')::text COLLATE \"C\") LIKE '%scheduleid%' END"
    )
}

/// Like [`MessageType::without_version`](crate::base::message_type::MessageType::without_version).
fn unversioned_type(name: &str) -> String {
    let name = collated(name);

    // A regular expression is slow, and only a generic type needs one.
    format!(
        "CASE WHEN strpos({name}, '[') = 0 THEN split_part({name}, ', Version=', 1) \
         ELSE regexp_replace({name}, ', ?(Version|Culture|PublicKeyToken)=[^],]*', '', 'g') END"
    )
}

/// Like [`MessageType::short`](crate::base::message_type::MessageType::short), for a generic type.
/// Null for any other type.
fn short_generic_type(name: &str) -> String {
    let name = collated(name);

    let mut generic = format!("regexp_replace({name}, ',[^][]*(?=]|$)', '', 'g')");
    generic = format!("regexp_replace({generic}, '[^][,]*[.]|`[0-9]*', '', 'g')");
    for (from, to) in [
        ("[]", "{}"),
        ("],[", ","),
        ("[[", "<"),
        ("]]", ">"),
        ("{}", "[]"),
    ] {
        generic = format!("replace({generic}, '{from}', '{to}')");
    }

    format!("CASE WHEN strpos({name}, '[') > 0 THEN {generic} END")
}

/// `type_is_like(name, patterns)` tells whether a LIKE pattern matches any form of a type's name.
fn type_is_like(arguments: &str) -> String {
    let (name, patterns) = arguments.split_once(',').unwrap_or((arguments, ""));
    let stored = collated(name);
    let without_assembly = format!("split_part({stored}, ',', 1)");

    let forms = [
        unversioned_type(name),
        // The last part alone, which is `Created` for `Orders+Created`.
        format!("split_part(translate({without_assembly}, '+', '.'), '.', -1)"),
        // `Batch` for `Batch<OrderPlaced>`.
        format!(
            "CASE WHEN strpos({stored}, '`') > 0 \
             THEN split_part(split_part({stored}, '`', 1), '.', -1) END"
        ),
        short_generic_type(name),
        without_assembly,
        stored,
    ];
    let tests = forms.map(|form| format!("{form} LIKE ANY ({patterns})"));
    format!("({})", tests.join(" OR "))
}

/// Whether a dead letter's type may wrap that of its message. `dead_letters_as_sent` unwraps it.
fn is_wrapper_type(name: &str) -> String {
    format!(
        "({} LIKE '%MessageEnvelope`1[[%' OR {})",
        collated(name),
        is_claim_type(name)
    )
}

/// Whether a message only refers to a body that was offloaded (facts §15.4).
fn is_claim_type(name: &str) -> String {
    format!(
        "({} LIKE '%Whizbang.Core.Offloads.BodyClaimEnvelopePayload%')",
        collated(name)
    )
}

/// Whether a stored type says nothing about the message.
fn is_unknown_type(name: &str) -> String {
    format!(
        "(lower(coalesce({}, '')) IN ('', 'unknown') OR {})",
        collated(name),
        is_claim_type(name)
    )
}

/// The type that a dead letter's message was sent with.
fn sent_type_of(letter: &str) -> String {
    format!(
        "CASE WHEN {} \
         THEN (SELECT s.sent_type FROM dead_letters_as_sent AS s \
         WHERE s.dead_letter_id = {letter}.dead_letter_id) \
         ELSE {letter}.message_type END COLLATE \"default\"",
        is_wrapper_type(&format!("{letter}.message_type"))
    )
}

/// A dead letter's saved scope, that of the last current hop of its message, or that of a
/// projection's event (facts §3.6).
fn dead_letter_scope(letter: &str) -> String {
    let hops = format!("{letter}.envelope #> '{{event_data,h}}'");
    let hop_scope = "hop.value #> '{sc,v,Sc}'";
    let of_last_hop = format!(
        "SELECT {hop_scope} FROM jsonb_array_elements(\
         CASE WHEN jsonb_typeof({hops}) = 'array' THEN {hops} ELSE '[]' END\
         ) WITH ORDINALITY AS hop (value, place) \
         WHERE hop.value -> 'ty' IS DISTINCT FROM '1' AND jsonb_typeof({hop_scope}) = 'object' \
         ORDER BY hop.place DESC LIMIT 1"
    );

    let id = "^[0-9A-Fa-f]{8}(?:-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$";
    let of_event = format!(
        "SELECT e.scope FROM wh_event_store AS e \
         WHERE {letter}.source_table = 'wh_perspective_events' \
         AND e.event_id = substring({letter}.envelope ->> 'event_id' FROM '{id}')::uuid"
    );

    format!("coalesce(nullif({letter}.envelope -> 'scope', 'null'), ({of_last_hop}), ({of_event}))")
}

/// Like [`envelope::payload`](crate::domain::envelope::payload), but null without an envelope.
fn payload_of(body: &str) -> String {
    format!("coalesce({body} -> 'p', {body} -> 'Payload')")
}

/// `is_same_json(a, b)` compares two JSON values, and treats SQL NULL as JSON null. The library
/// stores JSON null where it has no value, and other writers store SQL NULL (facts §17.1).
fn is_same_json(arguments: &str) -> String {
    let (left, right) = arguments.split_once(',').unwrap_or((arguments, ""));
    format!("(coalesce({left}, 'null') = coalesce({right}, 'null'))")
}

/// `is_idle_work(priority, stored_at)` tells whether the service may still postpone a received
/// event or a projection item on purpose (facts §17.2).
fn is_idle_work(arguments: &str) -> String {
    let (priority, stored_at) = arguments.split_once(',').unwrap_or((arguments, ""));
    format!(
        "(({priority} >= {MIN_IDLE_PRIORITY} \
         AND {stored_at} > now() - interval '{} seconds') IS TRUE)",
        MAX_IDLE_WAIT.as_secs()
    )
}

/// Whether a work row stays scheduled for longer than a change's transaction usually lasts.
fn is_scheduled_ahead(row: &str) -> String {
    format!("(({row}.scheduled_for > now() + interval '5 seconds') IS TRUE)")
}

/// Whether a work row's own state lets a worker claim it during a change's transaction.
fn could_be_claimed(row: &str) -> String {
    format!(
        "({row}.processed_at IS NULL AND NOT {} \
         AND ({row}.instance_id IS NULL OR {row}.lease_expiry < now()) IS TRUE)",
        is_scheduled_ahead(row)
    )
}

/// The id of the dead letter that replaced this one, or null (facts §6.32).
///
/// The service leaves such a dead letter in the same state as an operator's hold, so only its note
/// tells them apart. It stays replaced if it is given up, but is on hold again if an operator has
/// released it and held it since.
fn successor_of(letter: &str) -> String {
    let notes = collated(&format!("{letter}.operator_notes"));
    let id = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";

    format!(
        "CASE WHEN {letter}.recovery_status IN (2, 4) AND {letter}.operator_disposition IN (2, 3) \
         THEN substring({notes} FROM '^.*dead-lettered again as ({id})(?!.*: hold: )')::uuid END"
    )
}

fn is_replaced(letter: &str) -> String {
    format!("({} IS NOT NULL)", successor_of(letter))
}

/// Whether the service has requeued the message, and its scan has held the dead letter afterwards
/// (facts §16.2). The service leaves a note if it holds one because the message didn't run.
fn is_detached(letter: &str) -> String {
    was_requeued_before(
        letter,
        &format!("{letter}.recovery_status = 2 AND {letter}.operator_disposition < 2"),
    )
}

/// Like [`is_detached`], if a sweep has made the dead letter due again.
fn was_swept_after_requeue(letter: &str) -> String {
    was_requeued_before(
        letter,
        &format!("{letter}.recovery_status = 0 AND {letter}.operator_disposition = 0"),
    )
}

fn was_requeued_before(letter: &str, state: &str) -> String {
    let notes = collated(&format!("{letter}.operator_notes"));
    format!(
        "(({letter}.last_recovery_at IS NOT NULL AND {state} \
         AND ({notes} ~ 'recovery (did not complete|cannot re-enter)') IS NOT TRUE) IS TRUE)"
    )
}

/// Whether the message was recovered from this dead letter, or from those that replaced it. One
/// that maintenance settled is marked as recovered too, but never ran (facts §1.17).
fn was_recovered(letter: &str) -> String {
    let notes = collated(&format!("{letter}.operator_notes"));
    let unrecovered_successor = format!(
        "SELECT true FROM wh_dead_letters AS newer \
         WHERE newer.source_table = {letter}.source_table AND newer.source_id = {letter}.source_id \
         AND newer.recovered_at IS NULL AND newer.recovery_status <> 3 AND NOT {} LIMIT 1",
        is_replaced("newer")
    );

    format!(
        "CASE WHEN {} THEN ({unrecovered_successor}) IS NULL \
         ELSE ({letter}.recovered_at IS NOT NULL OR {letter}.recovery_status = 3) \
         AND ({notes} ~ '(?n)^auto-settled by maintenance') IS NOT TRUE END",
        is_replaced(letter)
    )
}

fn collated(text: &str) -> String {
    format!("{text} COLLATE \"default\"")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_whole_name_is_a_macro() {
        let other = "SELECT my_error_start(a), count(*), error_start FROM t";
        assert_eq!(expand(other), other);

        assert_eq!(
            expand("SELECT md5(error_start(t.error)) FROM t"),
            format!("SELECT md5({}) FROM t", error_start("t.error"))
        );
    }
}
