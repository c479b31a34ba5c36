//! Connects a command to the full-screen program that runs it, such as the triage screen.
//!
//! The command runs in a thread of its own and behaves as on a terminal. Its output and its
//! questions go to the *host*, which shows them and sends the answers back.

use std::io::{self, Write};
use std::sync::{Arc, mpsc};

use uuid::Uuid;

use super::progress::ProgressReader;
use super::prompt::declined_error;
use super::streams::StandardStreams;
use crate::error::Result;

/// The rest of a stream is dropped, so that an export can't exhaust the host's memory.
const MAX_STREAM_BYTES: usize = 128 * 1024;
const TRUNCATION_NOTE: &[u8] = b"\nThe rest is not shown. Run the command in a shell to see it.\n";

/// Everything that a change asks before it runs. Submitting the form confirms the change.
#[derive(Clone, Debug, Default)]
pub struct ConsentForm {
    /// Whether it only settles what the change includes, so that its confirmation is yet to come.
    pub is_preliminary: bool,
    pub asks_reason: bool,
    /// The alternatives to choose from. This is empty if there is no choice to make.
    pub options: Vec<ConsentOption>,
    /// The name of the production database, which the operator has to type.
    pub database_to_type: Option<String>,
}

#[derive(Clone, Debug)]
pub struct ConsentOption {
    pub label: String,
    pub takes_risk: bool,
    /// The override flags that choosing this option grants.
    pub overrides: Vec<&'static str>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FormAnswers {
    pub reason: String,
    /// The index of the chosen option.
    pub option: Option<usize>,
}

/// What a command tells its host.
pub enum HostMessage {
    /// Text for standard output, with escape sequences for its colours.
    Output(String),
    /// Text for standard error.
    Remark(String),
    /// The message of the error that ends the command. It is also printed as a remark.
    Failure(String),
    Progress(ProgressReader),
    /// The change has the consent that it needs, and is about to be stored under this id.
    ChangeBegun(Uuid),
    /// The command waits for the answers. Dropping the sender declines the change.
    Question(ConsentForm, mpsc::Sender<FormAnswers>),
}

/// The command's end of the connection.
#[derive(Clone)]
pub struct CommandHost(Arc<dyn Fn(HostMessage) + Send + Sync>);

impl CommandHost {
    pub fn new(deliver: impl Fn(HostMessage) + Send + Sync + 'static) -> Self {
        Self(Arc::new(deliver))
    }

    /// Creates the streams of a terminal that is `width` columns wide, and has no input.
    pub fn into_streams(self, width: usize) -> StandardStreams {
        let writer = |to_message| HostWriter {
            host: self.clone(),
            to_message,
            unfinished_line: Vec::new(),
            bytes_left: MAX_STREAM_BYTES,
        };

        StandardStreams {
            stdin: Box::new(io::empty()),
            stdout: Box::new(writer(HostMessage::Output)),
            stderr: Box::new(writer(HostMessage::Remark)),
            stdin_is_terminal: true,
            stdin_is_pipe: false,
            stdout_is_terminal: true,
            stdout_is_pipe: false,
            stdout_columns: Some(width),
            stdout_rows: None,
            stderr_is_terminal: true,
            stderr_columns: Some(width),
            host: Some(self),
        }
    }

    /// Blocks until the operator has submitted the form. Fails with declined (exit code 5) if they
    /// cancel it.
    pub fn ask(&self, form: ConsentForm) -> Result<FormAnswers> {
        let (sender, answers) = mpsc::channel();
        self.send(HostMessage::Question(form, sender));
        answers.recv().map_err(|_| declined_error())
    }

    pub(super) fn send(&self, message: HostMessage) {
        (self.0)(message);
    }
}

/// Sends text a line at a time, so that no character or escape sequence is split.
struct HostWriter {
    host: CommandHost,
    to_message: fn(String) -> HostMessage,
    unfinished_line: Vec<u8>,
    bytes_left: usize,
}

impl HostWriter {
    fn send_first(&mut self, length: usize) {
        let bytes: Vec<u8> = self.unfinished_line.drain(..length).collect();
        let text = String::from_utf8_lossy(&bytes).into_owned();
        self.host.send((self.to_message)(text));
    }
}

impl Write for HostWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        if self.bytes_left == 0 {
            return Ok(bytes.len());
        }

        let kept = &bytes[..bytes.len().min(self.bytes_left)];
        self.bytes_left -= kept.len();
        self.unfinished_line.extend_from_slice(kept);
        if self.bytes_left == 0 {
            self.unfinished_line.extend_from_slice(TRUNCATION_NOTE);
        }

        if let Some(line_end) = self.unfinished_line.iter().rposition(|byte| *byte == b'\n') {
            self.send_first(line_end + 1);
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Drop for HostWriter {
    fn drop(&mut self) {
        if !self.unfinished_line.is_empty() {
            self.send_first(self.unfinished_line.len());
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn output_arrives_in_whole_lines_and_is_limited() {
        let (sender, receiver) = mpsc::channel();
        let host = CommandHost::new(move |message| {
            if let HostMessage::Output(text) = message {
                sender.send(text).unwrap();
            }
        });

        let mut stdout = host.into_streams(80).stdout;
        for byte in "é\nnext".bytes() {
            stdout.write_all(&[byte]).unwrap();
        }
        assert_eq!(Vec::from_iter(receiver.try_iter()), ["é\n"]);

        for _ in 0..3 {
            stdout.write_all(&[b'x'; MAX_STREAM_BYTES]).unwrap();
        }
        let rest: String = receiver.try_iter().collect();
        assert!(rest.len() <= MAX_STREAM_BYTES + TRUNCATION_NOTE.len());
        assert!(rest.as_bytes().ends_with(TRUNCATION_NOTE));
    }
}
