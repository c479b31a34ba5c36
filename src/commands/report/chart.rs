//! Stacked bars over time, as inline SVG.
//!
//! Widths are percentages and there is no `viewBox`, so the bars fit any screen while the labels
//! keep their size.

use super::html::{Html, Markup, html};
use super::time_format::Clock;
use crate::base::duration::exact;
use crate::base::instant::Instant;
use crate::base::time_window::{Series, Window};

/// The y of the time axis, and the height of the highest bar, in pixels.
const AXIS: f64 = 132.0;
const HEIGHT: f64 = 110.0;
/// The most labels on the time axis.
const LABELS: u64 = 6;

pub(super) struct Layer<'a> {
    pub name: &'static str,
    /// A class of the style sheet.
    pub colour: &'static str,
    pub series: &'a Series,
}

/// Draws the layers, with a mark at each time of `changes`.
pub(super) fn chart(
    window: &Window,
    layers: &[Layer<'_>],
    changes: &[Instant],
    clock: Clock,
) -> Html {
    if layers.is_empty() {
        return Html::default();
    }

    let sum = |period: usize| {
        layers
            .iter()
            .map(|layer| layer.series.periods[period])
            .sum::<i64>()
    };

    let peak = (0..window.edges.len() - 1)
        .rev()
        .max_by_key(|period| sum(*period))
        .unwrap_or(0);
    let most = sum(peak);
    if most == 0 {
        return html!(
            "<p class='empty'>None found in this period.{}</p>",
            outside(layers)
        );
    }

    let keys: Html = layers
        .iter()
        .map(|layer| {
            html!(
                "<li><i class='{}'></i>{} <b>{}</b></li>",
                layer.colour,
                layer.name,
                layer.series.total()
            )
        })
        .collect();

    let marks: Html = changes
        .iter()
        .map(|time| {
            html!(
                "<circle cx='{}%' cy='{}' r='3.5'/>",
                x(window, *time),
                AXIS + 9.0
            )
        })
        .collect();

    html!(
        "<ul class='legend'>{0}{1}</ul><svg class='chart' height='166' role='img' \
         aria-label='{2}'><line class='grid' x2='100%' y1='{3}' y2='{3}'/><text \
         y='15'>{4}</text>{5}{6}{7}</svg><p class='small'>{2}{8}</p>",
        keys,
        (!changes.is_empty()).then(|| html!("<li><i class='mark'></i>operator change</li>")),
        html!(
            "Each bar covers {}. The peak is {}, starting at {}.",
            exact(window.step),
            most,
            clock.short(window.edges[peak])
        ),
        AXIS - HEIGHT,
        most,
        bars(window, layers, most, clock),
        axis(window, clock),
        marks,
        outside(layers),
    )
}

fn x(window: &Window, time: Instant) -> f64 {
    100.0 * time.since(window.since).unwrap_or_default().as_secs_f64()
        / window.length().as_secs_f64()
}

fn bars(window: &Window, layers: &[Layer<'_>], most: i64, clock: Clock) -> Html {
    let mut bars = Vec::new();
    for (period, edges) in window.edges.windows(2).enumerate() {
        // Bars have a minimum width and height, so that a short period or a small count stays
        // visible.
        let width = (x(window, edges[1]) - x(window, edges[0]) - 0.4).max(0.5);
        let mut top = AXIS;
        for layer in layers
            .iter()
            .filter(|layer| layer.series.periods[period] > 0)
        {
            let count = layer.series.periods[period];
            let height = (HEIGHT * count as f64 / most as f64).max(1.5);
            top -= height;
            bars.push(html!(
                "<rect class='{}' x='{}%' y='{}' width='{}%' height='{}'><title>{}: {} \
                 {}</title></rect>",
                layer.colour,
                x(window, edges[0]),
                top,
                width,
                height,
                clock.short(edges[0]),
                count,
                layer.name,
            ));
        }
    }

    bars.into_iter().collect()
}

fn axis(window: &Window, clock: Clock) -> Html {
    let (step, times) = window.round_times(LABELS, clock.offset(window.since));
    let label = |time: Instant| {
        let is_day = step.as_secs() >= 86_400 || clock.format(time, "%H%M") == "0000";
        html!(
            "<line x1='{0}%' x2='{0}%' y1='{1}' y2='{2}'/><text x='{0}%' y='160' \
             text-anchor='middle'>{3}</text>",
            x(window, time),
            AXIS,
            AXIS + 5.0,
            clock.format(time, if is_day { "%-d %b" } else { "%H:%M" }),
        )
    };

    html!(
        "<line x2='100%' y1='{0}' y2='{0}'/>{1}",
        AXIS,
        times.into_iter().map(label).collect::<Html>()
    )
}

fn outside(layers: &[Layer<'_>]) -> Html {
    let before: i64 = layers.iter().map(|layer| layer.series.before).sum();
    let after: i64 = layers.iter().map(|layer| layer.series.after).sum();
    let sides = [(before, "earlier"), (after, "later")]
        .into_iter()
        .filter(|(count, _)| *count > 0);

    sides
        .map(|(count, when)| html!(" Not shown (stored {}): {}.", when, count))
        .collect()
}
