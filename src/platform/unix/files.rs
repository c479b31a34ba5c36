//! Who may read a file.

use std::fs::{DirBuilder, File, Metadata, Permissions};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt, OpenOptionsExt, PermissionsExt};
use std::path::Path;

use crate::platform::FileAccess;

/// Creates a file for reading and writing, and fails if it exists. The file can be renamed or
/// removed while it is open.
pub fn create_new(path: &Path, access: FileAccess<'_>) -> io::Result<File> {
    let permissions = match access {
        FileAccess::Private => None,
        FileAccess::Public => Some(Permissions::from_mode(0o644)),
        FileAccess::SameAs(existing) => Some(existing.metadata()?.permissions()),
    };

    let file = File::options()
        .read(true)
        .write(true)
        .create_new(true)
        .mode(0o600)
        .open(path)?;

    // Unlike the mode above, this is not subject to the umask.
    if let Some(permissions) = permissions
        && let Err(error) = file.set_permissions(permissions)
    {
        let _ = std::fs::remove_file(path);
        return Err(error);
    }
    Ok(file)
}

/// Creates a directory whose files only the current user can reach, whoever writes them.
pub fn create_private_dir(path: &Path) -> io::Result<()> {
    DirBuilder::new().mode(0o700).create(path)
}

/// Whether other users can access a file that holds passwords.
pub fn is_open_to_others(metadata: &Metadata) -> bool {
    metadata.mode() & 0o077 != 0
}

/// Whether other users can access a private key. As in libpq, the group may read a key that root
/// owns.
pub fn is_key_open_to_others(metadata: &Metadata) -> bool {
    let forbidden_mode_bits = if metadata.uid() == 0 { 0o037 } else { 0o077 };
    metadata.mode() & forbidden_mode_bits != 0
}
