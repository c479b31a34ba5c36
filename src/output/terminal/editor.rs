//! Lets the user edit text in their editor. Callers must check that the session is interactive.

use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};

use uuid::Uuid;

use crate::error::{Error, ExitStatus, Result};
use crate::platform::process::editor_command;
use crate::platform::{FileAccess, files};

/// A private temporary file that is deleted on drop, unless it is kept.
pub struct EditorDraft {
    dir: PathBuf,
    /// Whether to leave the file in place on drop.
    pub keep: bool,
}

impl EditorDraft {
    /// Writes `text` to a file in a new private directory under `parent`.
    pub fn new(parent: &Path, text: &str) -> Result<Self> {
        let dir = parent.join(format!("whizbang-{}", Uuid::now_v7()));
        let write_error = |error: std::io::Error| {
            let message = format!("cannot write a draft in {}", parent.display());
            Error::new(ExitStatus::Failed, message).because(error)
        };

        files::create_private_dir(&dir).map_err(write_error)?;

        let draft = Self { dir, keep: false };
        let mut file =
            files::create_new(&draft.path(), FileAccess::Private).map_err(write_error)?;
        file.write_all(text.as_bytes()).map_err(write_error)?;
        Ok(draft)
    }

    /// Runs the shell command `editor` on the file. If the editor fails, the error is
    /// [`ExitStatus::Declined`].
    pub fn edit(&self, editor: &str) -> Result<()> {
        let status = editor_command(editor, &self.path())
            .status()
            .map_err(|error| {
                Error::new(ExitStatus::Failed, "cannot start a shell").because(error)
            })?;

        if !status.success() {
            return Err(Error::new(
                ExitStatus::Declined,
                format!("the editor `{editor}` failed ({status}); nothing was changed"),
            ));
        }
        Ok(())
    }

    pub fn path(&self) -> PathBuf {
        self.dir.join("body.json")
    }
}

impl Drop for EditorDraft {
    fn drop(&mut self) {
        if !self.keep {
            // Best effort. A leftover directory is still private.
            let _ = fs::remove_dir_all(&self.dir);
        }
    }
}
