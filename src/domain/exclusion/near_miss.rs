//! Recognizes an exclusion that matches nothing because it is misspelled.
//!
//! Such an exclusion would let a change reach the very messages that it should protect. But one that
//! merely has no matches today must still work, because a job runs it every night.

use std::collections::BTreeSet;

use super::Exclusion;
use crate::base::glob::Glob;
use crate::base::message_type::MessageType;
use crate::base::text::split_words;

/// Names that are shorter than this may differ by only one letter, or they would all be alike.
const LONG_NAME_LENGTH: usize = 6;
/// A word that is shorter than this is too like other words to be taken for a misspelling.
const LONG_WORD_LENGTH: usize = 5;
/// A pattern that starts like this isn't checked. It matches the same as with one `*`.
const UNCHECKED_PREFIX: &str = "**";
const WILDCARDS: [char; 3] = ['*', '?', '%'];
/// Quotes that reach the program were meant for a shell.
const QUOTES: [char; 2] = ['"', '\''];

/// What an exclusion was probably meant to be.
#[derive(Debug, PartialEq, Eq)]
pub enum NearMiss {
    /// It would match if it were read as a list, without case and punctuation, or as a wildcard.
    Misread(Vec<String>),
    /// It resembles selected types. That is a mistake unless the service has a type of its name.
    Similar(Vec<String>),
}

type Spellings = BTreeSet<String>;

impl Exclusion {
    /// Compares an exclusion that matches nothing with the types or tenants that are `selected`.
    pub fn find_near_miss(&self, selected: &[String]) -> Option<NearMiss> {
        let value = self.to_string();
        let value = value.trim().trim_matches(QUOTES);
        match self {
            Self::Type(_) if value.starts_with(UNCHECKED_PREFIX) => None,
            Self::Type(_) => {
                let parts = split_types(value, selected);
                let spellings = respell(&parts, |part| {
                    let exact = respell_type(part, selected);
                    if exact.is_empty() {
                        find_similar_types(part, selected)
                    } else {
                        exact
                    }
                })?;

                let is_misread = |part: &&str| !respell_type(part, selected).is_empty();
                Some(if parts.iter().any(is_misread) {
                    NearMiss::Misread(spellings)
                } else {
                    NearMiss::Similar(spellings)
                })
            }
            Self::Tenant(_) => {
                let tenants = |part: &str| respell_tenant(part, selected);
                respell(&[value], tenants)
                    .or_else(|| respell(&split_list(value), tenants))
                    .map(NearMiss::Misread)
            }
            Self::Group(_) => None,
        }
    }

    /// A pattern that matches at least the same types, and is never taken for a near miss.
    pub fn unchecked_pattern(&self) -> String {
        let name = MessageType::new(&self.to_string()).without_assemblies();
        format!("{UNCHECKED_PREFIX}{}*", name.trim_matches('*'))
    }
}

/// Replaces each part with the spellings that `find` gives for it. Returns `None` if it gives none.
fn respell(parts: &[&str], find: impl Fn(&str) -> Spellings) -> Option<Vec<String>> {
    let mut spellings = Vec::new();
    let mut found_any = false;
    for part in parts {
        let found = find(part);
        if found.is_empty() {
            spellings.push((*part).to_owned());
        }
        found_any |= !found.is_empty();
        spellings.extend(found);
    }
    found_any.then_some(spellings)
}

/// Splits at the usual separators, but not within the arguments of a generic type.
fn split_list(value: &str) -> Vec<&str> {
    let mut depth = 0;
    let is_separator = |c: char| {
        match c {
            '<' | '[' => depth += 1,
            '>' | ']' => depth -= 1,
            _ => {}
        }
        depth == 0 && (c.is_whitespace() || ",;|".contains(c))
    };

    let parts = value.split(is_separator);
    parts.filter(|part| !part.is_empty()).collect()
}

/// Splits a list of types. The commas of an assembly-qualified name don't make it one.
fn split_types<'v>(value: &'v str, selected: &[String]) -> Vec<&'v str> {
    let is_type = |name: &str| name.contains('.') && !respell_type(name, selected).is_empty();
    match split_list(value)[..] {
        _ if value.contains('=') => vec![value],
        [name, assembly] if name.contains('.') && value.contains(", ") && !is_type(assembly) => {
            vec![value]
        }
        ref parts => parts.to_vec(),
    }
}

/// Removes the differences between the spellings of a name. C# writes a nested type with a dot.
fn normalize(name: &str) -> String {
    let name = name.to_lowercase().replace('+', ".");
    name.replace([' ', '-', '_'], "")
}

/// Reads a value as a pattern for normalized names, which also takes SQL's wildcard.
fn lenient_pattern(value: &str) -> Option<Glob> {
    normalize(value).replace('%', "*").parse().ok()
}

fn respell_tenant(value: &str, selected: &[String]) -> Spellings {
    let pattern = lenient_pattern(value);
    let matches = |tenant: &&String| {
        let tenant = normalize(tenant);
        pattern.iter().any(|pattern| pattern.matches(&tenant))
    };
    selected.iter().filter(matches).cloned().collect()
}

/// Finds the spellings under which a value matches types. A pattern stays one, because it must also
/// cover the types that have no messages today.
fn respell_type(value: &str, selected: &[String]) -> Spellings {
    let patterns = lenient_pattern(value).map_or_else(Vec::new, |it| it.with_qualified_variants());
    let matches = |name: &&String| {
        let name = MessageType::new(name);
        let forms = [
            name.short(),
            name.without_assemblies(),
            name.without_version(),
        ];
        let forms = forms.map(|form| normalize(&form));
        patterns
            .iter()
            .any(|pattern| forms.iter().any(|form| pattern.matches(form)))
    };

    let spelling = |name: &String| {
        if value.contains(WILDCARDS) {
            copy_case(&value.replace('%', "*"), name)
        } else {
            MessageType::new(name).short()
        }
    };
    selected.iter().filter(matches).map(spelling).collect()
}

/// Gives each literal piece of a pattern the case that it has in `name`.
fn copy_case(pattern: &str, name: &str) -> String {
    let lowercase_name = name.to_ascii_lowercase();
    let respell_piece = |piece: &str| {
        let literal = piece.trim_end_matches(WILDCARDS);
        match lowercase_name.rfind(&literal.to_ascii_lowercase()) {
            Some(start) if !name.contains(literal) => {
                name[start..start + literal.len()].to_owned() + &piece[literal.len()..]
            }
            _ => piece.to_owned(),
        }
    };
    pattern
        .split_inclusive(WILDCARDS)
        .map(respell_piece)
        .collect()
}

/// Finds the types whose short name is at most two letters away, which includes the same name in
/// another namespace or assembly. If there are none, the value may be some words of a name.
fn find_similar_types(value: &str, selected: &[String]) -> Spellings {
    let typed = MessageType::new(value).short().to_lowercase();
    let max_distance = if typed.len() < LONG_NAME_LENGTH { 1 } else { 2 };
    let names = selected.iter().map(|name| MessageType::new(name).short());
    let similar: Spellings = names
        .filter(|name| strsim::osa_distance(&typed, &name.to_lowercase()) <= max_distance)
        .collect();
    if !similar.is_empty() && !value.contains(WILDCARDS) {
        return similar;
    }

    let words = split_words(value);
    let patterns = selected.iter().map(|name| find_words(&words, name));
    patterns.flatten().collect()
}

/// Builds a pattern for the words of `name` that are at most one letter away from `words`.
fn find_words(words: &[String], name: &str) -> Option<String> {
    let typed = words.concat();
    if typed.is_empty() {
        return None;
    }

    let max_distance = usize::from(typed.len() >= LONG_WORD_LENGTH);
    let name = MessageType::new(name).without_assemblies();
    let name_words = split_words(&name);
    let run = name_words
        .windows(words.len())
        .find(|run| strsim::osa_distance(&typed, &run.concat()) <= max_distance)?;
    Some(copy_case(&format!("*{}*", run.join("*")), &name))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(names: &[&str]) -> Vec<String> {
        names.iter().map(|name| (*name).to_owned()).collect()
    }

    #[test]
    fn a_type_is_compared_with_the_selected_ones() {
        let selected = names(&[
            "Shop.ChargeCard, Shop",
            "Shop.Pay.RefundPayment, Shop",
            "Shop.Payouts+Sent, Shop",
            "Shop.Pair`2[[Shop.Parcel, Shop],[Shop.Label, Shop]], Shop",
            "Orders",
        ]);
        let misread = |spellings: &[&str]| Some(NearMiss::Misread(names(spellings)));
        let similar = |spellings: &[&str]| Some(NearMiss::Similar(names(spellings)));

        for (value, expected) in [
            ("chargecard", misread(&["ChargeCard"])),
            ("ChargeCard ", misread(&["ChargeCard"])),
            ("Charge%", misread(&["Charge*"])),
            ("'*Charge*'", misread(&["*Charge*"])),
            ("*Charge*,*Void*", misread(&["*Charge*", "*Void*"])),
            ("ChargeCard Void", misread(&["ChargeCard", "Void"])),
            ("Payouts.Sent", misread(&["Payouts+Sent"])),
            ("Pair<Parcel, Label>", misread(&["Pair<Parcel,Label>"])),
            (
                "ChargeCrad,RefundPayment",
                misread(&["ChargeCard", "RefundPayment"]),
            ),
            ("payment", similar(&["*Payment*"])),
            ("Fund", None),
            ("*payment*", misread(&["*Payment*"])),
            ("ChargeCard,Invoice", misread(&["ChargeCard", "Invoice"])),
            ("Invoice, ChargeCard", misread(&["Invoice", "ChargeCard"])),
            (
                "Shop.Invoice, Shop.ChargeCard",
                misread(&["Shop.Invoice", "ChargeCard"]),
            ),
            ("ChrageCards", similar(&["ChargeCard"])),
            ("Billing.ChargeCard", similar(&["ChargeCard"])),
            ("Shop.ChargeCard, Billing", similar(&["ChargeCard"])),
            ("*ChargeCards*", similar(&["*Charge*Card*"])),
            ("*Paymnet*", similar(&["*Payment*"])),
            (".*Payment.*", similar(&["*Payment*"])),
            ("Shop.Payout.*", similar(&["*Shop*Payouts*"])),
            ("**Paymnet*", None),
            ("*Cart*", None),
            ("Payout,Invoice", similar(&["*Payouts*", "Invoice"])),
            ("Shop.Invoice, Orders", None),
            ("Shop.Invoice, Orders, Version=1.0.0.0", None),
            ("Batch<Invoice,Orders>", None),
        ] {
            let exclusion = Exclusion::Type(value.parse().unwrap());
            assert_eq!(exclusion.find_near_miss(&selected), expected, "{value}");
        }
    }

    #[test]
    fn tenants_with_similar_names_are_different_tenants() {
        let selected = names(&["nordwind", "acme"]);

        for (value, expected) in [
            ("Nordwind", &["nordwind"][..]),
            ("nord*", &["nordwind"]),
            ("\"nord-wind\"", &["nordwind"]),
            ("acme,globex", &["acme", "globex"]),
            ("nordwind2", &[]),
        ] {
            let near_miss = Exclusion::Tenant(value.to_owned()).find_near_miss(&selected);
            let expected = (!expected.is_empty()).then(|| NearMiss::Misread(names(expected)));
            assert_eq!(near_miss, expected, "{value}");
        }
    }
}
