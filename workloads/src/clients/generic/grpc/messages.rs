//! Converts between JSON and protobuf messages, and finds the fields that a message lacks.

use basics::{Context, Error, Result};
use bytes::Bytes;
use prost::Message;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, SerializeOptions};
use serde_json::{Map, Value as Json};

use crate::clients::generic::options::{Answer, Status};
use crate::clients::protocol::Invalid;

/// Encodes a request. The error names the field below `json`.
pub(super) fn encode(kind: &MessageDescriptor, json: &Json) -> Result<Vec<u8>, Invalid> {
    let message = DynamicMessage::deserialize(kind.clone(), json).or_else(|_| {
        let json = conform(kind, json.clone(), "json")?;
        DynamicMessage::deserialize(kind.clone(), json).map_err(|why| Invalid::new("json", why))
    });
    Ok(message?.encode_to_vec())
}

/// Turns numbers into text where a field is a string, since workloads write numbers and most
/// stores keep strings. Fails at the innermost field that still does not fit.
fn conform(kind: &MessageDescriptor, json: Json, path: &str) -> Result<Json, Invalid> {
    let fields = match json {
        Json::Object(fields) if !has_own_mapping(kind) => fields,
        other => return Ok(other),
    };
    let mut conformed = Map::new();
    for (name, value) in fields {
        let path = format!("{path}.{name}");
        let field = kind
            .get_field_by_json_name(&name)
            .map_or_else(|| field_of(kind, &name), Ok);
        let field = field.map_err(|why| Invalid::new(&path, why))?;
        let alone = Map::from_iter([(name, conform_value(&field, value, &path)?)]);
        if let Err(why) = DynamicMessage::deserialize(kind.clone(), &alone) {
            let invalid = Invalid::new(
                &path,
                format!("the field is of the type {:?}: {why}", field.kind()),
            );
            return Err(match field.kind() {
                Kind::Bytes => invalid
                    .with_hint("write bytes in base64, as {key.base64} and {value.base64} are"),
                Kind::Int32 | Kind::Int64 | Kind::Uint32 | Kind::Uint64 => {
                    invalid.with_hint("{key.number} is the key as a number")
                }
                _ => invalid,
            });
        }
        conformed.extend(alone);
    }
    Ok(conformed.into())
}

fn conform_value(field: &FieldDescriptor, value: Json, path: &str) -> Result<Json, Invalid> {
    match (value, field.kind()) {
        (Json::Array(items), _) => {
            let items = items.into_iter().enumerate();
            items
                .map(|(at, item)| conform_value(field, item, &format!("{path}.{at}")))
                .collect()
        }
        (Json::Number(number), Kind::String) => Ok(number.to_string().into()),
        (value, Kind::Message(inner)) => conform(&inner, value, path),
        (value, _) => Ok(value),
    }
}

/// Decodes a response. Fields have the names of the `.proto` file, and those with a default value
/// are there too, so that a rule can test for `false` or `""`.
pub(super) fn decode(kind: MessageDescriptor, bytes: Bytes) -> Result<Json> {
    let message =
        DynamicMessage::decode(kind, bytes).or_failed("the answer is not the method's message")?;
    let options = SerializeOptions::new()
        .use_proto_field_name(true)
        .skip_default_fields(false)
        .stringify_64_bit_integers(false);
    let json = message.serialize_with_options(serde_json::value::Serializer, &options);
    json.or_failed("the answer has no form in JSON")
}

/// Refuses a pointer that leads nowhere in any of these responses. With a misspelt `lacks`, every
/// read would find nothing, and the system would get the blame.
pub(super) fn check_rules(
    rules: &[Answer],
    responses: &[MessageDescriptor],
) -> Result<(), Invalid> {
    let success = Status::Name(super::STATUSES[0].to_owned());
    for (at, rule) in rules.iter().enumerate() {
        // With any other status, the body is the status's own text.
        let has_message = rule.status.as_ref().is_none_or(|status| *status == success);
        for pointer in rule.pointers().filter(|_| has_message) {
            let followed = responses.iter().map(|response| {
                follow(response.clone(), pointer)
                    .and_then(|path| check_condition(rule, pointer, &path))
            });
            if let Some(Err(why)) = followed.reduce(Result::or) {
                return Err(Invalid::new(&format!("answers.{at}"), why));
            }
        }
    }
    Ok(())
}

/// Refuses a condition on the last field of `path` that always holds, or never.
fn check_condition(rule: &Answer, pointer: &String, path: &[FieldDescriptor]) -> Result<()> {
    let Some(field) = path.last() else {
        return Ok(());
    };
    let is_always_there = pointer.rfind('/') == Some(0) && !field.supports_presence();
    if is_always_there
        && rule
            .has
            .iter()
            .chain(&rule.lacks)
            .any(|tested| tested == pointer)
    {
        let why = format!(
            "every answer has `{}`, if only with its default value",
            field.name()
        );
        return Err(Error::usage(why).with_hint("test it with `equals`"));
    }
    match (rule.equals.get(pointer), field.kind()) {
        (Some(Json::String(name)), Kind::Enum(names))
            if names.get_value_by_name(name).is_none() =>
        {
            Err(Error::unknown(
                "value",
                name,
                names
                    .enum_descriptor_proto()
                    .value
                    .iter()
                    .map(|value| value.name()),
            ))
        }
        (None | Some(Json::Array(_)), _)
        | (_, Kind::Message(_))
        | (Some(Json::Bool(_)), Kind::Bool) => Ok(()),
        (Some(Json::String(_)), Kind::String | Kind::Bytes | Kind::Enum(_)) => Ok(()),
        (Some(Json::Number(_)), kind)
            if !matches!(
                kind,
                Kind::Bool | Kind::String | Kind::Bytes | Kind::Enum(_)
            ) =>
        {
            Ok(())
        }
        (Some(wanted), kind) => Err(Error::usage(format!(
            "`{}` is of the type {kind:?}, so it is never {wanted}",
            field.name()
        ))),
    }
}

/// Returns the fields along a pointer.
fn follow(mut kind: MessageDescriptor, pointer: &str) -> Result<Vec<FieldDescriptor>> {
    let mut path = Vec::new();
    let mut steps = pointer.split('/').skip(1);
    while let Some(name) = steps.next().filter(|_| !has_own_mapping(&kind)) {
        let field = field_of(&kind, name)?;
        if field.is_list()
            && steps
                .next()
                .is_some_and(|index| index != "*" && index.parse::<usize>().is_err())
        {
            return Err(Error::usage(format!("`{name}` is a list"))
                .with_hint(format!("{name}/0 is its first item")));
        }
        path.push(field.clone());
        match field.kind() {
            Kind::Message(inner) => kind = inner,
            _ if steps.next().is_some() => {
                return Err(Error::usage(format!("`{name}` has no fields")));
            }
            _ => break,
        }
    }
    Ok(path)
}

/// Returns whether the message's JSON is no table of its fields, as with a map or a timestamp.
fn has_own_mapping(kind: &MessageDescriptor) -> bool {
    kind.is_map_entry() || kind.package_name() == "google.protobuf"
}

fn field_of(kind: &MessageDescriptor, name: &str) -> Result<FieldDescriptor> {
    kind.get_field_by_name(name).ok_or_else(|| {
        let known = kind
            .descriptor_proto()
            .field
            .iter()
            .map(|field| field.name());
        Error::unknown("field", name, known).within(kind.full_name())
    })
}
