//! The program: hands the process's arguments, environment and streams to the library.

use std::process::ExitCode;

fn main() -> ExitCode {
    let status = whizbang::run_main(|| {
        let env = whizbang::Env::from_process();
        let streams = whizbang::StandardStreams::from_process();
        whizbang::run(std::env::args_os().collect(), env, streams)
    });
    ExitCode::from(status as u8)
}
