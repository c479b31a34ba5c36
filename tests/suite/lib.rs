//! The attribute `#[suite::test]`, which says in which tier a test is and on which eras it runs.
//!
//! The standard test harness knows only ignored tests and filters on names. So a test outside the
//! quick tier is ignored, and one of the full tier also has `only_in_full` in its name.

use proc_macro2::{Ident, Span, TokenStream};
use quote::{format_ident, quote};
use syn::meta::ParseNestedMeta;
use syn::parse::Parser;
use syn::{Error, ItemFn, Result};

/// The eras of a test that lists none.
const COMMON_ERAS: [&str; 4] = ["V0_1024", "V0_2603", "V0_4521", "V0_8901"];

/// The releases that most services run.
const RECENT_ERAS: [&str; 2] = ["V0_4521", "V0_8901"];

/// Declares a test, which may be `async`.
///
/// | Tier | Runs in |
/// |---|---|
/// | `quick` | `cargo test`, `.ci/run` and `.ci/run full` |
/// | `standard`, the default | `.ci/run` and `.ci/run full` |
/// | `full` | `.ci/run full` |
///
/// A function that takes a `TestDatabase` also names its eras, and becomes a test for each. One of
/// them, which the function's name decides, is in the given tier.
///
/// | Eras | The other eras |
/// |---|---|
/// | `any_era`, `any_era(V0_1024, V0_2603)` | Are in the full tier, because the rule doesn't depend on the era |
/// | `each_era`, `each_era(V0_1024, V0_2603)` | Are in the next tier, but a standard test keeps the recent releases in its own |
/// | `era(StandAlone)` | There are none |
#[proc_macro_attribute]
pub fn test(
    arguments: proc_macro::TokenStream,
    function: proc_macro::TokenStream,
) -> proc_macro::TokenStream {
    expand(arguments.into(), function.into())
        .unwrap_or_else(Error::into_compile_error)
        .into()
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Tier {
    Quick,
    #[default]
    Standard,
    Full,
}

#[derive(Default)]
struct Arguments {
    tier: Option<Tier>,
    /// Variants of `Era`. There are none if the function takes no database.
    eras: Vec<Ident>,
    /// The earliest tier for all eras but the chosen one.
    other_eras_from: Tier,
}

impl Arguments {
    fn parse(tokens: TokenStream) -> Result<Self> {
        let mut arguments = Self::default();
        syn::meta::parser(|argument| arguments.add(&argument)).parse2(tokens)?;
        Ok(arguments)
    }

    fn add(&mut self, argument: &ParseNestedMeta) -> Result<()> {
        match argument.path.require_ident()?.to_string().as_str() {
            "quick" => self.set_tier(argument, Tier::Quick),
            "standard" => self.set_tier(argument, Tier::Standard),
            "full" => self.set_tier(argument, Tier::Full),
            "each_era" => self.set_eras(argument, Tier::Standard),
            "any_era" => self.set_eras(argument, Tier::Full),
            "era" => {
                self.set_eras(argument, Tier::Standard)?;
                if self.eras.len() > 1 {
                    return Err(argument.error("name one era, or use each_era or any_era"));
                }
                Ok(())
            }
            _ => Err(argument.error("expected quick, standard, full, era, each_era or any_era")),
        }
    }

    fn set_tier(&mut self, argument: &ParseNestedMeta, tier: Tier) -> Result<()> {
        match self.tier.replace(tier) {
            Some(_) => Err(argument.error("the test already has a tier")),
            None => Ok(()),
        }
    }

    fn set_eras(&mut self, argument: &ParseNestedMeta, other_eras_from: Tier) -> Result<()> {
        if !self.eras.is_empty() {
            return Err(argument.error("the test already has its eras"));
        }

        self.eras = parse_eras(argument)?;
        self.other_eras_from = other_eras_from;
        Ok(())
    }

    fn tier(&self) -> Tier {
        self.tier.unwrap_or_default()
    }

    /// Returns each era with its tier. The choice depends only on the function's name, so adding
    /// or moving a test doesn't change the era of any other.
    fn eras_with_tiers(&self, function: &str) -> impl Iterator<Item = (&Ident, Tier)> {
        let checksum: usize = function.bytes().map(usize::from).sum();

        self.eras.iter().enumerate().map(move |(index, era)| {
            if index == checksum % self.eras.len() {
                (era, self.tier())
            } else if self.tier() == Tier::Quick || RECENT_ERAS.iter().any(|name| era == name) {
                (era, self.tier().max(self.other_eras_from))
            } else {
                (era, Tier::Full)
            }
        })
    }
}

fn parse_eras(argument: &ParseNestedMeta) -> Result<Vec<Ident>> {
    if !argument.input.peek(syn::token::Paren) {
        let common = COMMON_ERAS.map(|era| Ident::new(era, Span::call_site()));
        return Ok(common.into());
    }

    let mut eras = Vec::new();
    argument.parse_nested_meta(|era| {
        eras.push(era.path.require_ident()?.clone());
        Ok(())
    })?;
    Ok(eras)
}

fn expand(arguments: TokenStream, function: TokenStream) -> Result<TokenStream> {
    let arguments = Arguments::parse(arguments)?;
    let function: ItemFn = syn::parse2(function)?;

    // These would stay on the body, where the harness doesn't see them.
    for attribute in &function.attrs {
        if attribute.path().is_ident("ignore") || attribute.path().is_ident("should_panic") {
            let message = "this attribute has no effect on a `#[suite::test]`";
            return Err(Error::new_spanned(attribute, message));
        }
    }

    if function.sig.inputs.is_empty() != arguments.eras.is_empty() {
        let message = "a test takes a database if and only if it has era, each_era or any_era";
        return Err(Error::new_spanned(&function.sig, message));
    }

    if !arguments.eras.is_empty() && function.sig.asyncness.is_none() {
        let message = "a test that takes a database must be `async`";
        return Err(Error::new_spanned(&function.sig, message));
    }

    if arguments.eras.is_empty() {
        Ok(single_test(arguments.tier(), &function))
    } else {
        Ok(era_tests(&arguments, &function))
    }
}

/// Makes the test `name`, or `name::only_in_full`.
fn single_test(tier: Tier, function: &ItemFn) -> TokenStream {
    let name = &function.sig.ident;
    let attributes = test_attributes(tier);
    let run = if function.sig.asyncness.is_some() {
        quote!(crate::support::test_run::run_async(path, || Box::pin(#name())))
    } else {
        quote!(crate::support::test_run::run(path, #name))
    };

    if tier == Tier::Full {
        quote! {
            #function

            mod #name {
                use super::#name;

                #attributes
                fn only_in_full() {
                    let path = module_path!();
                    #run;
                }
            }
        }
    } else {
        quote! {
            #attributes
            fn #name() {
                #function

                let path = concat!(module_path!(), "::", stringify!(#name));
                #run;
            }
        }
    }
}

/// Makes tests such as `name::era_0_1024` and `name::era_0_2603_only_in_full`.
fn era_tests(arguments: &Arguments, function: &ItemFn) -> TokenStream {
    let name = &function.sig.ident;
    let tests = arguments
        .eras_with_tiers(&name.to_string())
        .map(|(era, tier)| {
            let suffix = if tier == Tier::Full {
                "_only_in_full"
            } else {
                ""
            };
            let name = era.to_string().replace("StandAlone", "stand_alone");
            let test = format_ident!("era_{}{suffix}", name.trim_start_matches('V'));
            let attributes = test_attributes(tier);

            quote! {
                #attributes
                fn #test() {
                    run_on(Era::#era, module_path!(), TEST);
                }
            }
        })
        .collect::<TokenStream>();

    quote! {
        #function

        mod #name {
            use crate::support::era::Era;
            use crate::support::test_run::{EraTest, run_on};

            const TEST: EraTest = |db| Box::pin(super::#name(db));

            #tests
        }
    }
}

fn test_attributes(tier: Tier) -> TokenStream {
    match tier {
        Tier::Quick => quote!(#[test]),
        Tier::Standard => quote!(#[test] #[ignore = "standard tier"]),
        Tier::Full => quote!(#[test] #[ignore = "full tier"]),
    }
}
