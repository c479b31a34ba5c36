//! Connects the board to the terminal, the database and the commands. Input never waits for the
//! database or a command.

use std::rc::Rc;
use std::time::{Duration, Instant};

use super::board::{Board, BoardEffect, BoardEvent, BoardSettings, JobEvent};
use super::commands::ScreenCommands;
use super::model::access::RoleAccess;
use super::model::job::JobId;
use super::read::{self, BackgroundReader, CompletedRead, ReadResult, ReadTask};
use super::view;
use crate::error::{Error, ExitStatus, Result};
use crate::input::blocking::leave_interrupts_to_child;
use crate::monitoring::health::CheckOptions;
use crate::output::format::Layout;
use crate::output::terminal::{Console, FullScreen};
use crate::session::context::Context;
use crate::session::hosted::RunHosted;
use crate::store::cancel;
use crate::triage::pace::SamplePace;
use crate::triage::sample::Sample;

/// How often the screen is drawn without any event, which keeps the ages current.
const IDLE_REDRAW_INTERVAL: Duration = Duration::from_millis(500);
/// The same interval shortly after an event, or while a command shows its progress.
const BUSY_REDRAW_INTERVAL: Duration = Duration::from_millis(60);
/// The timeout for cancelling an abandoned statement.
const CANCEL_TIMEOUT: Duration = Duration::from_secs(1);

pub struct TriageOptions {
    pub checks: CheckOptions,
    pub every: Duration,
    pub samples: Option<u64>,
    pub read_only: bool,
    pub run_command: RunHosted,
}

/// Shows the triage screen until the user quits, then prints a summary of the session.
pub async fn run(context: &mut Context<'_>, options: TriageOptions) -> Result<ExitStatus> {
    // Take the first sample before opening the screen, so that an error is printed normally.
    let started_at = Instant::now();
    let sample = Rc::new(Sample::fetch(&mut context.store, &options.checks).await?);
    let pace = SamplePace::new(options.every, started_at);
    let mut board = new_board(context, &sample, options.read_only).await;
    board.update(BoardEvent::Read(ReadResult::Sample(Ok(Rc::clone(&sample)))));

    context.store.forbid_prompts();
    let commands = ScreenCommands::new(context, options.run_command);
    let progress = context.store.progress();
    let mut reader_console = Console::recording(board.settings.layout.clone(), Vec::new());
    let reader = BackgroundReader::new(
        context.with_console(&mut reader_console),
        options.checks,
        sample,
    );

    let mut session = TriageSession {
        reader,
        open: OpenBoard {
            board,
            commands,
            console: context.console,
        },
        pace,
        samples_left: options.samples.map(|samples| samples - 1),
        is_sample_outdated: false,
        last_event_at: Instant::now(),
    };
    let result = session.run().await;

    match session.reader.into_store() {
        Some(store) => context.store = store,
        // A dropped query would keep running on the server. Cancel it, but don't keep the user
        // waiting for long.
        None => cancel(&progress, CANCEL_TIMEOUT, &progress.backends()).await,
    }
    result
}

async fn new_board(context: &mut Context<'_>, sample: &Sample, is_read_only: bool) -> Board {
    // Without the role's privileges, every key is offered and the command decides.
    let access = read::access::fetch(context)
        .await
        .unwrap_or_else(|_| RoleAccess {
            is_production: context.settings.is_production(),
            ..RoleAccess::default()
        });
    context.update_layout();

    let settings = &context.settings;
    let settings = BoardSettings {
        service: sample.vitals.service.clone(),
        database: settings.target.database.value.clone(),
        profile: settings
            .profile
            .as_ref()
            .map(|profile| profile.value.clone()),
        environment: settings.environment_name(),
        is_read_only,
        incident_reason: settings.reason.as_ref().map(|reason| reason.value.clone()),
        layout: Layout {
            wide: false,
            columns: None,
            ..context.console.layout().clone()
        },
    };
    Board::new(settings, access, Instant::now(), FullScreen::size())
}

/// The board with its commands. It stops them and prints the summary on drop, because a signal can
/// end the session at any time.
struct OpenBoard<'c> {
    board: Board,
    commands: ScreenCommands,
    console: &'c mut Console,
}

impl Drop for OpenBoard<'_> {
    fn drop(&mut self) {
        if self.board.running_change().is_some() {
            self.console.note("Waiting for the running change to stop.");
        }

        self.board.dialog = None;
        for (id, event) in self.commands.shut_down() {
            self.board.update(BoardEvent::Job(id, event));
        }

        // The terminal may be gone, and the audit log has the same facts.
        let _ = self.console.show(&view::exit_summary(&self.board));
    }
}

struct TriageSession<'r, 'c> {
    /// This is dropped first, so that no transaction stays open while a command stops.
    reader: BackgroundReader<'r>,
    open: OpenBoard<'c>,
    pace: SamplePace,
    samples_left: Option<u64>,
    /// Whether a change has ended since the running read began.
    is_sample_outdated: bool,
    last_event_at: Instant,
}

impl TriageSession<'_, '_> {
    async fn run(&mut self) -> Result<ExitStatus> {
        let colour = self.open.console.layout().colour;
        self.open.console.hide_waits();
        let mut screen = FullScreen::open(colour)?;

        while self.samples_left != Some(0) {
            self.start_next_read();
            screen.draw(|frame| view::draw(frame, &self.open.board))?;

            let events = self.next_events(&mut screen).await?;
            self.open
                .board
                .update(BoardEvent::Tick(Instant::now(), FullScreen::size()));
            for event in events {
                match self.open.board.update(event) {
                    None => {}
                    Some(BoardEffect::Copy(text)) => screen.copy_to_clipboard(&text)?,
                    Some(BoardEffect::RunInForeground(id, args)) => {
                        drop(screen);
                        self.run_in_foreground(id, &args).await?;
                        screen = FullScreen::open(colour)?;
                    }
                    Some(BoardEffect::Start(id, args)) => {
                        let width = view::dialog_text_width(self.open.board.size);
                        self.open.commands.start(id, &args, width.into())?;
                    }
                    Some(BoardEffect::Answer(id, answers)) => {
                        self.open.commands.answer(id, answers);
                    }
                    Some(BoardEffect::Stop(id)) => self.open.commands.stop(id),
                    Some(BoardEffect::Refresh) => self.is_sample_outdated = true,
                    Some(BoardEffect::Quit) => return Ok(ExitStatus::Ok),
                    Some(BoardEffect::Interrupt) => {
                        return Err(Error::new(ExitStatus::Interrupted, "interrupted"));
                    }
                }
            }
        }
        Ok(ExitStatus::Ok)
    }

    fn start_next_read(&mut self) {
        if !self.reader.is_idle() {
            return;
        }

        let is_due =
            std::mem::take(&mut self.is_sample_outdated) || self.pace.time_until_due().is_zero();
        let task = if is_due {
            Some(ReadTask::Sample)
        } else {
            self.open.board.next_read()
        };
        if let Some(task) = task {
            self.reader.start(task);
        }
    }

    async fn next_events(&mut self, screen: &mut FullScreen) -> Result<Vec<BoardEvent>> {
        let job_events = |events: Vec<(JobId, JobEvent)>| {
            let events = events.into_iter();
            Vec::from_iter(events.map(|(id, event)| BoardEvent::Job(id, event)))
        };

        let is_busy =
            self.last_event_at.elapsed() < IDLE_REDRAW_INTERVAL || !self.open.commands.is_idle();
        let interval = if is_busy {
            BUSY_REDRAW_INTERVAL
        } else {
            IDLE_REDRAW_INTERVAL
        };

        let events = tokio::select! {
            // Input comes first, so that a key is applied to the frame that the user saw.
            biased;
            input = screen.next_input() => input?.into_iter().map(BoardEvent::Input).collect(),
            completed = self.reader.next_result() => Vec::from_iter(self.record_read(completed)),
            events = self.open.commands.next_events() => job_events(events?),
            () = tokio::time::sleep(interval) => return Ok(job_events(self.open.commands.progress())),
        };

        self.last_event_at = Instant::now();
        Ok(events)
    }

    /// Counts a read towards the load. Returns its event, unless a change has outdated it.
    fn record_read(
        &mut self,
        CompletedRead { result, elapsed }: CompletedRead,
    ) -> Option<BoardEvent> {
        match result {
            ReadResult::Sample(_) => {
                self.pace.record_sample(elapsed);
                self.samples_left = self.samples_left.map(|left| left.saturating_sub(1));
            }
            ReadResult::Facts(..) => self.pace.record_lookup(elapsed),
            _ => self.pace.record_read(elapsed),
        }
        (!self.is_sample_outdated).then_some(BoardEvent::Read(result))
    }

    /// Gives the terminal to a command, and waits for the user to return to the screen.
    async fn run_in_foreground(&mut self, id: JobId, args: &[String]) -> Result<()> {
        let _interrupts = leave_interrupts_to_child();
        if let Some(job) = self.open.board.job(id) {
            self.open
                .console
                .print(&format!("\n$ {}\n", job.command_line()))?;
        }

        let child = self.open.commands.run_in_foreground(args);
        let command = async {
            let conclusion = child.await?;
            FullScreen::pause("\nPress Enter to return to the triage screen ").await?;
            Ok::<_, Error>(conclusion)
        };
        tokio::pin!(command);

        // Keep polling a running read, or its transaction would stay open meanwhile.
        self.is_sample_outdated = true;
        let conclusion = loop {
            tokio::select! {
                conclusion = &mut command => break conclusion?,
                _outdated = self.reader.next_result() => {}
            }
        };

        self.open
            .board
            .update(BoardEvent::Job(id, JobEvent::Finished(conclusion)));
        Ok(())
    }
}
