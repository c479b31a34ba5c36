//! The report as one HTML file that runs no script and loads nothing.

use super::chart::{Layer, chart};
use super::clock::Clock;
use super::html::{Html, Markup, html, prose};
use super::incident::{Change, ErrorGroup, Incident, Largest, Part, Sum, Task};
use super::summary::{self, Figure, NOT_KNOWN, counted};
use crate::domain::tables::WorkTable;
use crate::domain::tools::duration::exact;
use crate::store::service::incident::Affected;
use crate::view::short_error;

pub(super) fn page(incidents: &[Incident], missing: &[String], clock: Clock) -> String {
    let names: Vec<String> = incidents.iter().map(Incident::name).collect();
    let numbered = || (1_i64..).zip(incidents);
    let index = (incidents.len() + missing.len() > 1).then(|| {
        let links = numbered().map(|(number, incident)| {
            let (state, verdict) = summary::verdict(incident);
            html!("<a class='verdict {}' href='#s{}'>{}: {}</a>", state, number, incident.name(), verdict)
        });
        let links = links.chain(missing.iter().map(|text| html!("<p class='verdict unknown'>{}</p>", text)));
        html!("<header><p class='kicker'>Services in this report</p>{}</header>", links.collect::<Html>())
    });
    let services: Html = numbered().map(|(number, incident)| service(number, incident, clock)).collect();
    let page = html!(
        r#"<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'; base-uri 'none'; form-action 'none'">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Incident report: {}</title>
<style>{}</style>
</head>
<body>
<main>{}{}</main>
<footer>Made by whizbang {}. This file has no message bodies. It names tenants, customers and operators.</footer>
</body>
</html>
"#,
        names.join(", "),
        Html(include_str!("style.css").to_owned()),
        index,
        services,
        env!("CARGO_PKG_VERSION"),
    );
    page.0
}

fn service(number: i64, incident: &Incident, clock: Clock) -> Html {
    let sections = [
        ("when", "What happened when", timeline(incident, clock)),
        ("errors", "Errors", errors(incident, clock)),
        ("customers", "Customers", customers(incident)),
        ("money", "Money", money(incident)),
        ("done", "What was done", changes(incident, clock)),
        ("left", "What is left to do", tasks(incident)),
    ];
    let links = sections.iter().map(|(id, title, _)| html!("<a href='#{}{}'>{}</a>", id, number, title));
    let bodies = sections.iter().map(|(id, title, body)| {
        html!("<section id='{}{}'><h2>{}</h2>{}</section>\n", id, number, title, body)
    });
    html!(
        "<article id='s{}'><header><p class='kicker'>Incident report</p><h1>{}</h1><p>{} ({})</p>\
         <p class='small'>“Now” is {}, when the database was read.</p></header>\n{}<nav>{}</nav>\n{}</article>",
        number,
        incident.name(),
        clock.window(&incident.window),
        exact(incident.window.length()),
        clock.long(incident.read_at),
        opening(number, incident),
        links.collect::<Html>(),
        bodies.collect::<Html>(),
    )
}

fn opening(number: i64, incident: &Incident) -> Html {
    let (state, verdict) = summary::verdict(incident);
    let figures = summary::figures(incident).into_iter().map(|Figure { label, value, detail }| {
        let class = if value == NOT_KNOWN { "value absent" } else { "value" };
        html!(
            "<div><dt>{}</dt><dd class='{}'>{}</dd><dd class='small'>{}</dd></div>",
            label,
            class,
            value,
            detail
        )
    });
    let facts = summary::facts(incident).into_iter().map(|(label, text)| {
        html!("{}<dd>{}</dd>", (!label.is_empty()).then(|| html!("<dt>{}</dt>", label)), text)
    });
    html!(
        "<a class='verdict {}' href='#left{}'>{}</a>{}{}<dl class='figures'>{}</dl><dl class='facts'>{}</dl>",
        state,
        number,
        verdict,
        incident
            .failures()
            .next()
            .map(|_| note("This report is not complete. Each section says what it lacks.")),
        incident
            .shared_dead_letters
            .then(|| note("The dead letters are those of all services of this database.")),
        figures.collect::<Html>(),
        facts.collect::<Html>(),
    )
}

fn note(text: &str) -> Html {
    html!("<p class='gap'>{}</p>", prose(text))
}

fn gaps(incident: &Incident, part: Part) -> Html {
    incident.left_out.iter().filter(|gap| gap.part == part).map(|gap| note(&gap.why)).collect()
}

/// Renders a list, or the sentence `empty` if there are no rows.
fn list<T>(class: &str, rows: &[T], empty: &str, row: impl Fn(&T) -> Html) -> Html {
    if rows.is_empty() {
        return html!("<p class='empty'>{}</p>", empty);
    }
    html!("<ol class='list {}'>{}</ol>", class, rows.iter().map(row).collect::<Html>())
}

fn note_of_more(shown: usize, among: i64) -> Option<Html> {
    let more = among - shown as i64;
    (more > 0)
        .then(|| html!("<p class='small'>These have the most dead letters. Not shown: {} more.</p>", more))
}

fn meter(count: i64, most: i64) -> Html {
    let width = (100.0 * count as f64 / most.max(1) as f64).max(1.0);
    html!(
        "<svg class='meter' height='4' aria-hidden='true'><rect width='{}%' height='4' rx='2'/></svg>",
        width
    )
}

fn timeline(incident: &Incident, clock: Clock) -> Html {
    let changes: Vec<_> = incident
        .changes
        .iter()
        .flatten()
        .filter(|change| change.done > 0)
        .map(|change| change.started_at)
        .collect();
    let figure = |part: Part, title: &str, about: &str, layers: Vec<Layer<'_>>| {
        html!(
            "<figure><figcaption><h3>{}</h3><p class='small'>{}</p></figcaption>{}{}</figure>\n",
            title,
            about,
            gaps(incident, part),
            chart(&incident.window, &layers, &changes, clock),
        )
    };
    let deaths = incident.deaths.iter().flat_map(|deaths| {
        [
            Layer { name: "not recovered", colour: "red", series: &deaths.not_recovered },
            Layer { name: "recovered", colour: "pale", series: &deaths.recovered },
        ]
    });
    let stuck =
        incident.stuck.iter().map(|stuck| Layer { name: "stuck", colour: "amber", series: &stuck.series });
    let backlog = incident.backlog.iter().map(|(table, series)| match table {
        WorkTable::Outbox => Layer { name: "outbox", colour: "blue", series },
        WorkTable::Inbox => Layer { name: "inbox", colour: "teal", series },
        WorkTable::Perspective => Layer { name: "projections", colour: "pale", series },
    });
    html!(
        "<p class='about'>The database keeps no history of stuck streams or of the backlog. Those two charts show \
         only what still waits now, so the incident may have been larger.</p>{}{}{}",
        figure(
            Part::DeadLetters,
            "Dead letters",
            "By when they died. One that was put back may count as recovered only once it has run. Deleted ones are missing.",
            deaths.collect()
        ),
        figure(
            Part::StuckStreams,
            "Streams that are still stuck",
            "By when their first waiting message was stored. They may have become stuck later.",
            stuck.collect()
        ),
        figure(
            Part::Backlog,
            "Backlog: messages that are still not processed",
            "By when they were stored. Running, scheduled and parked messages are included.",
            backlog.collect()
        ),
    )
}

fn errors(incident: &Incident, clock: Clock) -> Html {
    let Some(errors) = &incident.errors else { return gaps(incident, Part::Errors) };
    let most = errors.rows.iter().map(|group| group.count).max().unwrap_or(0);
    let row = |group: &ErrorGroup| {
        let text = if group.error.is_empty() { "No error text" } else { short_error(&group.error) };
        let waiting = counted(group.needs_you, "waits for a decision", "wait for a decision");
        html!(
            "<li><div><b class='count'>{}</b>{}</div><div><p>{}</p><p class='small'>{}{} to {}{}</p>\
             <code class='command quiet'>{}</code></div></li>\n",
            group.count,
            meter(group.count, most),
            text,
            (group.needs_you > 0).then(|| html!("<span class='tag warning'>{}</span> ", waiting)),
            clock.short(group.first_seen),
            clock.short(group.last_seen),
            group.signature.as_ref().map(|signature| html!(" · signature <code>{}</code>", signature)),
            group.command,
        )
    };
    html!(
        "<p class='about'>Dead letters by error signature. Ids, numbers and quoted values are taken out.</p>{}{}",
        list("errors", &errors.rows, "No dead letters were found in this time.", row),
        note_of_more(errors.rows.len(), errors.among),
    )
}

fn customers(incident: &Incident) -> Html {
    html!(
        "<p class='about'>Whose messages became dead letters, as the scope of each message says.</p>{}{}{}",
        gaps(incident, Part::Customers),
        incident.tenants.as_ref().map(|tenants| affected("Tenant", tenants)),
        incident.customers.as_ref().map(|customers| affected("Customer", customers)),
    )
}

fn affected(title: &str, all: &Largest<Affected>) -> Html {
    if all.among == 0 {
        return html!(
            "<p class='empty'>No dead letter of this time names a {} in its scope.</p>",
            title.to_lowercase()
        );
    }
    let most = all.rows.first().map_or(0, |row| row.count);
    let rows = all.rows.iter().map(|row| {
        let name = match (&row.customer, &row.tenant) {
            (Some(customer), Some(tenant)) => {
                html!("<bdi>{}</bdi> <span class='small'>of {}</span>", customer, tenant)
            }
            (Some(name), None) | (None, Some(name)) => html!("<bdi>{}</bdi>", name),
            (None, None) => html!("<span class='small'>without a tenant</span>"),
        };
        html!(
            "<tr><td>{}{}</td><td>{}</td><td>{}</td></tr>\n",
            name,
            meter(row.count, most),
            row.count,
            row.not_recovered
        )
    });
    let named = all.rows.iter().filter(|row| row.tenant.is_some() || row.customer.is_some()).count();
    html!(
        "{}{}",
        table([title, "Dead letters", "Not recovered"], rows.collect()),
        note_of_more(named, all.among)
    )
}

fn table(headings: [&str; 3], rows: Html) -> Html {
    let headings: Html = headings.iter().map(|heading| html!("<th>{}</th>", heading)).collect();
    html!("<table><thead><tr>{}</tr></thead><tbody>{}</tbody></table>", headings, rows)
}

fn money(incident: &Incident) -> Html {
    if incident.money.is_empty() && !incident.lacks(Part::Money) {
        return html!(
            "<p class='empty'>No dead letters were found in this time, and all sagas have ended.</p>"
        );
    }
    let row = |sum: &Sum| {
        html!(
            "<tr><td><b>{}</b></td><td>{}</td><td>{}</td></tr>",
            summary::amount(sum),
            sum.counted,
            sum.unknown
        )
    };
    let tables = summary::by_source(incident).map(|sums| {
        let title = format!("In {}", summary::source(&sums[0]));
        let unit = if sums[0].saga.is_some() { "Sagas" } else { "Messages" };
        table([title.as_str(), unit, "Without amount"], sums.iter().map(row).collect())
    });
    let about = html!(
        "<p class='about'>This money is affected; it need not be lost. The sums overlap, so do not add them. A message \
         counts once, but one order may have several messages. Sagas count as they stand now, older ones too.</p>"
    );
    html!(
        "{}{}{}",
        (!incident.money.is_empty()).then_some(about),
        tables.collect::<Html>(),
        gaps(incident, Part::Money)
    )
}

fn changes(incident: &Incident, clock: Clock) -> Html {
    let row = |change: &Change| {
        let tags = [
            (change.state != "settled").then(|| ("warning", change.state.clone())),
            change.approval_skipped.then(|| ("critical", "approval skipped".to_owned())),
            change.undone.map(|undone| ("unknown", format!("{undone} taken back since"))),
            change.ticket.clone().map(|ticket| ("unknown", ticket)),
        ];
        let tags = tags
            .into_iter()
            .flatten()
            .map(|(class, text)| html!(" <span class='tag {}'>{}</span>", class, text));
        html!(
            "<li><div class='small'>{}</div><div><p><b>{}</b> by <bdi>{}</bdi>: {}{}</p>\
             <blockquote dir='auto'>{}</blockquote><code class='command quiet'>{}</code></div></li>\n",
            clock.short(change.started_at),
            change.action,
            change.actor,
            change.result,
            tags.collect::<Html>(),
            change.reason,
            change.command,
        )
    };
    html!(
        "<p class='about'>Changes made with this program, by whom and why. Others are not in its record.</p>{}{}",
        incident.changes.as_deref().map(|changes| list(
            "steps",
            changes,
            "No change was recorded in this time.",
            row
        )),
        gaps(incident, Part::Changes),
    )
}

fn tasks(incident: &Incident) -> Html {
    let row = |task: &Task| {
        html!(
            "<li><div><span class='tag {0}'>{0}</span></div><div><p>{1}</p><code class='command'>{2}</code></div></li>\n",
            task.state,
            prose(&task.text),
            task.command,
        )
    };
    html!(
        "<p class='about'>What needs somebody now, whenever it began. Acknowledged checks are left out.</p>{}{}",
        list("steps", incident.needs.as_deref().unwrap_or_default(), &summary::verdict(incident).1, row),
        gaps(incident, Part::Needs),
    )
}
