//! Who may read a file, as set by its access control list (ACL).

use std::fs::{self, File, Metadata};
use std::io;
use std::os::windows::fs::OpenOptionsExt;
use std::path::Path;

use windows_permissions::constants::SeObjectType::SE_FILE_OBJECT;
use windows_permissions::constants::{AccessRights, SecurityInformation};
use windows_permissions::utilities::current_process_sid;
use windows_permissions::wrappers::{GetNamedSecurityInfo, SetSecurityInfo};
use windows_permissions::{LocalBox, SecurityDescriptor};

use crate::platform::FileAccess;

const FILE_SHARE_DELETE: u32 = 0x4;
/// The flag without which a directory can't be opened.
const FILE_FLAG_BACKUP_SEMANTICS: u32 = 0x0200_0000;

/// A public file inherits the ACL of its folder.
pub fn create_new(path: &Path, access: FileAccess<'_>) -> io::Result<File> {
    // NTFS would write to a hidden stream of the file that is named before the colon.
    let name = path.file_name().unwrap_or_default();
    if name.to_string_lossy().contains(':') {
        let message = "the name of a file can't contain `:`";
        return Err(io::Error::new(io::ErrorKind::InvalidFilename, message));
    }

    let mut options = File::options();
    options.read(true).write(true).create_new(true);

    let descriptor = match access {
        FileAccess::Public => return options.open(path),
        FileAccess::Private => current_user_only("")?,
        FileAccess::SameAs(existing) => {
            GetNamedSecurityInfo(existing, SE_FILE_OBJECT, SecurityInformation::Dacl)?
        }
    };

    // The file begins with its folder's ACL, but nobody can open it for reading while we have it.
    let rights = AccessRights::GenericRead | AccessRights::GenericWrite | AccessRights::WriteDac;
    let mut file = options
        .access_mode(rights.bits())
        .share_mode(FILE_SHARE_DELETE)
        .open(path)?;

    if let Err(error) = replace_acl(&mut file, &descriptor) {
        let _ = fs::remove_file(path);
        return Err(error);
    }
    Ok(file)
}

pub fn create_private_dir(path: &Path) -> io::Result<()> {
    fs::create_dir(path)?;

    let mut dir = File::options()
        .access_mode((AccessRights::GenericRead | AccessRights::WriteDac).bits())
        .custom_flags(FILE_FLAG_BACKUP_SEMANTICS)
        .open(path)?;
    let inherited_by_files_and_folders = "OICI";
    let descriptor = current_user_only(inherited_by_files_and_folders)?;
    replace_acl(&mut dir, &descriptor)
}

/// As in libpq, the folder is trusted to protect the file.
pub fn is_open_to_others(_: &Metadata) -> bool {
    false
}

/// As in libpq, the folder is trusted to protect the key.
pub fn is_key_open_to_others(_: &Metadata) -> bool {
    false
}

/// Builds an ACL whose only entry allows the current user full access.
fn current_user_only(inheritance: &str) -> io::Result<LocalBox<SecurityDescriptor>> {
    format!("D:P(A;{inheritance};FA;;;{})", current_process_sid()?).parse()
}

/// Replaces the whole ACL, including what the file has inherited.
fn replace_acl(file: &mut File, descriptor: &SecurityDescriptor) -> io::Result<()> {
    let parts = SecurityInformation::Dacl | SecurityInformation::ProtectedDacl;
    let owner = None;
    let group = None;
    let audit_acl = None;
    let acl = descriptor.dacl();

    SetSecurityInfo(file, SE_FILE_OBJECT, parts, owner, group, acl, audit_acl).map_err(|error| {
        io::Error::new(error.kind(), format!("cannot set its permissions: {error}"))
    })
}
