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

/// A method in a stack trace.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct StackFrame {
    /// The method with its class, but without the namespace.
    pub method: String,
    /// The file name and line, as in `Carrier.cs:40`, if the service was built with symbols.
    pub location: Option<String>,
}

/// Like [`find_origin`], with the source location of each method.
pub(super) fn find_origin_frames(trace: &str, limit: usize) -> Vec<StackFrame> {
    let to_frame = |method: String| {
        let is_its_line = |line: &&str| parse_frame_method(line).as_ref() == Some(&method);
        StackFrame {
            location: trace.lines().find(is_its_line).and_then(parse_location),
            method: strip_namespace(&method).to_owned(),
        }
    };
    find_origin(trace, limit)
        .into_iter()
        .map(to_frame)
        .collect()
}

fn strip_namespace(method: &str) -> &str {
    // The name of a constructor begins with a dot of its own.
    let Some((class, _)) = method.rsplit_once('.') else {
        return method;
    };
    let class_start = class.trim_end_matches('.').rfind('.');
    &method[class_start.map_or(0, |dot| dot + 1)..]
}

/// Reads the end of a frame such as `at Shop.Carrier.Send() in /src/Carrier.cs:line 40`.
fn parse_location(line: &str) -> Option<String> {
    let (_, source) = line.rsplit_once(") in ")?;
    let (path, number) = source.rsplit_once(":line ")?;
    let file = path.rsplit(['/', '\\']).next()?;
    let number: String = number.chars().take_while(char::is_ascii_digit).collect();
    Some(format!("{file}:{number}"))
}

fn is_framework(method: &str) -> bool {
    FRAMEWORK_PREFIXES
        .iter()
        .any(|prefix| method.starts_with(prefix))
}
