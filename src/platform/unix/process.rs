//! Starts and stops other programs.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::io;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Child, Command, ExitStatus};

use nix::sys::signal::{Signal, kill, killpg};
use nix::unistd::Pid;

/// Runs the program's main function on a stack that is large enough for it.
pub fn run_main<T: Send>(main: impl FnOnce() -> T + Send) -> T {
    main()
}

/// Prepares a command line for the system's shell, with only the given variables.
pub fn shell_command(line: &str, variables: &BTreeMap<OsString, OsString>) -> Command {
    let mut command = shell(line);
    command.env_clear().envs(variables);
    command
}

fn shell(line: &str) -> Command {
    let mut command = Command::new("sh");
    command.arg("-c").arg(line);
    command
}

/// Prepares the shell command `editor`, with `file` as its last argument.
pub fn editor_command(editor: &str, file: &Path) -> Command {
    let mut command = shell(&format!("{editor} \"$1\""));
    command.arg("sh").arg(file);
    command
}

/// Prepares to run this program again, under the name by which the user called it.
pub fn own_command(name: &str) -> io::Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    command.arg0(name);
    Ok(command)
}

/// The code with which a program chose to exit, or `None` if it was killed or crashed.
pub fn exit_code(status: ExitStatus) -> Option<i32> {
    status.code()
}

/// Asks a child to stop in an orderly way. It may have exited already.
pub fn ask_to_stop(process_id: u32) {
    if let Some(pid) = to_pid(process_id) {
        let _ = kill(pid, Signal::SIGTERM);
    }
}

/// Asks the system to stop this process when its parent exits. Only Linux can do that.
pub fn stop_with_parent() {
    // If this fails, the process can outlive its parent but otherwise works.
    #[cfg(target_os = "linux")]
    let _ = nix::sys::prctl::set_pdeathsig(Signal::SIGTERM);
}

/// A child and every process that it starts. Ctrl-C doesn't reach them, and they can be killed
/// together.
pub struct ProcessTree(Option<Pid>);

impl ProcessTree {
    pub fn spawn(command: &mut Command) -> io::Result<(Child, Self)> {
        let child = command.process_group(0).spawn()?;
        let tree = Self(to_pid(child.id()));
        Ok((child, tree))
    }

    pub fn spawn_async(
        command: &mut tokio::process::Command,
    ) -> io::Result<(tokio::process::Child, Self)> {
        let child = command.process_group(0).spawn()?;
        let tree = Self(child.id().and_then(to_pid));
        Ok((child, tree))
    }

    /// Kills the processes that are left.
    pub fn kill(&mut self) {
        if let Some(group) = self.0.take() {
            let _ = killpg(group, Signal::SIGKILL);
        }
    }
}

fn to_pid(process_id: u32) -> Option<Pid> {
    i32::try_from(process_id).ok().map(Pid::from_raw)
}
