//! Certificates: linearizations that can be verified independently.
//!
//! A history is linearizable if some order of its operations explains their results. [`certify`]
//! uses the engines to find such an order for each part (key). [`verify`] checks it in linear time
//! with only the model's step function, so the engines need not be trusted. An order identifies
//! operations by invocation index.
//!
//! A certificate file consists of JSON lines: the [`Header`], then one [`PartOrder`] per part.
//!
//! ```
//! use checkers::certificate::{certify, verify};
//! use checkers::{Cancel, Limits, ModelKind, ModelOptions};
//! use histories::History;
//!
//! # fn main() -> Result<(), Box<dyn std::error::Error>> {
//! let history = History::default(); // as it is read from a file
//! let operations = history.operations();
//! let options = ModelOptions::new(ModelKind::Register);
//! let certificate = certify(&operations, &options, &Limits::default(), &Cancel::new())?;
//! let orders = certificate.orders.iter().cloned().map(Ok::<_, std::io::Error>);
//! let accepted = verify(&operations, &options, &certificate.header, orders)?;
//! assert_eq!(accepted.placed, 0);
//! # Ok(())
//! # }
//! ```

mod checksum;
mod orders;
mod verify;

use histories::Operations;
use serde::{Deserialize, Serialize};

pub use orders::certify_of;
pub use verify::{Accepted, Refusal, Refused, Verifier, VerifyError};

use crate::{Cancel, JudgeError, Limits, ModelError, ModelOptions, NilReads};

/// The name of the format, in the header.
pub const FORMAT: &str = "whitewater-certificate";
/// The version of the format.
pub const VERSION: u32 = 1;

/// Identifies the history and the check that a certificate belongs to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Header {
    /// [`FORMAT`].
    pub format: String,
    /// [`VERSION`].
    pub version: u32,
    /// The model's name.
    pub model: String,
    /// The initial value in display form, or `None` for the model's default.
    pub initial: Option<String>,
    /// The meaning of a nil read: `observe` or `any`.
    pub nil_reads: String,
    /// How many operations the history has, failed ones included.
    pub operations: u64,
    /// A checksum of all operation fields that affect the verdict. It identifies the history. It
    /// does not resist forgery and need not, because the orders are checked against the operations.
    pub checksum: String,
}

/// An order of the operations of one part.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PartOrder {
    /// The part (key) in display form, or `None` if the history is not partitioned.
    pub part: Option<String>,
    /// The operations in order, by the indexes of their invocations.
    pub order: Vec<u64>,
}

/// A whole certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Certificate {
    /// The history and the check that it certifies.
    pub header: Header,
    /// The parts, in the order in which they first appear in the history.
    pub orders: Vec<PartOrder>,
}

/// Why there is no certificate.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum CertifyError {
    /// The model cannot interpret an operation or the initial value.
    #[error(transparent)]
    Judge(#[from] JudgeError),
    /// No order was found before a limit was reached.
    #[error("{part}{limit} was reached before an order of its {operations} operations was found")]
    Limit {
        /// The part's name, formatted as a message prefix.
        part: String,
        /// The limit that was reached.
        limit: &'static str,
        /// How many operations the part has.
        operations: usize,
    },
    /// The history is not linearizable.
    #[error("{part}no order explains the operations")]
    NotLinearizable {
        /// The part's name, formatted as a message prefix.
        part: String,
    },
}

impl From<ModelError> for CertifyError {
    fn from(error: ModelError) -> Self {
        CertifyError::Judge(error.into())
    }
}

impl Header {
    /// Creates the header of a certificate for these operations.
    pub fn new(operations: &Operations<'_>, options: &ModelOptions) -> Self {
        // Nil is the default initial value of every model.
        let initial = options.initial.as_ref().filter(|value| !value.is_nil());
        Header {
            format: FORMAT.to_owned(),
            version: VERSION,
            model: options.kind.as_str().to_owned(),
            initial: initial.map(ToString::to_string),
            nil_reads: match options.nil_reads {
                NilReads::Observe => "observe",
                NilReads::Any => "any",
            }
            .to_owned(),
            operations: operations.len() as u64,
            checksum: checksum::of(operations),
        }
    }

    /// Checks that this header describes the same history and check as `asked`.
    fn check_matches(&self, asked: &Header) -> Result<(), Refused> {
        let none = || "none".to_owned();
        let fields = [
            ("model", Some(&self.model), Some(&asked.model)),
            (
                "initial value",
                self.initial.as_ref(),
                asked.initial.as_ref(),
            ),
            (
                "meaning of reads of nil",
                Some(&self.nil_reads),
                Some(&asked.nil_reads),
            ),
        ];
        for (what, found, asked) in fields {
            if found != asked {
                return Err(Refused::OtherCheck {
                    what,
                    found: found.cloned().unwrap_or_else(none),
                    asked: asked.cloned().unwrap_or_else(none),
                });
            }
        }
        if (self.operations, &self.checksum) != (asked.operations, &asked.checksum) {
            return Err(Refused::OtherHistory);
        }
        Ok(())
    }
}

/// Finds an order for every part of a linearizable history.
///
/// The call gets the full `limits`, regardless of any earlier check.
///
/// # Errors
///
/// Fails if the model cannot interpret an operation or the initial value, a limit is reached, or
/// the history is not linearizable.
pub fn certify(
    operations: &Operations<'_>,
    options: &ModelOptions,
    limits: &Limits,
    cancel: &Cancel,
) -> Result<Certificate, CertifyError> {
    let model = options.model().map_err(JudgeError::from)?;
    let orders = certify_of(&model, operations, limits, cancel)?;
    Ok(Certificate {
        header: Header::new(operations, options),
        orders,
    })
}

/// Checks a certificate: the header, then one order after another as they are read.
///
/// Takes linear time, apart from sorting the events. Uses no engine. It relies on the model only to
/// parse operations, assign them to parts, supply initial states and take steps.
///
/// # Errors
///
/// Fails if the certificate is refused (the error gives the line), an order cannot be read, or the
/// model cannot interpret an operation or the initial value.
pub fn verify<E>(
    operations: &Operations<'_>,
    options: &ModelOptions,
    header: &Header,
    orders: impl IntoIterator<Item = Result<PartOrder, E>>,
) -> Result<Accepted, VerifyError<E>> {
    header
        .check_matches(&Header::new(operations, options))
        .map_err(|why| VerifyError::Refused(Refusal { line: 1, why }))?;
    let model = options.model();
    let model = model.map_err(|error| VerifyError::Judge(error.into()))?;
    let mut verifier =
        Verifier::new(&model, operations).map_err(|error| VerifyError::Judge(error.into()))?;
    for order in orders {
        let order = order.map_err(VerifyError::Read)?;
        verifier.check(&order).map_err(VerifyError::Refused)?;
    }
    verifier.finish().map_err(VerifyError::Refused)
}

#[cfg(test)]
mod tests;
