//! Renders a stacked bar chart over time, as inline SVG.
//!
//! Widths are percentages and there is no `viewBox`, so the bars fit any screen while the labels
//! keep their size.

use super::html::{Html, Markup, html};
use super::time_format::ReportZone;
use crate::base::duration::format_exact;
use crate::base::instant::Instant;
use crate::base::time_window::{PeriodCounts, TimeWindow};

/// The y coordinate of the time axis, in pixels.
const AXIS_Y: f64 = 132.0;
/// The height of the highest bar, in pixels.
const MAX_BAR_HEIGHT: f64 = 110.0;
/// The maximum number of labels on the time axis.
const MAX_LABELS: u64 = 6;
/// The gap between bars and their minimum width, as percentages of the chart's width.
const BAR_GAP: f64 = 0.4;
const MIN_BAR_WIDTH: f64 = 0.5;
/// The height of the lowest bar, in pixels.
const MIN_BAR_HEIGHT: f64 = 1.5;
const SECONDS_PER_DAY: u64 = 86_400;

/// One series of a stacked chart.
pub(super) struct ChartLayer<'a> {
    pub name: &'static str,
    /// The CSS class that colours the bars.
    pub colour: &'static str,
    pub series: &'a PeriodCounts,
}

/// Draws the layers, with a mark at each time of `changes`.
pub(super) fn render_chart(
    window: &TimeWindow,
    layers: &[ChartLayer<'_>],
    changes: &[Instant],
    zone: ReportZone,
) -> Html {
    if layers.is_empty() {
        return Html::default();
    }

    let period_total = |period: usize| {
        layers
            .iter()
            .map(|layer| layer.series.periods[period])
            .sum::<i64>()
    };

    // Reversed, so that the earliest of equal peaks wins.
    let peak_period = (0..window.edges.len() - 1)
        .rev()
        .max_by_key(|period| period_total(*period))
        .unwrap_or(0);
    let peak_count = period_total(peak_period);
    if peak_count == 0 {
        return html!(
            "<p class='empty'>None found in this period.{}</p>",
            render_outside_note(layers)
        );
    }

    let caption = html!(
        "Each bar covers {}. The peak is {}, starting at {}.",
        format_exact(window.step),
        peak_count,
        zone.format_short(window.edges[peak_period])
    );
    html!(
        "<ul class='legend'>{0}</ul>\
     <svg class='chart' height='166' role='img' aria-label='{1}'>\
     <line class='grid' x2='100%' y1='{2}' y2='{2}'/>\
     <text y='15'>{3}</text>{4}{5}{6}</svg>\
     <p class='small'>{1}{7}</p>",
        render_legend(layers, changes),
        caption,
        AXIS_Y - MAX_BAR_HEIGHT,
        peak_count,
        render_bars(window, layers, peak_count, zone),
        render_axis(window, zone),
        render_change_marks(window, changes),
        render_outside_note(layers),
    )
}

fn render_legend(layers: &[ChartLayer<'_>], changes: &[Instant]) -> Html {
    let mut entries = Vec::new();
    for layer in layers {
        entries.push(html!(
            "<li><i class='{}'></i>{} <b>{}</b></li>",
            layer.colour,
            layer.name,
            layer.series.total()
        ));
    }
    if !changes.is_empty() {
        entries.push(html!("<li><i class='mark'></i>operator change</li>"));
    }
    entries.into_iter().collect()
}

fn render_change_marks(window: &TimeWindow, changes: &[Instant]) -> Html {
    changes
        .iter()
        .map(|&time| {
            let x = x_percent(window, time);
            html!("<circle cx='{}%' cy='{}' r='3.5'/>", x, AXIS_Y + 9.0)
        })
        .collect()
}

fn x_percent(window: &TimeWindow, time: Instant) -> f64 {
    100.0 * time.since(window.since).unwrap_or_default().as_secs_f64()
        / window.length().as_secs_f64()
}

fn render_bars(
    window: &TimeWindow,
    layers: &[ChartLayer<'_>],
    peak_count: i64,
    zone: ReportZone,
) -> Html {
    let mut bars = Vec::new();
    for (period, edges) in window.edges.windows(2).enumerate() {
        // Bars have a minimum width and height, so that a short period or a small count stays
        // visible.
        let width = (x_percent(window, edges[1]) - x_percent(window, edges[0]) - BAR_GAP)
            .max(MIN_BAR_WIDTH);
        let mut top = AXIS_Y;
        for layer in layers {
            let count = layer.series.periods[period];
            if count <= 0 {
                continue;
            }

            let height = (MAX_BAR_HEIGHT * count as f64 / peak_count as f64).max(MIN_BAR_HEIGHT);
            top -= height;
            bars.push(html!(
                "<rect class='{}' x='{}%' y='{}' width='{}%' height='{}'>\
                 <title>{}: {} {}</title></rect>",
                layer.colour,
                x_percent(window, edges[0]),
                top,
                width,
                height,
                zone.format_short(edges[0]),
                count,
                layer.name,
            ));
        }
    }

    bars.into_iter().collect()
}

fn render_axis(window: &TimeWindow, zone: ReportZone) -> Html {
    let (step, times) = window.round_times(MAX_LABELS, zone.offset(window.since));
    let label = |time: Instant| {
        let is_day = step.as_secs() >= SECONDS_PER_DAY || zone.format(time, "%H%M") == "0000";
        html!(
            "<line x1='{0}%' x2='{0}%' y1='{1}' y2='{2}'/>\
             <text x='{0}%' y='160' text-anchor='middle'>{3}</text>",
            x_percent(window, time),
            AXIS_Y,
            AXIS_Y + 5.0,
            zone.format(time, if is_day { "%-d %b" } else { "%H:%M" }),
        )
    };

    html!(
        "<line x2='100%' y1='{0}' y2='{0}'/>{1}",
        AXIS_Y,
        times.into_iter().map(label).collect::<Html>()
    )
}

/// Renders a note of how many rows were stored before and after the window.
fn render_outside_note(layers: &[ChartLayer<'_>]) -> Html {
    let before: i64 = layers.iter().map(|layer| layer.series.before).sum();
    let after: i64 = layers.iter().map(|layer| layer.series.after).sum();

    [(before, "earlier"), (after, "later")]
        .into_iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, when)| html!(" Not shown (stored {}): {}.", when, count))
        .collect()
}
