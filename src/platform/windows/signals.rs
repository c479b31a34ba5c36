//! Receives the console events that ask a process to stop.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Once};
use std::{io, process, thread};

use strum::EnumCount;
use tokio::signal::windows::{CtrlBreak, CtrlC, CtrlClose, ctrl_break, ctrl_c, ctrl_close};

use crate::error::ExitStatus;
use crate::platform::StopSignal;

pub enum SignalListener {
    Interrupt(CtrlC),
    Terminate(CtrlBreak),
    /// The process has about five seconds left after this event.
    Hangup(CtrlClose),
}

impl SignalListener {
    pub fn new(stop: StopSignal) -> io::Result<Self> {
        match stop {
            StopSignal::Interrupt => ctrl_c().map(Self::Interrupt),
            StopSignal::Terminate => ctrl_break().map(Self::Terminate),
            StopSignal::Hangup => ctrl_close().map(Self::Hangup),
        }
    }

    pub async fn recv(&mut self) -> Option<()> {
        match self {
            Self::Interrupt(events) => events.recv().await,
            Self::Terminate(events) => events.recv().await,
            Self::Hangup(events) => events.recv().await,
        }
    }
}

/// A thread listens, because the command's own may be blocked. Only the first condition for each
/// event counts.
pub fn exit_on_signal_while(stop: StopSignal, condition: Arc<AtomicBool>) {
    static STARTED: [Once; StopSignal::COUNT] = [const { Once::new() }; StopSignal::COUNT];

    STARTED[stop as usize].call_once(|| {
        // If this fails, the command's listener still gets the event.
        let _ = thread::Builder::new().spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().build()?;
            runtime.block_on(exit_when_signalled(stop, &condition))
        });
    });
}

#[expect(clippy::exit, reason = "this replaces the default action of the event")]
async fn exit_when_signalled(stop: StopSignal, condition: &AtomicBool) -> io::Result<()> {
    let mut listener = SignalListener::new(stop)?;
    while listener.recv().await.is_some() {
        if condition.load(Ordering::SeqCst) {
            process::exit(ExitStatus::Interrupted as i32);
        }
    }
    Ok(())
}

/// A process can't outlive its console.
pub async fn ignores_hangup() -> bool {
    false
}
