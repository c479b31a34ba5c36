//! One list with its selection, marks and filter. They follow ids, so a refresh never changes what
//! a key acts on.

use super::keys::Chosen;
use super::row::{Band, Row, Section, Target};

/// A line that can be selected.
#[derive(Clone, Copy, Debug)]
pub struct Line<'p> {
    pub section: &'p Section,
    /// `None` for the heading.
    pub row: Option<&'p Row>,
}

impl<'p> Line<'p> {
    pub fn row(self) -> &'p Row {
        self.row.unwrap_or(&self.section.heading)
    }

    fn place(self) -> Place {
        (
            self.section.heading.id.clone(),
            self.row.map(|row| row.id.clone()),
        )
    }
}

/// The ids of a section and of one of its rows.
type Place = (String, Option<String>);

#[derive(Debug, Default)]
pub struct Page {
    pub sections: Vec<Section>,
    /// `None` until the user moves, which selects the first line.
    selected: Option<Place>,
    filter: String,
    /// How many rows a section shows until it is expanded.
    pub preview: usize,
}

impl Page {
    /// The page that Enter opens.
    pub fn of(row: &Row) -> Option<Self> {
        let heading = Row {
            id: row.id.clone(),
            text: row.text.trim().to_owned(),
            ..Row::default()
        };
        let section = Section {
            listing: Some(row.opens.clone()?),
            expanded: true,
            ..Section::new(Band::Opened, heading)
        };

        Some(Self {
            sections: vec![section],
            ..Self::default()
        })
    }

    /// Takes new headings. Those that are already shown keep their order and their rows.
    pub fn update(&mut self, sections: Vec<Section>) {
        let sampled = self
            .sections
            .iter_mut()
            .filter(|known| known.band != Band::Log);
        sampled.for_each(|known| known.heading.gone = true);

        let mut next = 0;
        for section in sections {
            let Some(at) = self
                .sections
                .iter()
                .position(|known| known.heading.id == section.heading.id)
            else {
                self.sections.insert(next, section);
                next += 1;
                continue;
            };

            let known = &mut self.sections[at];
            known.is_current &= known.heading.text == section.heading.text;
            known.heading = section.heading;
            known.critical = section.critical;
            next = next.max(at + 1);
        }

        self.sections.sort_by_key(|section| section.band);
        for section in self
            .sections
            .iter_mut()
            .filter(|section| section.heading.gone)
        {
            section.update_rows(Vec::new());
            section.is_current = false;
        }

        self.selected = self.selection().map(Line::place);
    }

    fn passes(&self, section: &Section, row: &Row) -> bool {
        let filter = self.filter.to_lowercase();
        [&section.heading.text, &row.text, &row.facts, &row.extra]
            .iter()
            .any(|text| text.to_lowercase().contains(&filter))
    }

    /// The rows of a section that pass the filter, including those that are folded away.
    fn rows<'p>(&'p self, section: &'p Section) -> impl Iterator<Item = &'p Row> {
        section
            .rows
            .iter()
            .filter(move |row| self.passes(section, row))
    }

    pub fn lines(&self) -> Vec<Line<'_>> {
        let mut lines = Vec::new();
        for section in &self.sections {
            let unfolded = section.expanded || !self.filter.is_empty();
            let rows = self
                .rows(section)
                .map(|row| Line {
                    section,
                    row: Some(row),
                })
                .enumerate();

            let is_shown = |(index, line): &(usize, Line<'_>)| {
                unfolded || *index < self.preview || self.selected == Some(line.place())
            };
            let rows: Vec<Line<'_>> = rows.filter(is_shown).map(|(_, line)| line).collect();
            if !rows.is_empty() || self.passes(section, &section.heading) {
                lines.push(Line { section, row: None });
                lines.extend(rows);
            }
        }
        lines
    }

    /// The number of rows of a section that pass the filter.
    pub fn count(&self, section: &Section) -> usize {
        self.rows(section).count()
    }

    pub fn position(&self, lines: &[Line<'_>]) -> usize {
        lines
            .iter()
            .position(|line| self.selected == Some(line.place()))
            .unwrap_or(0)
    }

    pub fn selection(&self) -> Option<Line<'_>> {
        let lines = self.lines();
        lines.get(self.position(&lines)).copied()
    }

    /// Moves the selection, and removes the rows that are gone.
    pub fn step(&mut self, by: isize) {
        let lines = self.lines();
        let here = self.position(&lines);
        let present = |line: &&Line<'_>| !line.row().gone;
        let before: Vec<_> = lines[..here].iter().rev().filter(present).collect();
        let after: Vec<_> = lines.iter().skip(here + 1).filter(present).collect();
        let (ahead, behind) = if by < 0 {
            (before, after)
        } else {
            (after, before)
        };
        let next = ahead.iter().take(by.unsigned_abs()).next_back().copied();
        let next = next
            .or(lines.get(here).filter(present))
            .or(behind.first().copied());
        self.selected = next.map(|line| line.place());
        self.sections.retain(|section| !section.heading.gone);

        self.sections
            .iter_mut()
            .for_each(|section| section.rows.retain(|row| !row.gone));
    }

    pub fn filter(&self) -> &str {
        &self.filter
    }

    /// Hidden rows lose their marks, because keys act only on what is shown.
    pub fn set_filter(&mut self, filter: &str) {
        filter.clone_into(&mut self.filter);
        let lines = self.lines();
        let marked: Vec<Place> = lines
            .iter()
            .filter(|line| line.row().marked)
            .map(|line| line.place())
            .collect();
        self.selected = lines.get(self.position(&lines)).map(|line| line.place());
        self.set_marks(&marked);
    }

    fn set_marks(&mut self, marked: &[Place]) {
        for section in &mut self.sections {
            for row in &mut section.rows {
                row.marked = marked.contains(&(section.heading.id.clone(), Some(row.id.clone())));
                section.expanded |= row.marked;
            }
        }
    }

    pub fn marked(&self) -> Vec<Line<'_>> {
        self.lines()
            .into_iter()
            .filter(|line| line.row().marked)
            .collect()
    }

    pub fn clear_marks(&mut self) {
        self.set_marks(&[]);
    }

    /// The row itself, or for a heading the rows that it counts.
    fn covered<'p>(&'p self, line: Line<'p>) -> Vec<Line<'p>> {
        if line.row.is_some() || line.section.listing.is_none() {
            return vec![line];
        }

        let rows: Vec<&Row> = self
            .rows(line.section)
            .filter(|row| !row.gone && row.target != Target::Nothing)
            .collect();

        // The first row may be a shortcut that overlaps with the others.
        let Some(last) = rows.last().map(|row| &row.target) else {
            return Vec::new();
        };

        let is_counted = |row: &&Row| row.target.combines_with(last) || !last.combines_with(last);
        rows.iter()
            .copied()
            .filter(is_counted)
            .map(|row| Line {
                row: Some(row),
                ..line
            })
            .collect()
    }

    /// Marks or unmarks the selection. Marks on another kind of row are dropped. Returns false if
    /// it can't be marked.
    pub fn toggle_mark(&mut self) -> bool {
        let covered = self
            .selection()
            .map(|line| self.covered(line))
            .unwrap_or_default();
        let markable = |row: &&Row| !row.gone && row.target.combines_with(&row.target);
        let Some(first) = covered.first().and_then(|line| line.row).filter(markable) else {
            return false;
        };

        let kept = self
            .marked()
            .into_iter()
            .filter(|line| line.row().target.combines_with(&first.target));
        let mut marked: Vec<Place> = kept.map(Line::place).collect();
        if covered.iter().all(|line| line.row().marked) {
            marked.retain(|place| covered.iter().all(|line| line.place() != *place))
        } else {
            marked.extend(covered.into_iter().map(Line::place))
        }

        self.set_marks(&marked);
        true
    }

    pub fn toggle_expanded(&mut self) {
        let Some((id, _)) = self.selection().map(Line::place) else {
            return;
        };

        for section in self
            .sections
            .iter_mut()
            .filter(|section| section.heading.id == id)
        {
            section.expanded = !section.expanded || section.rows.iter().any(|row| row.marked);
        }
    }

    /// What a key acts on: the marked rows, or else the selection.
    pub fn chosen(&self) -> Chosen<'_> {
        let marked = self.marked();
        let selection = self.selection().filter(|line| !line.row().gone);
        let is_heading = marked.is_empty() && selection.is_some_and(|line| line.row.is_none());
        let check = selection
            .filter(|_| marked.is_empty())
            .and_then(|line| line.section.check);
        let lines = if marked.is_empty() {
            selection.map(|line| self.covered(line)).unwrap_or_default()
        } else {
            marked
        };

        Chosen {
            targets: lines.into_iter().map(|line| &line.row().target).collect(),
            is_heading,
            check,
            last_change: None,
        }
    }
}
