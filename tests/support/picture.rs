//! Draws captured terminal screens as an SVG picture or animation.
//!
//! Every run of text has its own position, and borders are lines, so that the picture doesn't depend
//! on the reader's fonts.

use std::fmt::Write;

const CELL_WIDTH: u32 = 8;
const CELL_HEIGHT: u32 = 18;
const MARGIN: u32 = 12;

const BACKGROUND: &str = "#161b22";
const FOREGROUND: &str = "#e6edf3";
const DIM: &str = "#9aa4af";
/// The eight basic colours. Each has a contrast of more than 7:1 with the background.
const PALETTE: [&str; 8] = [
    DIM, "#ff948c", "#6fdd8b", "#f0c755", "#79c0ff", "#d2a8ff", "#62d8e0", FOREGROUND,
];

/// A screen, and the number of seconds for which an animation shows it.
pub struct Scene {
    pub screen: vt100::Screen,
    pub seconds: f64,
}

/// Draws the scenes one after another, in a loop. A single scene makes a still picture.
pub fn render_svg(scenes: &[Scene]) -> String {
    let (rows, columns) = scenes[0].screen.size();
    let width = u32::from(columns) * CELL_WIDTH + 2 * MARGIN;
    let height = u32::from(rows) * CELL_HEIGHT + 2 * MARGIN;

    // Most rows are the same in several scenes, so each is defined once.
    let mut definitions: Vec<String> = Vec::new();
    let mut film = String::new();
    for (index, scene) in (0_u32..).zip(scenes) {
        for row in 0..rows {
            let drawing = draw_row(&scene.screen, row);
            let id = definitions.iter().position(|known| *known == drawing);
            let id = id.unwrap_or_else(|| {
                definitions.push(drawing);
                definitions.len() - 1
            });

            let y = index * height + MARGIN + u32::from(row) * CELL_HEIGHT;
            write!(film, r##"<use href="#r{id}" y="{y}"/>"##).unwrap();
        }
        film.push('\n');
    }

    let definitions = definitions.iter().enumerate();
    let definitions: String = definitions
        .map(|(id, row)| format!("<g id=\"r{id}\">{row}</g>\n"))
        .collect();
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" xml:space=\"preserve\">\n\
         <style>text{{font:13.3px ui-monospace,Menlo,Consolas,'DejaVu Sans Mono',monospace;\
         white-space:pre}}.b{{font-weight:bold}}path{{fill:none}}{}</style>\n\
         <rect width=\"100%\" height=\"100%\" rx=\"8\" fill=\"{BACKGROUND}\"/>\n\
         <defs>\n{definitions}</defs>\n<g id=\"film\">\n{film}</g>\n</svg>\n",
        animation(scenes, height)
    )
}

/// The style that moves each scene into view in turn.
fn animation(scenes: &[Scene], height: u32) -> String {
    if scenes.len() == 1 {
        return String::new();
    }

    let total: f64 = scenes.iter().map(|scene| scene.seconds).sum();
    let mut elapsed = 0.0;
    let mut keyframes = String::new();
    for (index, scene) in (0_u32..).zip(scenes) {
        let percent = 100.0 * elapsed / total;
        write!(
            keyframes,
            "{percent:.1}%{{transform:translateY(-{}px)}}",
            index * height
        )
        .unwrap();
        elapsed += scene.seconds;
    }

    format!(
        "@keyframes play{{{keyframes}}}@media(prefers-reduced-motion:no-preference)\
         {{#film{{animation:play {total}s step-end infinite}}}}"
    )
}

#[derive(Clone, Copy, PartialEq, Eq)]
struct Ink {
    colour: &'static str,
    is_bold: bool,
    is_reversed: bool,
    is_underlined: bool,
    is_border: bool,
}

impl Ink {
    fn of(cell: &vt100::Cell) -> Self {
        let colour = match cell.fgcolor() {
            vt100::Color::Idx(index) => PALETTE[usize::from(index) % PALETTE.len()],
            _ if cell.dim() => DIM,
            _ => FOREGROUND,
        };

        Self {
            colour,
            is_bold: cell.bold(),
            is_reversed: cell.inverse(),
            is_underlined: cell.underline(),
            is_border: cell.contents().starts_with(['─', '│', '╭', '╮', '╰', '╯']),
        }
    }
}

fn draw_row(screen: &vt100::Screen, row: u16) -> String {
    let (_, columns) = screen.size();
    let cells: Vec<&vt100::Cell> = (0..columns)
        .filter_map(|column| screen.cell(row, column))
        .collect();

    let mut drawing = String::new();
    let mut x = MARGIN;
    for run in cells.chunk_by(|left, right| Ink::of(left) == Ink::of(right)) {
        let ink = Ink::of(run[0]);
        drawing += &if ink.is_border {
            draw_border(run, x, ink)
        } else {
            draw_text(run, x, ink)
        };
        x += run.len() as u32 * CELL_WIDTH;
    }
    drawing
}

fn draw_text(run: &[&vt100::Cell], x: u32, ink: Ink) -> String {
    let Ink { colour, .. } = ink;
    let width = run.len() as u32 * CELL_WIDTH;
    let mut drawing = String::new();
    if ink.is_reversed {
        drawing +=
            &format!(r#"<rect x="{x}" width="{width}" height="{CELL_HEIGHT}" fill="{colour}"/>"#);
    }
    if ink.is_underlined {
        drawing += &format!(r#"<path d="M{x} 16.5h{width}" stroke="{colour}"/>"#);
    }

    let is_blank =
        |cell: &&vt100::Cell| cell.contents().trim().is_empty() && !cell.is_wide_continuation();
    let Some(start) = run.iter().position(|cell| !is_blank(cell)) else {
        return drawing;
    };
    let end = run.iter().rposition(|cell| !is_blank(cell)).unwrap() + 1;

    let visible = run[start..end]
        .iter()
        .filter(|cell| !cell.is_wide_continuation());
    let text: String = visible
        .map(|cell| {
            if cell.has_contents() {
                cell.contents()
            } else {
                " "
            }
        })
        .collect();
    drawing
        + &format!(
            r#"<text x="{}" y="13" textLength="{}" fill="{}"{}>{}</text>"#,
            x + start as u32 * CELL_WIDTH,
            (end - start) as u32 * CELL_WIDTH,
            if ink.is_reversed { BACKGROUND } else { colour },
            if ink.is_bold { r#" class="b""# } else { "" },
            text.replace('&', "&amp;").replace('<', "&lt;")
        )
}

fn draw_border(run: &[&vt100::Cell], mut x: u32, ink: Ink) -> String {
    let mut path = String::new();
    for same in run.chunk_by(|left, right| left.contents() == "─" && right.contents() == "─") {
        let width = same.len() as u32 * CELL_WIDTH;
        let middle = x + CELL_WIDTH / 2;
        path += &match same[0].contents() {
            "─" => format!("M{x} 9h{width}"),
            "│" => format!("M{middle} 0v18"),
            "╭" => format!("M{middle} 18v-5q0-4 4-4"),
            "╮" => format!("M{middle} 18v-5q0-4-4-4"),
            "╰" => format!("M{middle} 0v5q0 4 4 4"),
            _ => format!("M{middle} 0v5q0 4-4 4"),
        };
        x += width;
    }
    format!(r#"<path d="{path}" stroke="{}"/>"#, ink.colour)
}
