//! Percent-encoding for the parts of a URL or a cursor.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC};

/// The characters that have to be encoded in a part of a URL (RFC 3986, section 2.3).
pub const URL_PART: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// The characters that a shell might interpret, and the one that separates the parts of a cursor.
pub const CURSOR_PART: &AsciiSet = &URL_PART.add(b'~').remove(b'+').remove(b':').remove(b',');
