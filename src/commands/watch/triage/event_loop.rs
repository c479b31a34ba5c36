//! The event loop, which decides what to read next and when. Keys never wait for the database.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::board::{Board, BoardFigures, KeyAction};
use super::child::{self, FinishedCommand, TriageLauncher};
use super::reader::{BackgroundReader, ReadResult, ReadTask};
use super::row::{ListBand, RowDetails};
use super::{frame, outline};
use crate::commands::overview;
use crate::commands::watch::pace::SamplePace;
use crate::commands::watch::sample::Sample;
use crate::domain::tables::WorkTable;
use crate::domain::work_row::WorkState;
use crate::error::{Error, ExitStatus, Result};
use crate::health::CheckOptions;
use crate::input::blocking::leave_interrupts_to_child;
use crate::output::terminal::{Console, FullScreen};
use crate::session::context::Context;
use crate::store::cancel;

/// How often the screen is drawn without any event, to keep the age of the data current.
const TICK: Duration = Duration::from_millis(250);
/// The details are read once the selection has rested this long, so that scrolling causes no
/// queries.
const DETAILS_DELAY: Duration = Duration::from_millis(150);
/// A list is read again when its count changes, and otherwise after this time.
const LIST_LIFETIME: Duration = Duration::from_secs(30);
/// How many samples the charts keep: ten minutes at the default interval.
const HISTORY: usize = 120;
/// The timeout for cancelling an abandoned statement.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

pub struct TriageOptions {
    pub checks: CheckOptions,
    pub every: Duration,
    pub samples: Option<u64>,
    pub read_only: bool,
}

pub async fn run(context: &mut Context<'_>, options: TriageOptions) -> Result<ExitStatus> {
    // Take the first sample before opening the screen, so that an error is printed normally.
    let started = Instant::now();
    let sample = Sample::fetch(&mut context.store, &options.checks).await?;
    context.store.forbid_prompts();

    let mut board = new_board(context, &sample, options.read_only);
    let mut console = Console::recording(context.console.layout().clone(), Vec::new());
    let launcher = TriageLauncher::new(context);
    let progress = context.store.progress();

    let mut session = TriageSession {
        background: BackgroundReader::new(context.with_console(&mut console), options.checks),
        pace: SamplePace::new(options.every, started),
        board: &mut board,
        launcher,
        sample,
        samples_left: options.samples.map(|samples| samples - 1),
        sampled_at: Instant::now(),
        listed_at: Instant::now(),
        pressed_at: started,
        finished: Vec::new(),
        logged: BTreeSet::new(),
    };
    session.show_sample();

    let ended = session.run(context.console).await;
    let TriageSession {
        background,
        finished: unlogged,
        ..
    } = session;

    match background.into_store() {
        Some(store) => context.store = store,
        // A dropped query would keep running on the server. Cancel it, but don't keep the user
        // waiting for long.
        None => cancel(&progress, CANCEL_TIMEOUT, &progress.backends()).await,
    }

    for finished in &unlogged {
        let (entry, _) = finished.entry(&[]);
        board.record(entry, None);
    }
    context.console.print(&summary(&board))?;
    ended
}

fn new_board(context: &Context<'_>, sample: &Sample, read_only: bool) -> Board {
    let settings = &context.settings;
    let environment = settings
        .environment_name()
        .map(|name| format!(" ({name})"))
        .unwrap_or_default();
    let title = format!(
        "{} on {}{environment}",
        sample.vitals.service, settings.target.database.value
    );
    let vitals = BoardFigures {
        now: sample.vitals.now,
        instances: String::new(),
        table: Vec::new(),
        is_complete: false,
        trend: VecDeque::new(),
    };

    let mut board = Board::new(title, vitals);
    board.is_production = settings.is_production();
    board.read_only = read_only;
    if let Some(reason) = &settings.reason {
        board.reason = reason.value.clone();
    }
    board
}

/// The log and the postponed work, for the terminal's history and the next shift.
fn summary(board: &Board) -> String {
    let mut text = String::new();
    for (index, row) in board.log().iter().enumerate() {
        let RowDetails::Text(lines) = &row.details else {
            continue;
        };

        if index == 0 {
            text.push_str("Commands that you ran:\n");
        }
        text.push_str(&format!("  {}\n", row.text));
        text.extend(lines.iter().take(2).map(|line| format!("    {line}\n")));
    }

    let on_hold = board
        .home
        .sections
        .iter()
        .filter(|section| section.band == ListBand::OnHold && !section.heading.gone);
    text.extend(on_hold.map(|section| format!("On hold: {}\n", section.heading.text)));
    text
}

struct TriageSession<'s, 'c> {
    board: &'s mut Board,
    background: BackgroundReader<'c>,
    launcher: TriageLauncher,
    pace: SamplePace,
    sample: Sample,
    samples_left: Option<u64>,
    sampled_at: Instant,
    listed_at: Instant,
    pressed_at: Instant,
    /// The commands whose operations have not been looked up yet, oldest first.
    finished: Vec<FinishedCommand>,
    logged: BTreeSet<Uuid>,
}

impl TriageSession<'_, '_> {
    async fn run(&mut self, console: &mut Console) -> Result<ExitStatus> {
        let mut screen = FullScreen::open(console.layout().colour)?;
        while self.samples_left != Some(0) {
            let (width, height) = screen.size();
            self.board.home.preview = frame::preview(height);
            if self.background.is_idle()
                && let Some(request) = self.next_request(width.into())
            {
                self.background.start(request);
            }

            let age = self.sampled_at.elapsed();
            screen.draw(|frame| self.board.hidden_details = frame::draw(frame, self.board, age))?;
            let key = tokio::select! {
                key = screen.key() => key?,
                (answer, took) = self.background.answer() => {
                    self.accept(answer, took);
                    None
                }
                () = tokio::time::sleep(TICK) => None,
            };
            let Some(key) = key else { continue };

            self.pressed_at = Instant::now();
            match self.board.press(key) {
                KeyAction::Nothing => {}
                KeyAction::Quit => break,
                KeyAction::Interrupt => {
                    return Err(Error::new(ExitStatus::Interrupted, "interrupted"));
                }
                KeyAction::Run(words) => {
                    drop(screen);
                    self.run_command(console, words).await?;
                    screen = FullScreen::open(console.layout().colour)?;
                }
            }
        }
        Ok(ExitStatus::Ok)
    }

    async fn run_command(&mut self, console: &mut Console, words: Vec<String>) -> Result<()> {
        let _interrupts = leave_interrupts_to_child();
        console.print(&format!("\n$ {}\n", child::shown(&words)))?;
        let since = self.sample.vitals.now;

        // A read that is under way must end, or its transaction would stay open during the prompt.
        let mut answered = None;
        let exit = {
            let command = async {
                let exit = self.launcher.run(&words).await?;
                FullScreen::pause("\nPress Enter to return to the list ").await?;
                Ok::<_, Error>(exit)
            };
            tokio::pin!(command);

            loop {
                tokio::select! {
                    exit = &mut command => break exit?,
                    answer = self.background.answer() => answered = Some(answer),
                }
            }
        };

        if let Some((answer, took)) = answered {
            self.accept(answer, took);
        }

        // After a cancelled command, the same key must act on the same rows, not on the one under
        // the cursor.
        if matches!(exit, Some(0 | 3)) {
            self.board.page_mut().clear_marks();
        }

        self.finished.push(FinishedCommand { words, exit, since });
        Ok(())
    }

    fn next_request(&mut self, width: usize) -> Option<ReadTask> {
        if let Some(finished) = self.finished.first() {
            return Some(ReadTask::Operations(finished.words.clone(), finished.since));
        }
        if self.pace.wait().is_zero() {
            return Some(ReadTask::Sample);
        }

        let page = self.board.page();
        let stale = page
            .sections
            .iter()
            .filter(|section| !section.is_current && !section.heading.gone)
            .find_map(|section| section.listing.clone());
        if let Some(listing) = stale {
            return Some(ReadTask::List(listing));
        }

        let row = page.selection()?.row();
        let is_read = self
            .board
            .report
            .as_ref()
            .is_some_and(|(read, _)| *read == row.details);
        let is_wanted = row.details.command().is_some()
            && !row.gone
            && self.pressed_at.elapsed() >= DETAILS_DELAY;

        (is_wanted && !is_read).then(|| ReadTask::Details(row.details.clone(), width))
    }

    fn accept(&mut self, answer: ReadResult, took: Duration) {
        match answer {
            ReadResult::Sample(sample) => {
                self.pace.sampled(took);
                self.samples_left = self.samples_left.map(|left| left.saturating_sub(1));
                match *sample {
                    Ok(sample) => {
                        self.sample = sample.after(Some(&self.sample));
                        self.show_sample();
                    }
                    // Keep going, because the server may come back.
                    Err(error) => self.board.last_error = Some(error.with_causes()),
                }
            }
            ReadResult::List(listing, rows) => {
                self.pace.spent(took);
                for section in self.board.sections_mut() {
                    if section.listing.as_ref() == Some(&listing) && !section.heading.gone {
                        section.update_rows(rows.clone());
                        section.is_current = true;
                    }
                }
            }
            ReadResult::Details(details, lines) => self.board.report = Some((details, lines)),
            ReadResult::Operations(operations) => {
                // Without the audit log, the entry has only the exit code.
                let mut operations = operations.unwrap_or_default();
                operations.retain(|operation| self.logged.insert(operation.operation_id));
                let (entry, undone) = self.finished.remove(0).entry(&operations);
                self.board.record(entry, undone);
                self.board.report = None;
                self.board.expire();
                self.pace.hurry();
            }
        }
    }

    fn show_sample(&mut self) {
        let sample = &self.sample;
        let board = &mut *self.board;
        let service = &sample.vitals;

        if board.last_error.take().is_some() || self.listed_at.elapsed() >= LIST_LIFETIME {
            self.listed_at = Instant::now();
            board.expire();
        }

        self.sampled_at = Instant::now();
        board.home.update(outline::sections(sample));

        let vitals = &mut board.vitals;
        vitals.now = service.now;
        vitals.is_complete = service.is_complete();
        vitals.instances = overview::live_instances(service);
        vitals.table = overview::table(service, service.now);

        if let Some(backlog) = backlog(sample) {
            vitals
                .trend
                .push_back((backlog, sample.dead_letters_per_minute()));
        }
        while vitals.trend.len() > HISTORY {
            vitals.trend.pop_front();
        }
    }
}

/// The rows that have yet to run, if all tables could be counted.
fn backlog(sample: &Sample) -> Option<i64> {
    let states = [
        WorkState::Waiting,
        WorkState::Retrying,
        WorkState::Scheduled,
    ];
    WorkTable::ALL
        .into_iter()
        .flat_map(|table| states.map(|state| sample.vitals.rows(table, state)))
        .sum()
}
