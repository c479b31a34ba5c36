//! The event loop, which decides what to read next and when. Keys never wait for the database.

use std::collections::{BTreeSet, VecDeque};
use std::time::{Duration, Instant};

use uuid::Uuid;

use super::board::{Board, BoardFigures, KeyAction, TrendPoint};
use super::child::{self, FinishedCommand, TriageLauncher};
use super::reader::{BackgroundReader, CompletedRead, ReadResult, ReadTask};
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
const REDRAW_INTERVAL: Duration = Duration::from_millis(250);
/// The details are read once the selection has rested this long, so that scrolling causes no
/// queries.
const DETAILS_DELAY: Duration = Duration::from_millis(150);
/// A list is read again when its count changes, and otherwise after this time.
const LIST_LIFETIME: Duration = Duration::from_secs(30);
/// How many samples the charts keep: ten minutes at the default interval.
const MAX_TREND_POINTS: usize = 120;
/// The timeout for cancelling an abandoned statement.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

pub struct TriageOptions {
    pub checks: CheckOptions,
    pub every: Duration,
    pub samples: Option<u64>,
    pub read_only: bool,
}

/// Shows the triage screen until the user quits, then prints a summary of the session.
pub async fn run(context: &mut Context<'_>, options: TriageOptions) -> Result<ExitStatus> {
    // Take the first sample before opening the screen, so that an error is printed normally.
    let started_at = Instant::now();
    let sample = Sample::fetch(&mut context.store, &options.checks).await?;
    context.store.forbid_prompts();

    let mut board = new_board(context, &sample, options.read_only);
    let mut console = Console::recording(context.console.layout().clone(), Vec::new());
    let launcher = TriageLauncher::new(context);
    let progress = context.store.progress();

    let mut session = TriageSession {
        reader: BackgroundReader::new(context.with_console(&mut console), options.checks),
        pace: SamplePace::new(options.every, started_at),
        board: &mut board,
        launcher,
        sample,
        samples_left: options.samples.map(|samples| samples - 1),
        sampled_at: Instant::now(),
        listed_at: Instant::now(),
        pressed_at: started_at,
        unlogged_commands: Vec::new(),
        logged_operations: BTreeSet::new(),
    };
    session.apply_sample();

    let result = session.run(context.console).await;
    let TriageSession {
        reader: background,
        unlogged_commands: unlogged,
        ..
    } = session;

    match background.into_store() {
        Some(store) => context.store = store,
        // A dropped query would keep running on the server. Cancel it, but don't keep the user
        // waiting for long.
        None => cancel(&progress, CANCEL_TIMEOUT, &progress.backends()).await,
    }

    for finished in &unlogged {
        board.append_to_log(finished.to_log_row(&[]), None);
    }
    context.console.print(&format_exit_summary(&board))?;
    result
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
    let figures = BoardFigures {
        now: sample.vitals.now,
        instances: String::new(),
        table: Vec::new(),
        is_complete: false,
        trend: VecDeque::new(),
    };

    let mut board = Board::new(title, figures);
    board.is_production = settings.is_production();
    board.read_only = read_only;
    if let Some(reason) = &settings.reason {
        board.last_reason = reason.value.clone();
    }
    board
}

/// Formats the log and the postponed work, so that they remain in the terminal's scrollback.
fn format_exit_summary(board: &Board) -> String {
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
        .filter(|section| section.band == ListBand::OnHold && !section.heading.is_gone);
    text.extend(on_hold.map(|section| format!("On hold: {}\n", section.heading.text)));
    text
}

/// The state of the event loop.
struct TriageSession<'s, 'c> {
    board: &'s mut Board,
    reader: BackgroundReader<'c>,
    launcher: TriageLauncher,
    pace: SamplePace,
    sample: Sample,
    samples_left: Option<u64>,
    sampled_at: Instant,
    /// When all lists were last marked as stale because of their age.
    listed_at: Instant,
    /// When the last key was pressed.
    pressed_at: Instant,
    /// The commands whose operations have not been looked up yet, oldest first.
    unlogged_commands: Vec<FinishedCommand>,
    /// The operations that are already in the log.
    logged_operations: BTreeSet<Uuid>,
}

impl TriageSession<'_, '_> {
    async fn run(&mut self, console: &mut Console) -> Result<ExitStatus> {
        let mut screen = FullScreen::open(console.layout().colour)?;
        while self.samples_left != Some(0) {
            let (width, height) = screen.size();
            self.board.home.collapsed_row_count = frame::collapsed_row_count(height);
            if self.reader.is_idle()
                && let Some(task) = self.next_task(width.into())
            {
                self.reader.start(task);
            }

            let age = self.sampled_at.elapsed();
            screen.draw(|frame| {
                self.board.hidden_detail_lines = frame::draw(frame, self.board, age);
            })?;
            let key = tokio::select! {
                key = screen.next_key() => key?,
                completed = self.reader.next_result() => {
                    self.apply_read(completed);
                    None
                }
                () = tokio::time::sleep(REDRAW_INTERVAL) => None,
            };
            let Some(key) = key else { continue };

            self.pressed_at = Instant::now();
            match self.board.handle_key(key) {
                KeyAction::Nothing => {}
                KeyAction::Quit => break,
                KeyAction::Interrupt => {
                    return Err(Error::new(ExitStatus::Interrupted, "interrupted"));
                }
                KeyAction::Run(args) => {
                    drop(screen);
                    self.run_command(console, args).await?;
                    screen = FullScreen::open(console.layout().colour)?;
                }
            }
        }
        Ok(ExitStatus::Ok)
    }

    /// Runs a command in the foreground, and waits for the user to return to the list.
    async fn run_command(&mut self, console: &mut Console, args: Vec<String>) -> Result<()> {
        let _interrupts = leave_interrupts_to_child();
        console.print(&format!("\n$ {}\n", child::format_command_line(&args)))?;
        let started_after = self.sample.vitals.now;

        // Keep polling a running read, or its transaction would stay open during the prompt.
        let mut completed_read = None;
        let exit_code = {
            let command = async {
                let exit_code = self.launcher.run(&args).await?;
                FullScreen::pause("\nPress Enter to return to the list ").await?;
                Ok::<_, Error>(exit_code)
            };
            tokio::pin!(command);

            loop {
                tokio::select! {
                    exit_code = &mut command => break exit_code?,
                    completed = self.reader.next_result() => completed_read = Some(completed),
                }
            }
        };

        if let Some(completed) = completed_read {
            self.apply_read(completed);
        }

        // Keep the marks after a cancelled or failed command, so that the same key acts on the same
        // rows again instead of on the row under the cursor.
        let finished = FinishedCommand {
            args,
            exit_code,
            started_after,
        };
        if finished.ran_to_completion() {
            self.board.page_mut().clear_marks();
        }

        self.unlogged_commands.push(finished);
        Ok(())
    }

    /// Picks the most urgent read: a finished command's operations, a due sample, a stale list or
    /// the selected row's details.
    fn next_task(&mut self, width: usize) -> Option<ReadTask> {
        if let Some(finished) = self.unlogged_commands.first() {
            return Some(ReadTask::Operations {
                args: finished.args.clone(),
                started_after: finished.started_after,
            });
        }
        if self.pace.time_until_due().is_zero() {
            return Some(ReadTask::Sample);
        }

        let page = self.board.page();
        let stale = page
            .sections
            .iter()
            .filter(|section| !section.is_current && !section.heading.is_gone)
            .find_map(|section| section.listing.clone());
        if let Some(listing) = stale {
            return Some(ReadTask::List(listing));
        }

        let row = page.selected_line()?.row();
        let is_loaded = self
            .board
            .loaded_details
            .as_ref()
            .is_some_and(|loaded| loaded.source == row.details);
        let is_wanted = row.details.command().is_some()
            && !row.is_gone
            && self.pressed_at.elapsed() >= DETAILS_DELAY;

        if !is_wanted || is_loaded {
            return None;
        }
        Some(ReadTask::Details {
            details: row.details.clone(),
            width,
        })
    }

    fn apply_read(&mut self, CompletedRead { result, elapsed }: CompletedRead) {
        match result {
            ReadResult::Sample(sample) => {
                self.pace.record_sample(elapsed);
                self.samples_left = self.samples_left.map(|left| left.saturating_sub(1));
                match *sample {
                    Ok(sample) => {
                        self.sample = sample.with_baseline(Some(&self.sample));
                        self.apply_sample();
                    }
                    // Keep going, because the server may come back.
                    Err(error) => self.board.last_error = Some(error.message_with_causes()),
                }
            }
            ReadResult::List { listing, rows } => {
                self.pace.record_read(elapsed);
                for section in self.board.sections_mut() {
                    if section.listing.as_ref() == Some(&listing) && !section.heading.is_gone {
                        section.update_rows(rows.clone());
                        section.is_current = true;
                    }
                }
            }
            ReadResult::Details(loaded) => self.board.loaded_details = Some(loaded),
            ReadResult::Operations(operations) => {
                // If the audit log can't be read, the log entry shows only the exit code.
                let mut operations = operations.unwrap_or_default();
                operations
                    .retain(|operation| self.logged_operations.insert(operation.operation_id));
                let row = self.unlogged_commands.remove(0).to_log_row(&operations);
                self.board
                    .append_to_log(row, child::undone_change(&operations));
                self.board.loaded_details = None;
                self.board.invalidate_lists();
                self.pace.make_due();
            }
        }
    }

    /// Updates the headings, figures and charts from the latest sample.
    fn apply_sample(&mut self) {
        let sample = &self.sample;
        let board = &mut *self.board;
        let vitals = &sample.vitals;

        if board.last_error.take().is_some() || self.listed_at.elapsed() >= LIST_LIFETIME {
            self.listed_at = Instant::now();
            board.invalidate_lists();
        }

        self.sampled_at = Instant::now();
        board.home.update_sections(outline::build_sections(sample));

        let figures = &mut board.figures;
        figures.now = vitals.now;
        figures.is_complete = vitals.is_complete();
        figures.instances = overview::describe_live_instances(vitals);
        figures.table = overview::render_work_table(vitals, vitals.now);

        if let Some(backlog) = count_backlog(sample) {
            figures.trend.push_back(TrendPoint {
                backlog,
                dead_letters_per_minute: sample.dead_letters_per_minute(),
            });
        }
        while figures.trend.len() > MAX_TREND_POINTS {
            figures.trend.pop_front();
        }
    }
}

/// Counts the work rows that have yet to run. Returns `None` if a table could not be counted.
fn count_backlog(sample: &Sample) -> Option<i64> {
    let states = [
        WorkState::Waiting,
        WorkState::Retrying,
        WorkState::Scheduled,
    ];
    WorkTable::ALL
        .into_iter()
        .flat_map(|table| states.map(|state| sample.vitals.row_count(table, state)))
        .sum()
}
