//! One list with its selection, marks and filter. They follow ids, so a refresh never changes what
//! a key acts on.

use super::keys::TriageSelection;
use super::row::{KeyTarget, ListBand, Section, TriageRow};

/// A line that can be selected.
#[derive(Clone, Copy, Debug)]
pub struct PageLine<'p> {
    pub section: &'p Section,
    /// `None` for the heading.
    pub row: Option<&'p TriageRow>,
}

impl<'p> PageLine<'p> {
    pub fn row(self) -> &'p TriageRow {
        self.row.unwrap_or(&self.section.heading)
    }

    fn id(self) -> LineId {
        (
            self.section.heading.id.clone(),
            self.row.map(|row| row.id.clone()),
        )
    }
}

/// The ids of a section and of one of its rows.
type LineId = (String, Option<String>);

#[derive(Debug, Default)]
pub struct TriagePage {
    pub sections: Vec<Section>,
    /// `None` until the user moves, which selects the first line.
    selected: Option<LineId>,
    filter: String,
    /// How many rows a section shows until it is expanded.
    pub preview: usize,
}

impl TriagePage {
    /// The page that Enter opens.
    pub fn for_row(row: &TriageRow) -> Option<Self> {
        let heading = TriageRow {
            id: row.id.clone(),
            text: row.text.trim().to_owned(),
            ..TriageRow::default()
        };
        let section = Section {
            listing: Some(row.opens.clone()?),
            expanded: true,
            ..Section::new(ListBand::Opened, heading)
        };

        Some(Self {
            sections: vec![section],
            ..Self::default()
        })
    }

    /// Takes new headings. Those that are already shown keep their order and their rows.
    pub fn update(&mut self, sections: Vec<Section>) {
        for section in &mut self.sections {
            if section.band != ListBand::Log {
                section.heading.gone = true;
            }
        }

        let mut next = 0;
        for section in sections {
            let Some(index) = self
                .sections
                .iter()
                .position(|existing| existing.heading.id == section.heading.id)
            else {
                self.sections.insert(next, section);
                next += 1;
                continue;
            };

            let existing = &mut self.sections[index];
            existing.is_current &= existing.heading.text == section.heading.text;
            existing.heading = section.heading;
            existing.critical = section.critical;
            next = next.max(index + 1);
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

        self.selected = self.selection().map(PageLine::id);
    }

    fn matches_filter(&self, section: &Section, row: &TriageRow) -> bool {
        let filter = self.filter.to_lowercase();
        [&section.heading.text, &row.text, &row.facts, &row.extra]
            .iter()
            .any(|text| text.to_lowercase().contains(&filter))
    }

    /// The rows of a section that pass the filter, including those that are folded away.
    fn rows<'p>(&'p self, section: &'p Section) -> impl Iterator<Item = &'p TriageRow> {
        section
            .rows
            .iter()
            .filter(move |row| self.matches_filter(section, row))
    }

    pub fn lines(&self) -> Vec<PageLine<'_>> {
        let mut lines = Vec::new();
        for section in &self.sections {
            let unfolded = section.expanded || !self.filter.is_empty();
            let rows: Vec<PageLine<'_>> = self
                .rows(section)
                .map(|row| PageLine {
                    section,
                    row: Some(row),
                })
                .enumerate()
                .filter(|(index, line)| {
                    unfolded || *index < self.preview || self.selected == Some(line.id())
                })
                .map(|(_, line)| line)
                .collect();
            if !rows.is_empty() || self.matches_filter(section, &section.heading) {
                lines.push(PageLine { section, row: None });
                lines.extend(rows);
            }
        }
        lines
    }

    /// The number of rows of a section that pass the filter.
    pub fn count(&self, section: &Section) -> usize {
        self.rows(section).count()
    }

    pub fn position(&self, lines: &[PageLine<'_>]) -> usize {
        lines
            .iter()
            .position(|line| self.selected == Some(line.id()))
            .unwrap_or(0)
    }

    pub fn selection(&self) -> Option<PageLine<'_>> {
        let lines = self.lines();
        lines.get(self.position(&lines)).copied()
    }

    /// Moves the selection, and removes the rows that are gone.
    pub fn step(&mut self, distance: isize) {
        let lines = self.lines();
        let here = self.position(&lines);
        let present = |line: &&PageLine<'_>| !line.row().gone;
        let before: Vec<_> = lines[..here].iter().rev().filter(present).collect();
        let after: Vec<_> = lines.iter().skip(here + 1).filter(present).collect();
        let (ahead, behind) = if distance < 0 {
            (before, after)
        } else {
            (after, before)
        };
        let next = ahead
            .iter()
            .take(distance.unsigned_abs())
            .next_back()
            .copied();
        let next = next
            .or(lines.get(here).filter(present))
            .or(behind.first().copied());
        self.selected = next.map(|line| line.id());

        self.sections.retain(|section| !section.heading.gone);
        for section in &mut self.sections {
            section.rows.retain(|row| !row.gone);
        }
    }

    pub fn filter(&self) -> &str {
        &self.filter
    }

    /// Hidden rows lose their marks, because keys act only on what is shown.
    pub fn set_filter(&mut self, filter: &str) {
        filter.clone_into(&mut self.filter);
        let lines = self.lines();
        let marked: Vec<LineId> = lines
            .iter()
            .filter(|line| line.row().marked)
            .map(|line| line.id())
            .collect();
        self.selected = lines.get(self.position(&lines)).map(|line| line.id());
        self.set_marks(&marked);
    }

    fn set_marks(&mut self, marked: &[LineId]) {
        for section in &mut self.sections {
            for row in &mut section.rows {
                row.marked = marked.contains(&(section.heading.id.clone(), Some(row.id.clone())));
                section.expanded |= row.marked;
            }
        }
    }

    pub fn marked(&self) -> Vec<PageLine<'_>> {
        self.lines()
            .into_iter()
            .filter(|line| line.row().marked)
            .collect()
    }

    pub fn clear_marks(&mut self) {
        self.set_marks(&[]);
    }

    /// The row itself, or for a heading the rows that it counts.
    fn covered<'p>(&'p self, line: PageLine<'p>) -> Vec<PageLine<'p>> {
        if line.row.is_some() || line.section.listing.is_none() {
            return vec![line];
        }

        let rows: Vec<&TriageRow> = self
            .rows(line.section)
            .filter(|row| !row.gone && row.target != KeyTarget::Nothing)
            .collect();

        // The first row may be a shortcut that overlaps with the others.
        let Some(last) = rows.last().map(|row| &row.target) else {
            return Vec::new();
        };

        let is_counted =
            |row: &&TriageRow| row.target.combines_with(last) || !last.combines_with(last);
        rows.iter()
            .copied()
            .filter(is_counted)
            .map(|row| PageLine {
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
        let markable = |row: &&TriageRow| !row.gone && row.target.combines_with(&row.target);
        let Some(first) = covered.first().and_then(|line| line.row).filter(markable) else {
            return false;
        };

        let kept = self
            .marked()
            .into_iter()
            .filter(|line| line.row().target.combines_with(&first.target));
        let mut marked: Vec<LineId> = kept.map(PageLine::id).collect();
        if covered.iter().all(|line| line.row().marked) {
            marked.retain(|id| covered.iter().all(|line| line.id() != *id));
        } else {
            marked.extend(covered.into_iter().map(PageLine::id));
        }

        self.set_marks(&marked);
        true
    }

    pub fn toggle_expanded(&mut self) {
        let Some((id, _)) = self.selection().map(PageLine::id) else {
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
    pub fn chosen(&self) -> TriageSelection<'_> {
        let mut chosen = TriageSelection::default();
        let mut lines = self.marked();
        if lines.is_empty()
            && let Some(line) = self.selection().filter(|line| !line.row().gone)
        {
            chosen.is_heading = line.row.is_none();
            chosen.check = line.section.check;
            lines = self.covered(line);
        }

        chosen.targets = lines.into_iter().map(|line| &line.row().target).collect();
        chosen
    }
}
