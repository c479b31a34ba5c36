//! The flags that select messages by the judgement on their errors.

use clap::{Args, ValueEnum};

use crate::domain::judgement::{ClassFilter, ErrorCause, Verdict};

#[derive(Args, Clone, Debug)]
pub struct ClassFilterArgs {
    /// Cause of the error, as shown by `dlq groups`
    #[arg(long = "cause", value_enum, value_name = "CAUSE")]
    pub causes: Vec<ErrorCause>,

    /// Verdict on the error, as in JSON output; see `whizbang classify`
    #[arg(long = "verdict", value_enum, value_name = "VERDICT")]
    pub verdicts: Vec<Verdict>,
}

impl From<ClassFilterArgs> for ClassFilter {
    fn from(ClassFilterArgs { causes, verdicts }: ClassFilterArgs) -> Self {
        Self { verdicts, causes }
    }
}

/// Corrects a cause that was given as a verdict, or the reverse. The most similar spelling would be
/// no help: for `transient` that is `quarantine`, which means the opposite.
pub fn correct_mix_up(flag: &str, value: &str) -> Option<String> {
    let ignore_case = true;
    let cause = match flag {
        "--verdict" => ErrorCause::from_str(value, ignore_case).ok()?,
        "--cause" => <Verdict as ValueEnum>::from_str(value, ignore_case)
            .ok()?
            .into(),
        _ => return None,
    };
    Some(format!("use `--cause {cause}`"))
}
