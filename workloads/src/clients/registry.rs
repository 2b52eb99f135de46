//! Finds a client by the name of its table, and reads and writes that table.

use std::fmt;

use basics::Result;
use parking_lot::RwLock;
use serde::de::{self, DeserializeOwned, EnumAccess, VariantAccess};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value as Json;

use super::options::ClientOptions;
use super::protocol::Protocol;
use crate::kinds::check_new_name;

/// Lists the options types of the built-in clients.
///
/// This is a macro because each type must meet the format's own parser. Only then does an error
/// know its line, and a written table keep the order of its fields.
macro_rules! built_in {
    ($($options:ty,)+) => {
        impl options::ClientOptions {
            fn built_in() -> Vec<&'static str> {
                vec![$(<$options as protocol::Protocol>::name()),+]
            }

            fn read_built_in<'de, T: serde::de::VariantAccess<'de>>(
                name: &str,
                table: T,
            ) -> Result<Self, T::Error> {
                $(if name == <$options as protocol::Protocol>::name() {
                    return table.newtype_variant::<$options>().map(Self::new);
                })+
                Err(serde::de::Error::unknown_variant(name, &[]))
            }
        }

        #[cfg(feature = "schema")]
        impl schemars::JsonSchema for options::ClientOptions {
            fn schema_name() -> std::borrow::Cow<'static, str> {
                "Client".into()
            }

            fn json_schema(all: &mut schemars::SchemaGenerator) -> schemars::Schema {
                let tables = [$(all.subschema_for::<$options>()),+];
                let tables: serde_json::Value = Self::built_in().into_iter().zip(tables).collect();
                schemars::json_schema!({
                    "type": "object", "properties": tables, "additionalProperties": false,
                    "minProperties": 1, "maxProperties": 1,
                })
            }
        }

        impl serde::Serialize for options::ClientOptions {
            fn serialize<S: serde::Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                $(if let Some(options) = self.of::<$options>() {
                    return self.write(options, to);
                })+
                self.write(&registry::without_nulls(&self.table), to)
            }
        }
    };
}
pub(super) use built_in;

/// Reads the table of a registered client.
type Reader = fn(Json) -> serde_json::Result<ClientOptions>;

static REGISTERED: RwLock<Vec<(&str, Reader)>> = RwLock::new(Vec::new());

/// How many of the first built-in clients a program cannot replace. A new one must not take a name from a program.
const RESERVED_COUNT: usize = 9;

/// Adds a client to this process. A definition can then choose it with `[client.NAME]`. It takes the
/// place of a built-in `grpc`, `lines`, `resp` or `command`, and of any client that a later release adds.
///
/// Call it at the start of `main`: a run starts the program again inside its sandbox.
///
/// # Errors
/// Fails if the name is taken, or is not 1 to 32 letters, digits or dashes.
pub fn register<P: Protocol + Serialize + DeserializeOwned>() -> Result<()> {
    let mut registered = REGISTERED.write();
    let mut taken = ClientOptions::built_in();
    taken.truncate(RESERVED_COUNT);
    taken.extend(registered.iter().map(|(name, _)| name));
    check_new_name("client", P::name(), &taken)?;
    registered.push((P::name(), |table| {
        P::deserialize(table).map(ClientOptions::new)
    }));
    Ok(())
}

fn names(registered: &[(&'static str, Reader)]) -> Vec<&'static str> {
    let mut names = ClientOptions::built_in();
    names.retain(|name| registered.iter().all(|(own, _)| own != name));
    names.extend(registered.iter().map(|(name, _)| name));
    names
}

impl ClientOptions {
    /// Returns whether this program has a client of its own under this name.
    pub fn is_registered(name: &str) -> bool {
        REGISTERED.read().iter().any(|(own, _)| *own == name)
    }

    pub(super) fn write<S: Serializer>(
        &self,
        table: &impl Serialize,
        to: S,
    ) -> Result<S::Ok, S::Error> {
        let names = names(&REGISTERED.read());
        let index = names
            .iter()
            .take_while(|name| **name != self.name())
            .count();
        to.serialize_newtype_variant("ClientOptions", index as u32, self.name(), table)
    }
}

/// TOML has no null. It leaves out a field that is `None`.
pub(super) fn without_nulls(json: &Json) -> Json {
    match json {
        Json::Object(fields) => {
            let set = fields.iter().filter(|(_, it)| !it.is_null());
            set.map(|(name, it)| (name, without_nulls(it))).collect()
        }
        Json::Array(items) => items.iter().map(without_nulls).collect(),
        plain => plain.clone(),
    }
}

impl<'de> Deserialize<'de> for ClientOptions {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        from.deserialize_enum("ClientOptions", &[], TableVisitor)
    }
}

struct TableVisitor;

impl<'de> de::Visitor<'de> for TableVisitor {
    type Value = ClientOptions;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a table `[client.NAME]`")
    }

    fn visit_enum<A: EnumAccess<'de>>(self, tables: A) -> Result<ClientOptions, A::Error> {
        let (Name { name, reader }, table) = tables.variant()?;
        match reader {
            Some(read) => read(table.newtype_variant()?).map_err(de::Error::custom),
            None => ClientOptions::read_built_in(&name, table),
        }
    }
}

/// The name of a known client. It is checked as it is read, so that an error has its line.
struct Name {
    name: String,
    /// `None` for a built-in client.
    reader: Option<Reader>,
}

impl<'de> Deserialize<'de> for Name {
    fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
        let (name, registered) = (String::deserialize(from)?, REGISTERED.read());
        let known = names(&registered);
        if !known.contains(&name.as_str()) {
            let known = known.join("`, `");
            let why = format!("unknown variant `{name}`, expected one of `{known}`");
            return Err(de::Error::custom(why));
        }
        let found = registered.iter().find(|(known, _)| *known == name);
        let reader = found.map(|(_, reader)| *reader);
        Ok(Name { name, reader })
    }
}
