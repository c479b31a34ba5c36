//! The signals that stop a command.

use tokio::sync::watch;

use crate::input::blocking::{child_has_terminal, interrupt_reads_on};
use crate::platform::StopSignal;
use crate::platform::signals::{SignalListener, ignores_hangup};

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
            wait_for_signal(StopSignal::Hangup).await;
        }
    };

    tokio::select! {
        () = wait_for_signal(StopSignal::Interrupt) => (),
        () = wait_for_signal(StopSignal::Terminate) => (),
        () = hung_up => (),
    }
}

pub async fn ctrl_c() {
    wait_for_signal(StopSignal::Interrupt).await;
}

async fn wait_for_signal(kind: StopSignal) {
    match SignalListener::new(kind) {
        Ok(mut signal) => {
            interrupt_reads_on(kind);
            while signal.recv().await.is_some() {
                // Ctrl-C is meant for the child while it has the terminal.
                let is_for_child = kind == StopSignal::Interrupt && child_has_terminal();
                if !is_for_child {
                    break;
                }
            }
        }
        // Without a handler, the signal's default action ends the process.
        Err(_) => std::future::pending().await,
    }
}
