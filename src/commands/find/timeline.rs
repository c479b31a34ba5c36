//! Draws the messages that `find` has found as one story, in the order in which they happened.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use uuid::Uuid;

use super::group::{GroupKind, HitState};
use super::screen::{Line, name_state};
use crate::base::text::counted;
use crate::domain::diagnosis::describe_queue;
use crate::domain::work_row::WorkState;
use crate::output::format::{Entry, Layout, Screen, Text, Tone, short_type};
use crate::reporting::error_cells::short_headline;
use crate::store::service::messages::search::{SearchHit, SearchPlace};

/// With more streams or messages, the text is not about one thing, and counts say more.
const MAX_STREAMS: usize = 3;
const MAX_MESSAGES: usize = 60;

struct Moment<'l> {
    hit: &'l SearchHit,
    place: SearchPlace,
    state: HitState,
}

pub(super) struct Timeline<'l>(Vec<Moment<'l>>);

impl<'l> Timeline<'l> {
    /// Returns `None` if the hits don't make a story.
    pub fn new(lines: &'l [Line], layout: &Layout) -> Option<Self> {
        let mut moments = Vec::new();
        for line in lines {
            if let GroupKind::Rows(place, _) = line.group.kind {
                let hits = line.group.hits().iter().zip(&line.group.states);
                moments.extend(hits.map(|(hit, &state)| Moment { hit, place, state }));
            }
        }

        let streams = BTreeSet::from_iter(moments.iter().map(|moment| moment.hit.stream_id));
        let is_story = (2..=MAX_MESSAGES).contains(&moments.len())
            && streams.len() <= MAX_STREAMS
            && !streams.contains(&None)
            && !layout.has_several_services;

        // A waiting message is often a stored event too.
        let queued = moments.iter().filter(|it| it.place != SearchPlace::Events);
        let queued: BTreeSet<Uuid> = queued.map(|moment| moment.hit.id).collect();
        moments.retain(|it| it.place != SearchPlace::Events || !queued.contains(&it.hit.id));
        moments.sort_by_key(|moment| (moment.hit.created_at, moment.hit.id));
        is_story.then_some(Self(moments))
    }

    pub fn message_count(&self) -> usize {
        self.0.len()
    }

    /// Draws at most `max_lines` lines. What needs attention is left out last.
    pub fn draw(&self, max_lines: usize, layout: &Layout) -> Screen {
        let mut shown = Vec::from_iter(self.0.iter().enumerate());
        if shown.len() > max_lines {
            shown.sort_by_key(|(index, moment)| Reverse((moment.importance(), *index)));
            shown.truncate(max_lines - 1);
            shown.sort_by_key(|(index, _)| *index);
        }

        let mut screen = Screen::default();
        screen.entries(shown.iter().map(|(_, moment)| moment.to_entry(layout)));
        let omitted_count = self.0.len() - shown.len();
        if omitted_count > 0 {
            let omitted = counted(omitted_count, "other message is", "other messages are");
            screen.line(Text::muted(format!(
                "{omitted} not shown. Use --wide to see all."
            )));
        }
        screen
    }
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Importance {
    Finished,
    Waiting,
    NeedsAttention,
}

impl Moment<'_> {
    fn importance(&self) -> Importance {
        match self.state {
            HitState::Stored => Importance::Finished,
            HitState::DeadLetter(state) if state.is_closed() => Importance::Finished,
            HitState::Queued(WorkState::Waiting | WorkState::Leased) => Importance::Waiting,
            _ => Importance::NeedsAttention,
        }
    }

    fn to_entry(&self, layout: &Layout) -> Entry {
        let hit = self.hit;
        let state = name_state(self.state, 1);
        let status = match self.place.table() {
            Some(table) => format!("{state} in {}", describe_queue(table, None)),
            None if self.place == SearchPlace::Events => state.to_owned(),
            None => format!("dead letter {}, {state}", hit.id),
        };

        let tone = match self.importance() {
            Importance::Finished => Some(Tone::Muted),
            Importance::Waiting => None,
            Importance::NeedsAttention => Some(Tone::Warning),
        };
        let error = hit.error.as_deref().filter(|_| tone == Some(Tone::Warning));
        let error = error.map(|error| Text::data(short_headline(error)).one_line());

        let name = hit.message_type.as_deref().map(short_type);
        Entry::new(Text::muted(layout.format_past(hit.created_at)))
            .cell(Text::data(name.unwrap_or_default()))
            .cell(Text::from(status).toned(tone))
            .details(error)
    }
}
