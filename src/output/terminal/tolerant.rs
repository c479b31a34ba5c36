//! Lets a command go on when its standard output fails.

use std::cell::RefCell;
use std::io::{self, Write};
use std::rc::Rc;

/// The first error of a writer that [`tolerate`](Self::tolerate) has wrapped.
#[derive(Clone, Default)]
pub struct OutputFailure(Rc<RefCell<Option<io::Error>>>);

impl OutputFailure {
    /// Wraps `out`, so that it discards everything from its first error on.
    pub fn tolerate(&self, out: Box<dyn Write>) -> Box<dyn Write> {
        Box::new(TolerantWriter {
            out: Some(out),
            failure: self.clone(),
        })
    }

    pub fn take(&self) -> Option<io::Error> {
        self.0.take()
    }
}

struct TolerantWriter {
    /// This is `None` once it has failed.
    out: Option<Box<dyn Write>>,
    failure: OutputFailure,
}

impl TolerantWriter {
    fn attempt(&mut self, write: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        if let Some(out) = &mut self.out
            && let Err(error) = write(out)
        {
            self.out = None;
            self.failure.0.replace(Some(error));
        }
    }
}

impl Write for TolerantWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.attempt(|out| out.write_all(bytes));
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        self.attempt(|out| out.flush());
        Ok(())
    }
}
