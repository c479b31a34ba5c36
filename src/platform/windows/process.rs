//! Starts and stops other programs.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::os::windows::io::{AsRawHandle, RawHandle};
use std::os::windows::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus};
use std::{io, panic, thread};

use win32job::{ExtendedLimitInfo, Job};

/// The size of the main stack on Unix. Windows gives a program as little as 1 MiB.
const MAIN_STACK_BYTES: usize = 8 * 1024 * 1024;
/// Gives a process a hidden console of its own, so that Ctrl-C and the closing of ours don't reach
/// it.
const CREATE_NO_WINDOW: u32 = 0x0800_0000;

pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    thread::scope(|scope| {
        let builder = thread::Builder::new().stack_size(MAIN_STACK_BYTES);
        match builder.spawn_scoped(scope, main) {
            Ok(thread) => thread
                .join()
                .unwrap_or_else(|cause| panic::resume_unwind(cause)),
            Err(error) => panic!("could not start the main thread: {error}"),
        }
    })
}

/// Uses cmd.exe, which every installation has and which starts at once.
pub fn shell_command(line: &str, variables: &BTreeMap<OsString, OsString>) -> Command {
    let mut command = shell(line);
    command.env_clear().envs(variables);
    // Otherwise a file in the current folder could stand in for a program that prints a password.
    command.env("NoDefaultCurrentDirectoryInExePath", "1");
    command
}

fn shell(line: &str) -> Command {
    // /d skips the user's AutoRun commands, which might print. /s removes only the outer quotes.
    let mut command = Command::new("cmd.exe");
    command
        .args(["/d", "/s", "/c"])
        .raw_arg(format!("\"{line}\""));
    command
}

pub fn editor_command(editor: &str, file: &Path) -> Command {
    // cmd.exe would expand a `%` in the path, but not in the value of a variable.
    let mut command = shell(&format!("{editor} \"%EDITED_FILE%\""));
    command.env("EDITED_FILE", file);
    command
}

/// The name is always that of the file.
pub fn own_command(_name: &str) -> io::Result<Command> {
    Ok(Command::new(std::env::current_exe()?))
}

/// The system reports a crash or Ctrl-C with a code whose two highest bits are set.
pub fn exit_code(status: ExitStatus) -> Option<i32> {
    status
        .code()
        .filter(|code| code.cast_unsigned() < 0xC000_0000)
}

/// There is no such request. A child on the same console gets Ctrl-C by itself.
pub fn ask_to_stop(_process_id: u32) {}

pub fn stop_with_parent() {}

/// A job object, which the processes that the child starts join too. The child joins just after it
/// has been created, so a process that it starts in that instant escapes.
pub struct ProcessTree(Option<Job>);

impl ProcessTree {
    pub fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let job = Job::create()?;
        let child = command.creation_flags(CREATE_NO_WINDOW).spawn()?;
        let tree = Self::with_child(job, Some(child.as_raw_handle()));
        Ok((child, tree))
    }

    pub fn spawn_async(
        command: &mut tokio::process::Command,
    ) -> io::Result<(tokio::process::Child, Self)> {
        let job = Job::create()?;
        let child = command.creation_flags(CREATE_NO_WINDOW).spawn()?;
        let tree = Self::with_child(job, child.raw_handle());
        Ok((child, tree))
    }

    fn with_child(job: Job, child: Option<RawHandle>) -> Self {
        // This fails if the child has exited already. An error would claim that it never ran.
        if let Some(child) = child {
            let _ = job.assign_process(child as isize);
        }
        Self(Some(job))
    }

    pub fn kill(&mut self) {
        // The job is closed when it is dropped.
        if let Some(job) = self.0.take() {
            let _ = job.set_extended_limit_info(ExtendedLimitInfo::new().limit_kill_on_job_close());
        }
    }
}
