//! Picks the frames of a stack trace that tell where an error happened.
//!
//! Framework frames depend on timing, such as whether a call completed synchronously, so they would
//! make one error look like several.

use super::exception::parse_frame_method;

/// How the methods of .NET and of common libraries start.
const FRAMEWORK_PREFIXES: [&str; 28] = [
    "System.",
    "Microsoft.",
    "Interop.",
    // The runtime generates these, some only after a method has been called a few times.
    "InvokeStub_",
    "lambda_method",
    "CallSite.",
    "ResolveService",
    "Castle.",
    "Amazon.",
    "Autofac.",
    "AutoMapper.",
    "Azure.",
    "Confluent.",
    "Dapper.",
    "FluentValidation.",
    "Flurl.",
    "Google.",
    "Grpc.",
    "MediatR.",
    "MongoDB.",
    "Newtonsoft.",
    "Npgsql.",
    "OpenTelemetry.",
    "Polly.",
    "RabbitMQ.",
    "Refit.",
    "StackExchange.",
    "Stripe.",
];
const LIBRARY_PREFIX: &str = "Whizbang.";

/// Returns up to `limit` of the application's innermost methods. If it has none in the trace,
/// returns the innermost method of the Whizbang library.
pub(super) fn find_origin(trace: &str, limit: usize) -> Vec<String> {
    let mut methods = Vec::new();
    let mut library_method = None;

    // A frame without arguments was cut off.
    for line in trace.lines().filter(|line| line.contains('(')) {
        let Some(method) = parse_frame_method(line).filter(|method| !is_framework(method)) else {
            continue;
        };

        if method.starts_with(LIBRARY_PREFIX) {
            library_method.get_or_insert(method);
        } else if !methods.contains(&method) {
            // An async method appears once more for each time that it rethrows.
            methods.push(method);
            if methods.len() == limit {
                break;
            }
        }
    }

    if methods.is_empty() {
        methods.extend(library_method);
    }
    methods
}

fn is_framework(method: &str) -> bool {
    FRAMEWORK_PREFIXES
        .iter()
        .any(|prefix| method.starts_with(prefix))
}
