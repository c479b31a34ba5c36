//! Recognizes the keys that .NET services use for names, postal addresses, phone numbers and dates
//! of birth.
//!
//! Similar keys for products, events, types, tenants, hosts and queues must stay visible.

use crate::base::text::split_words;

/// Words for people: `customerName` is the name of a person.
const PERSON_WORDS: [&str; 21] = [
    "addressee",
    "beneficiary",
    "buyer",
    "client",
    "contact",
    "customer",
    "driver",
    "employee",
    "guest",
    "holder",
    "passenger",
    "patient",
    "payee",
    "payer",
    "person",
    "receiver",
    "recipient",
    "sender",
    "subscriber",
    "user",
    "visitor",
];
/// Suffixes for an object about a person: `customerDetails`.
const DETAIL_SUFFIXES: [&str; 5] = ["data", "details", "info", "information", "profile"];
/// Prefixes that make a name personal: `firstName`, `shippingName`.
const PERSONAL_NAME_PREFIXES: [&str; 13] = [
    "first", "last", "sur", "fore", "given", "family", "middle", "maiden", "nick", "shipping",
    "billing", "delivery", "owner",
];
/// Qualifiers of a name that are ignored: `customerFullName`.
const NAME_QUALIFIERS: [&str; 4] = ["full", "display", "legal", "preferred"];
/// Words for machines: `hostAddress` is not a postal address, and must stay visible.
const MACHINE_WORDS: [&str; 23] = [
    "base",
    "bind",
    "broker",
    "bus",
    "destination",
    "endpoint",
    "fault",
    "host",
    "input",
    "instance",
    "ip",
    "ipv",
    "listen",
    "local",
    "mac",
    "network",
    "node",
    "queue",
    "remote",
    "response",
    "server",
    "service",
    "source",
];
/// Pairs of adjacent words that mark personal data.
const PERSONAL_PAIRS: [[&str; 2]; 13] = [
    ["zip", "code"],
    ["post", "code"],
    ["postal", "code"],
    ["house", "number"],
    ["ship", "to"],
    ["bill", "to"],
    ["deliver", "to"],
    ["contact", "number"],
    ["contact", "person"],
    ["account", "holder"],
    ["mobile", "number"],
    ["fax", "number"],
    ["tel", "number"],
];
/// Words that are personal only at the end of a key: `customerMobile`, but not `mobileApp`.
const PERSONAL_SUFFIXES: [&str; 5] = ["addressee", "fax", "mobile", "tel", "zip"];
/// Suffixes that refer to personal data without revealing it: `addressId`.
const HARMLESS_SUFFIXES: [&str; 4] = ["id", "ids", "type", "count"];
/// Words that are often written together with the one before: `postcode`, `username`.
const COMPOUND_SUFFIXES: [&str; 4] = ["name", "address", "code", "number"];

/// Whether `key` holds personal data. Inside an object about a person (`in_person`), a plain `name`
/// does too.
pub(super) fn is_personal_key(key: &str, in_person: bool) -> bool {
    let words = split_words(key);
    let mut parts = Vec::new();
    if in_person {
        parts.push("person");
    }
    parts.extend(words.iter().flat_map(|word| split_compound(singular(word))));

    let Some(last) = parts.last() else {
        return false;
    };
    if HARMLESS_SUFFIXES.contains(last) {
        return false;
    }

    PERSONAL_SUFFIXES.contains(last)
        || parts
            .windows(2)
            .any(|pair| PERSONAL_PAIRS.iter().any(|personal| personal == pair))
        || (0..parts.len()).any(|at| is_personal_word(parts[at], &parts[..at]))
}

fn is_personal_word(word: &str, preceding: &[&str]) -> bool {
    match word {
        "name" => is_personal_name(preceding),
        "address" => !preceding
            .last()
            .is_some_and(|owner| MACHINE_WORDS.contains(owner)),
        "dob" => true,
        _ => word.ends_with("phone") || word.starts_with("street") || word.contains("birth"),
    }
}

/// Whether the object or list under `key` describes people. `in_person` is whether its parent does.
pub(super) fn is_about_person(key: &str, in_person: bool) -> bool {
    let words = split_words(key);
    let words: Vec<&str> = words.iter().map(|word| singular(word)).collect();
    match words
        .iter()
        .rev()
        .find(|word| !DETAIL_SUFFIXES.contains(word))
    {
        Some(word) => PERSON_WORDS.contains(word),
        None => in_person,
    }
}

/// Whether any word of `text` may be a personal key. This is for text that is not valid JSON.
pub(super) fn occurs_in(text: &str) -> bool {
    let keys = || text.split(|c: char| !c.is_alphanumeric() && !"_-.".contains(c));
    let in_person = keys().any(|key| is_about_person(key, false));
    keys().any(|key| is_personal_key(key, in_person))
}

/// Whether the word `name` refers to a person's name when it follows these words.
fn is_personal_name(preceding: &[&str]) -> bool {
    match preceding
        .iter()
        .rposition(|word| !NAME_QUALIFIERS.contains(word))
    {
        Some(at) => {
            PERSON_WORDS.contains(&preceding[at]) || PERSONAL_NAME_PREFIXES.contains(&preceding[at])
        }
        // Anything can have a `name`, but a `fullName` is almost always a person's.
        None => preceding.last() == Some(&"full"),
    }
}

fn singular(word: &str) -> &str {
    match word {
        "details" | "address" => word,
        "addresses" => "address",
        _ if word.len() > 3 => word.strip_suffix('s').unwrap_or(word),
        _ => word,
    }
}

/// Splits a compound such as `postcode` in two. Other words stay whole.
fn split_compound(word: &str) -> impl Iterator<Item = &str> {
    let suffix_start = COMPOUND_SUFFIXES
        .iter()
        .find_map(|end| word.strip_suffix(end))
        .map_or(0, str::len);
    let (first, second) = word.split_at(suffix_start);
    [first, second].into_iter().filter(|part| !part.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_addresses_and_phone_numbers_are_found_in_any_spelling() {
        for key in [
            "firstName",
            "FirstName",
            "first_name",
            "FIRSTNAME",
            "last-name",
            "Surname",
            "fullName",
            "customerFullName",
            "customer.name",
            "CustomerName",
            "userName",
            "username",
            "contactName",
            "recipient_name",
            "shippingName",
            "accountHolder",
            "address",
            "Addresses",
            "deliveryAddress",
            "deliveryAddress.line1",
            "address_line_1",
            "billingAddresses",
            "shipTo",
            "street",
            "streetName",
            "houseNumber",
            "postcode",
            "postCode",
            "PostalCode",
            "zip",
            "zipcode",
            "ship_zip",
            "phone",
            "phoneNumber",
            "PhoneNumbers",
            "telephone",
            "homePhone",
            "mobile",
            "mobileNumber",
            "fax",
            "DateOfBirth",
            "birthdate",
            "DOB",
        ] {
            assert!(is_personal_key(key, false), "{key}");
        }
    }

    #[test]
    fn operational_keys_stay_visible() {
        for key in [
            "",
            "name",
            "productName",
            "eventName",
            "typeName",
            "typeFullName",
            "tenantName",
            "hostName",
            "hostname",
            "queueName",
            "fileName",
            "className",
            "serviceName",
            "displayName",
            "ipAddress",
            "ipv4Address",
            "hostAddress",
            "busAddress",
            "destinationAddress",
            "endpoint_address",
            "addressId",
            "addressType",
            "customerId",
            "customer",
            "userId",
            "mobileApp",
            "zipFile",
            "orderNumber",
            "statusCode",
            "errorCode",
            "number",
            "code",
            "city",
            "country",
            "rename",
        ] {
            assert!(!is_personal_key(key, false), "{key}");
        }
    }

    #[test]
    fn a_name_is_personal_in_an_object_about_a_person() {
        for key in [
            "customer",
            "Customers",
            "customerDetails",
            "billing_contact",
            "order.buyer",
        ] {
            assert!(is_about_person(key, false), "{key}");
        }

        for key in ["customerOrder", "product", "details", "tenant"] {
            assert!(!is_about_person(key, false), "{key}");
        }

        assert!(is_about_person("profile", true));
        assert!(!is_about_person("company", true));

        let in_person = true;
        for key in ["name", "displayName"] {
            assert!(is_personal_key(key, in_person), "{key}");
        }
        for key in ["tierName", "id", "status"] {
            assert!(!is_personal_key(key, in_person), "{key}");
        }
    }
}
