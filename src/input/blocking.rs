//! Lets a signal end the process while it waits for input.
//!
//! Once a command is running, the runtime handles signals. It can't do that while a read blocks its only thread.

use std::ffi::c_int;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, LazyLock};

static READING: LazyLock<Arc<AtomicBool>> = LazyLock::new(Arc::default);

/// Gives `signal` its default action during [`interruptible`]. Call this after installing a handler for it.
pub fn stop_reading_on(signal: c_int) {
    // If this fails, the handler still sees the signal after the read.
    let _ = signal_hook::flag::register_conditional_default(signal, Arc::clone(&READING));
}

/// Runs a read that may block. A signal ends the process without cleanup, so no change may be in progress.
pub fn interruptible<T>(read: impl FnOnce() -> T) -> T {
    let nested = READING.swap(true, Ordering::SeqCst);
    let result = read();
    if !nested {
        READING.store(false, Ordering::SeqCst);
    }
    result
}
