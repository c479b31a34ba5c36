//! Changes what a signal does while the process waits for input, or for a child that has the
//! terminal.
//!
//! Once a command is running, the runtime handles signals. It can't do that while a read blocks its
//! only thread.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

use crate::platform::StopSignal;
use crate::platform::signals::exit_on_signal_while;

static IS_READING: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Gives `signal` its default action during [`interruptible`]. Call this after installing a handler
/// for it.
pub fn interrupt_reads_on(signal: StopSignal) {
    exit_on_signal_while(signal, Arc::clone(&IS_READING));
}

/// Runs a read that may block. A signal during the read ends the process without cleanup, so don't
/// call this while a change is in progress.
pub fn interruptible<T>(read: impl FnOnce() -> T) -> T {
    let was_reading = IS_READING.swap(true, Ordering::SeqCst);
    let result = read();
    if !was_reading {
        IS_READING.store(false, Ordering::SeqCst);
    }
    result
}

static CHILD_HAS_TERMINAL: AtomicBool = AtomicBool::new(false);

/// While this exists, Ctrl-C stops only the child process, although the terminal signals both.
pub struct ChildHasTerminal(());

pub fn leave_interrupts_to_child() -> ChildHasTerminal {
    CHILD_HAS_TERMINAL.store(true, Ordering::SeqCst);
    ChildHasTerminal(())
}

impl Drop for ChildHasTerminal {
    fn drop(&mut self) {
        CHILD_HAS_TERMINAL.store(false, Ordering::SeqCst);
    }
}

pub fn child_has_terminal() -> bool {
    CHILD_HAS_TERMINAL.load(Ordering::SeqCst)
}
