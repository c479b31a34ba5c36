//! The signals that stop a command.

use tokio::process::Command;
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::watch;

use crate::input::blocking::{child_has_terminal, interrupt_reads_on};

/// The bit of SIGHUP, which is signal 1, in a signal mask.
const SIGHUP_BIT: u64 = 1;

/// Stops commands as a signal would. Unlike a signal, it also reaches one that starts later.
#[derive(Clone, Default)]
pub struct StopSwitch(watch::Sender<bool>);

impl StopSwitch {
    pub fn stop(&self) {
        self.0.send_replace(true);
    }

    pub(super) async fn wait(&self) {
        // This fails only without a sender, and we are one.
        let _ = self.0.subscribe().wait_for(|is_stopped| *is_stopped).await;
    }
}

/// Waits for Ctrl-C, SIGTERM, or the SIGHUP of a closed terminal or ssh session.
///
/// If SIGHUP was ignored at startup it stays ignored, so that `nohup` works.
pub async fn stop_requested() {
    let hung_up = async {
        if ignores_hangup().await {
            std::future::pending::<()>().await;
        } else {
            wait_for_signal(SignalKind::hangup()).await;
        }
    };

    tokio::select! {
        () = wait_for_signal(SignalKind::interrupt()) => (),
        () = wait_for_signal(SignalKind::terminate()) => (),
        () = hung_up => (),
    }
}

pub async fn ctrl_c() {
    wait_for_signal(SignalKind::interrupt()).await;
}

async fn wait_for_signal(kind: SignalKind) {
    match signal(kind) {
        Ok(mut signal) => {
            interrupt_reads_on(kind.as_raw_value());
            while signal.recv().await.is_some() {
                // Ctrl-C is meant for the child while it has the terminal.
                let is_for_child = kind == SignalKind::interrupt() && child_has_terminal();
                if !is_for_child {
                    break;
                }
            }
        }
        // Without a handler, the signal's default action ends the process.
        Err(_) => std::future::pending().await,
    }
}

async fn ignores_hangup() -> bool {
    match read_ignored_signals() {
        Some(ignored) => ignored & SIGHUP_BIT != 0,
        None => child_survives_hangup().await,
    }
}

/// Reads the bit mask of ignored signals. Only Linux exposes it.
fn read_ignored_signals() -> Option<u64> {
    let status = std::fs::read_to_string("/proc/self/status").ok()?;
    let ignored = status
        .lines()
        .find_map(|line| line.strip_prefix("SigIgn:"))?;
    u64::from_str_radix(ignored.trim(), 16).ok()
}

/// Tests whether SIGHUP is ignored, by checking whether a child shell survives it.
async fn child_survives_hangup() -> bool {
    let survived = Command::new("/bin/sh")
        .args(["-c", "kill -HUP $$"])
        .status()
        .await;
    // When in doubt, do not kill a command that may be running under `nohup`.
    survived.map_or(true, |status| status.success())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn child_survives_sighup_exactly_if_it_is_ignored() {
        let Some(ignored) = read_ignored_signals() else {
            return;
        };
        assert_eq!(child_survives_hangup().await, ignored & SIGHUP_BIT != 0);
    }
}
