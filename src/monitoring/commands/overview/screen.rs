//! What the overview shows to people: the problems by severity, each with a command, then what is
//! unknown, then what needs no action.

use uuid::Uuid;

use super::figures::{describe_live_instances, table_label};
use crate::base::sentences::{Sentences, as_sentence, capitalize, list_in_prose};
use crate::base::text::counted;
use crate::domain::check::CheckState;
use crate::domain::tables::WorkTable;
use crate::error::ExitStatus;
use crate::invocation::suggest::{SuggestedCommand, command};
use crate::monitoring::health::CheckResult;
use crate::monitoring::health::attention::{self, AttentionItem};
use crate::monitoring::health::checks::CheckName;
use crate::monitoring::health::vitals::ServiceVitals;
use crate::output::format::{Entry, Layout, Mark, Screen, Text, Tone};
use crate::store::service::partial_reads::TablePart;

/// Draws the short form, which is used for each service of a fleet.
pub(super) fn draw_brief(service: &ServiceVitals, database: &str, layout: &Layout) -> Screen {
    let mut screen = draw_title(service, database, layout);
    screen.append(draw_problems(service));
    screen.indented(|notes| {
        notes.lines(describe_postponed(service, layout));
    });
    screen
}

pub(super) fn draw_full(service: &ServiceVitals, database: &str, layout: &Layout) -> Screen {
    let mut remarks = describe_postponed(service, layout);
    remarks.extend(attention::describe_automatic_retries(service).map(|text| as_sentence(&text)));
    remarks.extend(attention::describe_slow_retries(service));
    remarks.extend(describe_shared_table(service));
    remarks.extend(describe_inapplicable_checks(service));
    for name in service.partly_checked.iter().map(|topic| topic.name()) {
        remarks.push(format!(
            "The check '{name}' searched only some rows. Run `check {name}` to search all."
        ));
    }
    if !service.partial_tables.is_empty() {
        remarks.push("Counts may be too low. Use --thorough to count everything.".to_owned());
    }

    let mut screen = draw_title(service, database, layout);
    screen.gap().append(draw_problems(service)).gap();
    screen.indented(|notes| {
        notes.lines(remarks);
    });

    // The figures show the size of an incident, so a healthy service needs none.
    if attention::list_items(&service.check_results).is_empty() {
        return screen;
    }

    let mut with_figures = screen.clone();
    with_figures.indented(|figures| {
        figures
            .lines(describe_backlog(service))
            .lines(describe_new_dead_letters(service, layout));
    });

    // The figures must not make the problems scroll away. The prompt needs a line too.
    if layout.has_room_for(&with_figures, 1) {
        with_figures
    } else {
        screen
    }
}

fn draw_title(service: &ServiceVitals, database: &str, layout: &Layout) -> Screen {
    let mut instances = describe_live_instances(service);
    if service.instance_counts().is_some()
        && let Some(last) = service.last_heartbeat_at()
    {
        instances += &format!(", last heartbeat {}", layout.format_past(last));
    }

    let name = Text::data(format!("{} on {database}", service.service)).toned(Tone::Strong);
    let mut screen = Screen::default();
    screen.entries([Entry::new(name).cell(Text::muted(instances))]);

    if let Some(standby) = service.standby_result()
        && standby.effective_state() == CheckState::Ok
    {
        screen.line(Text::muted(as_sentence(&standby.message)));
    }
    screen
}

/// Draws the problems and the unknowns as one list, so that their commands line up.
fn draw_problems(service: &ServiceVitals) -> Screen {
    let problems = attention::list_joined_items(&service.check_results);
    let unknowns = unknown_entries(service);

    // A check can be critical although all of its causes are postponed, and no warning may hide that.
    let is_any_critical = !service.table_locks.is_empty()
        || problems.iter().any(|it| it.state() == CheckState::Critical);
    let still_critical = attention::find_critical(service)
        .filter(|_| !is_any_critical)
        .map(|result| still_critical_entry(service, result, problems.is_empty()));

    let mut screen = Screen::default();
    if problems.is_empty() && !is_any_critical && still_critical.is_none() {
        let verdict = attention::CalmVerdict::of(service);
        let text = Text::from(verdict.sentence());
        screen.line(match verdict {
            attention::CalmVerdict::AllClear => text.toned(Tone::Good),
            _ => text,
        });
    }

    let entries = locked_table_entry(service)
        .into_iter()
        .chain(starved_inbox_entry(service))
        .chain(problems.iter().map(problem_entry))
        .chain(still_critical)
        .chain(unknowns);
    screen.entries(entries);
    screen
}

/// An acknowledgement is offered only for the last problem, because fixing the others may end it.
fn still_critical_entry(service: &ServiceVitals, critical: &CheckResult, is_last: bool) -> Entry {
    let command = SuggestedCommand::new(&critical.command).for_service(service.service.as_str());
    let text = format!("{} is still critical", command!("check"));
    let acknowledge = command!("check --ack {} --until +12h", critical.name);
    let acknowledge = acknowledge.for_service(service.service.as_str());

    // The list is sorted by its marks, and the other problems come first.
    let mark = if is_last {
        Mark::Critical
    } else {
        Mark::Warning
    };
    let entry = Entry::marked(mark, text).details([Text::muted(as_sentence(&critical.message))]);
    if is_last && attention::has_postponed_work(service) {
        let condition =
            format!("Acknowledge it only if it can wait for the postponed work. See {command}.");
        entry
            .details([Text::muted(condition)])
            .command(&acknowledge)
    } else {
        entry.command(&command)
    }
}

fn locked_table_entry(service: &ServiceVitals) -> Option<Entry> {
    let (first, others) = service.table_locks.split_first()?;
    let others = others
        .iter()
        .map(|lock| as_sentence(&lock.describe_effect()));
    let entry = Entry::marked(Mark::Critical, capitalize(&first.describe_effect()))
        .details(others.map(Text::muted))
        .command(&command!("doctor").for_service(service.service.as_str()));
    Some(entry)
}

fn problem_entry(problem: &AttentionItem<'_>) -> Entry {
    let mark = match problem.state() {
        CheckState::Critical => Mark::Critical,
        CheckState::Unknown => Mark::Unknown,
        CheckState::Warning | CheckState::Ok => Mark::Warning,
    };
    let cause = problem.cause.map(|cause| format!("because {cause}"));
    let remedy = Sentences::from(problem.remedy.unwrap_or_default());
    let remedy = remedy.iter().map(str::to_owned);

    Entry::marked(mark, capitalize(problem.text))
        .details(cause.into_iter().chain(remedy).map(Text::muted))
        .command(&problem.short_command)
}

/// Returns the message that starves the inbox, but only if the `oldest` check reports a long wait.
pub(super) fn starving_row(service: &ServiceVitals) -> Option<Uuid> {
    let starving_row = service.circumstances.as_ref()?.starving_row()?;
    attention::list_items(&service.check_results)
        .iter()
        .any(|problem| problem.result.name == CheckName::Oldest)
        .then_some(starving_row)
}

fn starved_inbox_entry(service: &ServiceVitals) -> Option<Entry> {
    let circumstances = service.circumstances.as_ref()?;
    let unblock = circumstances.unblock_inbox(starving_row(service)?);
    let remedy = if circumstances.rules.can_dead_letter {
        "Dead-letter it to unblock the inbox."
    } else {
        "Park it to unblock the inbox."
    };
    let entry = Entry::marked(
        Mark::Critical,
        "The inbox is stuck behind a message with no stream",
    )
    .details([Text::muted(remedy)])
    .command(&unblock.for_service(service.service.as_str()));
    Some(entry)
}

/// Lists the checks and the invariants that have no result, although they should.
fn unknown_entries(service: &ServiceVitals) -> Vec<Entry> {
    let invariant_gaps = attention::find_invariant_gaps(service);
    let is_explained_by_lock =
        |result: &CheckResult| result.has_waited_for_lock() && !service.table_locks.is_empty();
    let (locked_out, results): (Vec<_>, Vec<_>) = attention::unexplained_results(service)
        .into_iter()
        .partition(|result| is_explained_by_lock(result));

    let mut entries = Vec::new();
    if !locked_out.is_empty() {
        let checks = counted(locked_out.len(), "check", "checks");
        entries.push(Entry::marked(
            Mark::Unknown,
            format!("{checks} could not run because of that"),
        ));
    }
    for (result, names) in attention::group_by_message(results.into_iter()) {
        let outcome = match result.error_status {
            Some(ExitStatus::Timeout) => "timed out",
            Some(ExitStatus::Forbidden) => "lacked permission",
            Some(_) => "failed",
            None => "had no result",
        };
        let command = SuggestedCommand::new(&result.command).for_service(result.service.as_str());

        let entry = match names[..] {
            [name] => Entry::marked(Mark::Unknown, format!("The {name} check {outcome}")),
            _ => Entry::marked(Mark::Unknown, format!("{} checks {outcome}", names.len()))
                .details([Text::muted(names.join(", "))]),
        };
        let reason = Text::data(as_sentence(&result.message)).toned(Tone::Muted);
        entries.push(entry.details([reason]).command(&command));
    }

    let check = command!("invariant check").for_service(service.service.as_str());
    for gap in &invariant_gaps.describe() {
        entries.push(Entry::marked(Mark::Unknown, capitalize(gap)).command(&check));
    }
    entries
}

fn describe_shared_table(service: &ServiceVitals) -> Option<String> {
    let others = &service.shares_dead_letters_with;
    let has_dead_letters = service.dead_letters.as_ref()?.newest_at().is_some();
    (has_dead_letters && !others.is_empty()).then(|| {
        format!(
            "The dead-letter table is shared with {}, whose dead letters are counted here too.",
            list_in_prose(others)
        )
    })
}

fn describe_inapplicable_checks(service: &ServiceVitals) -> Vec<String> {
    attention::group_by_message(attention::inapplicable_results(&service.check_results))
        .into_iter()
        .map(|(result, names)| {
            let reason = as_sentence(&result.message);
            format!(
                "This database doesn't support {}. {reason}",
                name_checks(&names)
            )
        })
        .collect()
}

fn name_checks(names: &[&str]) -> String {
    match names {
        [others @ .., last] if !others.is_empty() => {
            format!("the {} and {last} checks", others.join(", "))
        }
        _ => format!("the {} check", names.concat()),
    }
}

/// Describes the dead letters on hold and the acknowledged checks.
fn describe_postponed(service: &ServiceVitals, layout: &Layout) -> Vec<String> {
    let mut sentences = Vec::new();
    if let Some(totals) = &service.dead_letters
        && let Some((count, oldest)) = totals.on_hold()
    {
        let at_least = at_least_if_partial(service, TablePart::DeadLetters);
        let dead_letters = counted(count, "dead letter is", "dead letters are");
        let oldest = layout.format_past(oldest);
        let state = totals.describe_hold();
        sentences.push(as_sentence(&format!(
            "{at_least}{dead_letters} {state}, the oldest from {oldest}"
        )));
        let list = attention::suggest_held_list(totals).for_service(service.service.as_str());
        if let Some(weak_holds) = attention::describe_weak_holds(totals) {
            sentences.push(weak_holds);
        } else if attention::list_items(&service.check_results).is_empty() {
            sentences.push(format!("They won't run until someone decides. See {list}."));
        }
    }

    sentences.extend(attention::describe_postponed_sagas(service).map(|text| as_sentence(&text)));
    for postponed in attention::list_postponed(service) {
        if postponed.is_acknowledged {
            sentences.push(as_sentence(&postponed.text));
        }
    }
    sentences
}

fn describe_backlog(service: &ServiceVitals) -> Option<String> {
    let backlog = service.backlog().filter(|backlog| *backlog > 0)?;
    let shares: Vec<String> = WorkTable::ALL
        .into_iter()
        .filter_map(|table| {
            let count = service.table_backlog(table).filter(|count| *count > 0)?;
            Some(format!("{} {count}", table_label(table)))
        })
        .collect();

    Some(format!(
        "The backlog is {}{} ({}).",
        at_least_if_partial(service, TablePart::Outbox),
        counted(backlog, "message", "messages"),
        shares.join(", ")
    ))
}

/// Counts the dead letters of the last day, with a bar for each hour.
fn describe_new_dead_letters(service: &ServiceVitals, layout: &Layout) -> Option<String> {
    let totals = service.dead_letters.as_ref()?;
    let hours = totals.by_hour();
    let count: i64 = hours.iter().sum();
    if count == 0 {
        return None;
    }

    let dead_letters = counted(count, "new dead letter", "new dead letters");
    if service.partial_tables.contains(&TablePart::DeadLetters) {
        // Draw no chart, because the hours that were not read would look quiet.
        return Some(format!("At least {dead_letters} in 24h."));
    }

    let bars = layout.sparkline(&hours);
    let latest = layout.format_past(totals.newest_at()?);
    Some(format!("{dead_letters} in 24h  {bars}  latest {latest}"))
}

fn at_least_if_partial(service: &ServiceVitals, part: TablePart) -> &'static str {
    if service.partial_tables.contains(&part) {
        "at least "
    } else {
        ""
    }
}
