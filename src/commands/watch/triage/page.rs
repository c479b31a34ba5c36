//! One page of the triage screen, with its selection, marks and filter.
//!
//! The selection and marks refer to rows by id, so a refresh never changes what a key acts on.

use super::keys::TriageSelection;
use super::row::{KeyTarget, ListBand, Section, TriageRow};

/// A line that can be selected.
#[derive(Clone, Copy, Debug)]
pub struct PageLine<'p> {
    pub section: &'p Section,
    /// The row, or `None` if this line is the section's heading.
    pub row: Option<&'p TriageRow>,
}

impl<'p> PageLine<'p> {
    /// The row or heading that this line shows.
    pub fn row(self) -> &'p TriageRow {
        self.row.unwrap_or(&self.section.heading)
    }

    fn id(self) -> LineId {
        LineId {
            section: self.section.heading.id.clone(),
            row: self.row.map(|row| row.id.clone()),
        }
    }
}

/// Identifies a [`PageLine`] across refreshes.
#[derive(Debug, PartialEq)]
struct LineId {
    section: String,
    row: Option<String>,
}

#[derive(Debug, Default)]
pub struct TriagePage {
    pub sections: Vec<Section>,
    /// The selected line. `None` selects the first line.
    selected: Option<LineId>,
    filter: String,
    /// How many rows a section shows until it is expanded.
    pub collapsed_row_count: usize,
}

impl TriagePage {
    /// Creates the page that Enter opens on `row`, if the row has one.
    pub fn for_row(row: &TriageRow) -> Option<Self> {
        let heading = TriageRow {
            id: row.id.clone(),
            text: row.text.trim().to_owned(),
            ..TriageRow::default()
        };
        let section = Section {
            listing: Some(row.opens.clone()?),
            is_expanded: true,
            ..Section::new(ListBand::Opened, heading)
        };

        Some(Self {
            sections: vec![section],
            ..Self::default()
        })
    }

    /// Merges in the sections of a new sample. Existing sections keep their order and rows, and
    /// missing ones are flagged as gone.
    pub fn update_sections(&mut self, sections: Vec<Section>) {
        for section in &mut self.sections {
            if section.band != ListBand::Log {
                section.heading.is_gone = true;
            }
        }

        let mut insert_index = 0;
        for section in sections {
            let Some(index) = self
                .sections
                .iter()
                .position(|existing| existing.heading.id == section.heading.id)
            else {
                self.sections.insert(insert_index, section);
                insert_index += 1;
                continue;
            };

            let existing = &mut self.sections[index];
            existing.is_current &= existing.heading.text == section.heading.text;
            existing.heading = section.heading;
            existing.is_critical = section.is_critical;
            insert_index = insert_index.max(index + 1);
        }

        self.sections.sort_by_key(|section| section.band);
        for section in self
            .sections
            .iter_mut()
            .filter(|section| section.heading.is_gone)
        {
            section.update_rows(Vec::new());
            section.is_current = false;
        }

        self.selected = self.selected_line().map(PageLine::id);
    }

    fn matches_filter(&self, section: &Section, row: &TriageRow) -> bool {
        let filter = self.filter.to_lowercase();
        [
            &section.heading.text,
            &row.text,
            &row.facts,
            &row.wide_facts,
        ]
        .iter()
        .any(|text| text.to_lowercase().contains(&filter))
    }

    /// The rows of a section that pass the filter, including those that are folded away.
    fn filtered_rows<'p>(&'p self, section: &'p Section) -> impl Iterator<Item = &'p TriageRow> {
        section
            .rows
            .iter()
            .filter(move |row| self.matches_filter(section, row))
    }

    /// The visible lines, from top to bottom.
    pub fn lines(&self) -> Vec<PageLine<'_>> {
        let mut lines = Vec::new();
        for section in &self.sections {
            let is_unfolded = section.is_expanded || !self.filter.is_empty();
            let rows: Vec<PageLine<'_>> = self
                .filtered_rows(section)
                .map(|row| PageLine {
                    section,
                    row: Some(row),
                })
                .enumerate()
                .filter(|(index, line)| {
                    is_unfolded
                        || *index < self.collapsed_row_count
                        || self.selected == Some(line.id())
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
    pub fn count_filtered_rows(&self, section: &Section) -> usize {
        self.filtered_rows(section).count()
    }

    /// The index of the selected line in `lines`.
    pub fn selected_index(&self, lines: &[PageLine<'_>]) -> usize {
        lines
            .iter()
            .position(|line| self.selected == Some(line.id()))
            .unwrap_or(0)
    }

    pub fn selected_line(&self) -> Option<PageLine<'_>> {
        let lines = self.lines();
        lines.get(self.selected_index(&lines)).copied()
    }

    /// Moves the selection, and removes the rows that are gone.
    pub fn move_selection(&mut self, distance: isize) {
        let lines = self.lines();
        let current = self.selected_index(&lines);
        let is_present = |line: &&PageLine<'_>| !line.row().is_gone;
        let before: Vec<_> = lines[..current].iter().rev().filter(is_present).collect();
        let after: Vec<_> = lines.iter().skip(current + 1).filter(is_present).collect();
        let (ahead, behind) = if distance < 0 {
            (before, after)
        } else {
            (after, before)
        };
        let furthest_ahead = ahead
            .iter()
            .take(distance.unsigned_abs())
            .next_back()
            .copied();
        self.selected = furthest_ahead
            .or(lines.get(current).filter(is_present))
            .or(behind.first().copied())
            .map(|line| line.id());

        self.sections.retain(|section| !section.heading.is_gone);
        for section in &mut self.sections {
            section.rows.retain(|row| !row.is_gone);
        }
    }

    pub fn filter(&self) -> &str {
        &self.filter
    }

    /// Sets the filter. Rows that it hides lose their marks, because keys act only on visible rows.
    pub fn set_filter(&mut self, filter: &str) {
        filter.clone_into(&mut self.filter);
        let lines = self.lines();
        let marked: Vec<LineId> = lines
            .iter()
            .filter(|line| line.row().is_marked)
            .map(|line| line.id())
            .collect();
        self.selected = lines.get(self.selected_index(&lines)).map(|line| line.id());
        self.set_marks(&marked);
    }

    fn set_marks(&mut self, marked: &[LineId]) {
        for section in &mut self.sections {
            for row in &mut section.rows {
                row.is_marked = marked.contains(&LineId {
                    section: section.heading.id.clone(),
                    row: Some(row.id.clone()),
                });
                section.is_expanded |= row.is_marked;
            }
        }
    }

    pub fn marked_lines(&self) -> Vec<PageLine<'_>> {
        self.lines()
            .into_iter()
            .filter(|line| line.row().is_marked)
            .collect()
    }

    pub fn clear_marks(&mut self) {
        self.set_marks(&[]);
    }

    /// The lines that a key acts on when `line` is selected: the line itself, or the rows under it
    /// if it is a heading.
    fn target_lines<'p>(&'p self, line: PageLine<'p>) -> Vec<PageLine<'p>> {
        if line.row.is_some() || line.section.listing.is_none() {
            return vec![line];
        }

        let rows: Vec<&TriageRow> = self
            .filtered_rows(line.section)
            .filter(|row| !row.is_gone && row.target != KeyTarget::Nothing)
            .collect();

        // The first row may be the group of transient errors, which overlaps the other groups, so
        // the last row determines which kind of row is counted.
        let Some(last) = rows.last().map(|row| &row.target) else {
            return Vec::new();
        };

        let is_counted = |row: &&TriageRow| row.target.combines_with(last) || !last.is_markable();
        rows.iter()
            .copied()
            .filter(is_counted)
            .map(|row| PageLine {
                row: Some(row),
                ..line
            })
            .collect()
    }

    /// Marks or unmarks the selection, and unmarks rows of any other kind. Returns false if the
    /// selection can't be marked.
    pub fn toggle_mark(&mut self) -> bool {
        let targets = self
            .selected_line()
            .map(|line| self.target_lines(line))
            .unwrap_or_default();
        let is_markable = |row: &&TriageRow| !row.is_gone && row.target.is_markable();
        let Some(first) = targets
            .first()
            .and_then(|line| line.row)
            .filter(is_markable)
        else {
            return false;
        };

        let kept = self
            .marked_lines()
            .into_iter()
            .filter(|line| line.row().target.combines_with(&first.target));
        let mut marked: Vec<LineId> = kept.map(PageLine::id).collect();
        if targets.iter().all(|line| line.row().is_marked) {
            marked.retain(|id| targets.iter().all(|line| line.id() != *id));
        } else {
            marked.extend(targets.into_iter().map(PageLine::id));
        }

        self.set_marks(&marked);
        true
    }

    /// Expands or collapses the selected section. A section with marked rows stays expanded.
    pub fn toggle_expanded(&mut self) {
        let Some(selected) = self.selected_line().map(PageLine::id) else {
            return;
        };

        for section in self
            .sections
            .iter_mut()
            .filter(|section| section.heading.id == selected.section)
        {
            section.is_expanded =
                !section.is_expanded || section.rows.iter().any(|row| row.is_marked);
        }
    }

    /// Collects the targets for a key: the marked rows, or else the selected line.
    pub fn key_targets(&self) -> TriageSelection<'_> {
        let mut selection = TriageSelection::default();
        let mut lines = self.marked_lines();
        if lines.is_empty()
            && let Some(line) = self.selected_line().filter(|line| !line.row().is_gone)
        {
            selection.is_heading = line.row.is_none();
            selection.check = line.section.check;
            lines = self.target_lines(line);
        }

        selection.targets = lines.into_iter().map(|line| &line.row().target).collect();
        selection
    }
}
