# shellcheck shell=bash

# zip_folder FOLDER ARCHIVE: archives the contents of FOLDER. Git Bash has no zip, so 7-Zip will do too.
zip_folder() {
    local archive
    archive=$(cd "$(dirname "$2")" && pwd)/${2##*/}

    if command -v zip >/dev/null; then
        (cd "$1" && zip -q -r -D "$archive" .)
    elif command -v 7z >/dev/null; then
        (cd "$1" && 7z a -tzip "$archive" . >/dev/null)
    else
        echo "Install zip or 7-Zip to build ${2##*/}." >&2
        return 1
    fi
}
