//! Runs the commands that the screen starts.
//!
//! Each gets a thread and a connection, so that the screen stays usable and the command is the same
//! as in a shell. The few that need the terminal run as a child process instead.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::mpsc;
use std::thread;
use std::time::Duration;

use tokio::process::Command;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

use super::board::JobEvent;
use super::model::job::JobId;
use crate::domain::conclusion::Conclusion;
use crate::error::{Error, ExitStatus, Result};
use crate::invocation::suggest::program_name;
use crate::output::terminal::{CommandHost, FormAnswers, HostMessage, ProgressReader};
use crate::platform::process::{exit_code, own_command};
use crate::session::child_process::{self, ChildGuard};
use crate::session::context::Context;
use crate::session::fleet::STACK_SIZE;
use crate::session::hosted::{HostedCommand, RunHosted};
use crate::session::launch::StopSwitch;
use crate::settings::Env;

pub struct ScreenCommands {
    run: RunHosted,
    /// The environment that selects the screen's database and actor.
    env: Env,
    threads: BTreeMap<JobId, CommandThread>,
    sender: UnboundedSender<(JobId, ThreadMessage)>,
    receiver: UnboundedReceiver<(JobId, ThreadMessage)>,
}

struct CommandThread {
    stop_switch: StopSwitch,
    /// Where the command waits for the answers to its form.
    answers: Option<mpsc::Sender<FormAnswers>>,
    progress: Option<ProgressReader>,
}

enum ThreadMessage {
    Host(HostMessage),
    Finished(Conclusion),
    Panicked,
}

impl ScreenCommands {
    pub fn new(context: &Context<'_>, run: RunHosted) -> Self {
        let no_color = context.globals.output.no_color.then(|| "1".to_owned());
        let variables = [
            ("NO_COLOR", no_color),
            // The dialog suggests it instead, so that the operator sees what is recorded.
            ("WHIZBANG_REASON", Some(String::new())),
        ];

        let (sender, receiver) = unbounded_channel();
        Self {
            run,
            env: child_process::build_environment(context, variables),
            threads: BTreeMap::new(),
            sender,
            receiver,
        }
    }

    /// Starts a command whose output has to fit `width` columns.
    pub fn start(&mut self, id: JobId, args: &[String], width: usize) -> Result<()> {
        // Sending fails only if the screen has closed, and then nobody waits for the message.
        let sender = self.sender.clone();
        let send = move |message| drop(sender.send((id, message)));
        let send_for_host = send.clone();

        let argv = std::iter::once(program_name()).chain(args.iter().map(String::as_str));
        let stop_switch = StopSwitch::default();
        let command = HostedCommand {
            argv: argv.map(OsString::from).collect(),
            env: self.env.clone(),
            host: CommandHost::new(move |message| send_for_host(ThreadMessage::Host(message))),
            width,
            stop_switch: stop_switch.clone(),
        };

        let run = self.run;
        let work = move || {
            let conclusion = catch_unwind(AssertUnwindSafe(|| run(command)));
            send(conclusion.map_or(ThreadMessage::Panicked, ThreadMessage::Finished));
        };
        thread::Builder::new()
            .stack_size(STACK_SIZE)
            .spawn(work)
            .map_err(start_error)?;

        let thread = CommandThread {
            stop_switch,
            answers: None,
            progress: None,
        };
        self.threads.insert(id, thread);
        Ok(())
    }

    pub fn answer(&mut self, id: JobId, answers: FormAnswers) {
        let thread = self.threads.get_mut(&id);
        if let Some(sender) = thread.and_then(|thread| thread.answers.take()) {
            // If the command has ended meanwhile, its conclusion says why.
            let _ = sender.send(answers);
        }
    }

    /// Declines the command's question, or interrupts it as Ctrl-C would.
    pub fn stop(&mut self, id: JobId) {
        if let Some(thread) = self.threads.get_mut(&id) {
            thread.answers = None;
            thread.stop_switch.stop();
        }
    }

    /// Stops all commands, and blocks until each has committed or rolled back. Returns their last
    /// events.
    pub fn shut_down(&mut self) -> Vec<(JobId, JobEvent)> {
        const POLL_INTERVAL: Duration = Duration::from_millis(10);

        let mut events = Vec::new();
        while !self.is_idle() {
            // A question may still arrive, and has to be declined too.
            for id in Vec::from_iter(self.threads.keys().copied()) {
                self.stop(id);
            }

            match self.receiver.try_recv() {
                Ok((id, message)) => events.extend(
                    self.receive(id, message)
                        .ok()
                        .flatten()
                        .map(|event| (id, event)),
                ),
                Err(_) => thread::sleep(POLL_INTERVAL),
            }
        }
        events
    }

    pub fn is_idle(&self) -> bool {
        self.threads.is_empty()
    }

    pub fn progress(&self) -> Vec<(JobId, JobEvent)> {
        let describe = |thread: &CommandThread| thread.progress.as_ref()?.describe();
        let threads = self.threads.iter();
        threads
            .map(|(id, thread)| (*id, JobEvent::Progress(describe(thread))))
            .collect()
    }

    /// Waits for the next events of any command. This is cancel safe.
    pub async fn next_events(&mut self) -> Result<Vec<(JobId, JobEvent)>> {
        const MAX_BATCH: usize = 1_000;

        let mut messages = Vec::new();
        self.receiver.recv_many(&mut messages, MAX_BATCH).await;

        // A panic must not keep the other commands' last messages from being received.
        let received: Vec<_> = messages
            .into_iter()
            .map(|(id, message)| Ok(self.receive(id, message)?.map(|event| (id, event))))
            .collect();
        received.into_iter().filter_map(Result::transpose).collect()
    }

    fn receive(&mut self, id: JobId, message: ThreadMessage) -> Result<Option<JobEvent>> {
        let Some(thread) = self.threads.get_mut(&id) else {
            return Ok(None);
        };

        Ok(Some(match message {
            ThreadMessage::Host(HostMessage::Output(text)) => JobEvent::Output(text),
            ThreadMessage::Host(HostMessage::Remark(text)) => JobEvent::Remark(text),
            ThreadMessage::Host(HostMessage::Failure(message)) => JobEvent::Failure(message),
            ThreadMessage::Host(HostMessage::ChangeBegun(id)) => JobEvent::ChangeBegun(id),
            ThreadMessage::Host(HostMessage::Progress(reader)) => {
                JobEvent::Progress(thread.progress.insert(reader).describe())
            }
            ThreadMessage::Host(HostMessage::Question(form, answers)) => {
                thread.answers = Some(answers);
                JobEvent::Question(form)
            }
            ThreadMessage::Finished(conclusion) => {
                self.threads.remove(&id);
                JobEvent::Finished(conclusion)
            }
            ThreadMessage::Panicked => {
                self.threads.remove(&id);
                return Err(Error::bug("a command panicked"));
            }
        }))
    }

    /// Prepares a command that takes over the terminal. The future runs it to its end.
    pub fn run_in_foreground(
        &self,
        args: &[String],
    ) -> impl Future<Output = Result<Conclusion>> + use<> {
        let command = own_command(program_name()).map(|command| {
            let mut command = Command::from(command);
            command.args(args);
            command.env_clear().envs(self.env.variables());
            command
        });

        async move {
            let child = command.and_then(|mut command| command.spawn());
            let mut child = ChildGuard(child.map_err(start_error)?);
            let code = exit_code(child.0.wait().await.map_err(start_error)?);

            let status = code.map_or(ExitStatus::Interrupted, ExitStatus::from_code);
            Ok(status.into())
        }
    }
}

fn start_error(error: std::io::Error) -> Error {
    Error::new(ExitStatus::Failed, "could not run the command").because(error)
}
