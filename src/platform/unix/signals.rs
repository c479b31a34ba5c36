//! Receives the signals that ask a process to stop.

use std::io;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;

use tokio::process::Command;
use tokio::signal::unix::{Signal, SignalKind, signal};

use crate::platform::StopSignal;

/// The bit of SIGHUP, which is signal 1, in a signal mask.
const SIGHUP_BIT: u64 = 1;

/// Receives a signal. From its creation on, the signal no longer ends the process.
pub struct SignalListener(Signal);

impl SignalListener {
    pub fn new(stop: StopSignal) -> io::Result<Self> {
        signal(signal_kind(stop)).map(Self)
    }

    /// Waits for the next signal. Returns `None` if no more can arrive.
    pub async fn recv(&mut self) -> Option<()> {
        self.0.recv().await
    }
}

/// Lets a signal that has a listener end the process after all, whenever `condition` is set.
pub fn exit_on_signal_while(stop: StopSignal, condition: Arc<AtomicBool>) {
    // If this fails, the listener still gets the signal.
    let number = signal_kind(stop).as_raw_value();
    let _ = signal_hook::flag::register_conditional_default(number, condition);
}

fn signal_kind(stop: StopSignal) -> SignalKind {
    match stop {
        StopSignal::Interrupt => SignalKind::interrupt(),
        StopSignal::Terminate => SignalKind::terminate(),
        StopSignal::Hangup => SignalKind::hangup(),
    }
}

/// Whether SIGHUP was ignored at startup, as it is under `nohup`.
pub async fn ignores_hangup() -> bool {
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
