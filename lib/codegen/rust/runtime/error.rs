//! The one error of every call (section 6 of the protocol).

use std::fmt;

use super::codec::decode;
use super::value::Value;

/// What a call gives.
pub type Result<T> = std::result::Result<T, CellError>;

/// What kind of failure an error is. The codes mean what gRPC's do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub enum Code {
    /// The caller gave the call up, or closed the client.
    Cancelled,
    /// The service threw an error that names no code.
    Unknown,
    /// An argument does not fit its type or its constraints.
    InvalidArgument,
    /// The time of the call is up. The call may have been executed.
    DeadlineExceeded,
    /// The service, the method or what the call asks for does not exist.
    NotFound,
    /// What the call would create exists already.
    AlreadyExists,
    /// The caller may not do this.
    PermissionDenied,
    /// A limit was reached.
    ResourceExhausted,
    /// The service is not in the state that the call needs, or its types do not fit this client.
    FailedPrecondition,
    /// The call lost against a concurrent one.
    Aborted,
    /// The call went beyond a valid range.
    OutOfRange,
    /// The service does not support this.
    Unimplemented,
    /// The service or the protocol has a fault.
    Internal,
    /// The service cannot be reached at the moment.
    Unavailable,
    /// Data is lost or corrupt.
    DataLoss,
    /// The caller has not proven who it is.
    Unauthenticated,
}

const CODES: [(Code, &str); 16] = [
    (Code::Cancelled, "CANCELLED"),
    (Code::Unknown, "UNKNOWN"),
    (Code::InvalidArgument, "INVALID_ARGUMENT"),
    (Code::DeadlineExceeded, "DEADLINE_EXCEEDED"),
    (Code::NotFound, "NOT_FOUND"),
    (Code::AlreadyExists, "ALREADY_EXISTS"),
    (Code::PermissionDenied, "PERMISSION_DENIED"),
    (Code::ResourceExhausted, "RESOURCE_EXHAUSTED"),
    (Code::FailedPrecondition, "FAILED_PRECONDITION"),
    (Code::Aborted, "ABORTED"),
    (Code::OutOfRange, "OUT_OF_RANGE"),
    (Code::Unimplemented, "UNIMPLEMENTED"),
    (Code::Internal, "INTERNAL"),
    (Code::Unavailable, "UNAVAILABLE"),
    (Code::DataLoss, "DATA_LOSS"),
    (Code::Unauthenticated, "UNAUTHENTICATED"),
];

impl Code {
    /// The name of the code in the protocol, such as `NOT_FOUND`.
    pub fn as_str(self) -> &'static str {
        CODES[self as usize].1
    }
}

impl fmt::Display for Code {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// Why a call failed.
#[derive(Clone, Debug, PartialEq)]
pub struct CellError {
    /// What kind of failure this is.
    pub code: Code,
    /// What happened, for people.
    pub message: String,
    /// Whether the same call may succeed when it is made again.
    pub retryable: bool,
    /// What else the service wants the caller to know; `Value::Null` if nothing.
    pub data: Value,
}

impl CellError {
    /// An error without data. It is retryable if its code is `Unavailable`.
    pub fn new(code: Code, message: impl Into<String>) -> Self {
        Self { code, message: message.into(), retryable: code == Code::Unavailable, data: Value::Null }
    }

    /// False if the call certainly was not executed, so that it is safe to make it again.
    pub fn may_have_started(&self) -> bool {
        self.data.get("started") != Some(&Value::Bool(false))
    }

    pub(super) fn with_data(mut self, key: &str, value: impl Into<Value>) -> Self {
        if self.data == Value::Null {
            self.data = Value::Object(Vec::new());
        }
        if let Value::Object(fields) = &mut self.data {
            fields.retain(|(name, _)| name != key);
            fields.push((key.to_owned(), value.into()));
        }
        self
    }

    pub(super) fn not_started(self) -> Self {
        self.with_data("started", false)
    }

    /// For a call of which an earlier attempt may have been executed.
    pub(super) fn maybe_started(mut self) -> Self {
        if let Value::Object(fields) = &mut self.data {
            fields.retain(|(name, _)| name != "started");
        }
        self
    }

    /// The system has refused a thread or a descriptor.
    pub(super) fn of_system(error: &std::io::Error) -> Self {
        Self::new(Code::ResourceExhausted, format!("this process cannot make the call: {error}"))
    }

    /// Reads the payload of an error frame.
    pub(super) fn from_payload(payload: &[u8]) -> Self {
        let fields = decode::<Value>(payload).unwrap_or_default();
        let text = |key| fields.get(key).and_then(Value::as_str);
        let (Some(name), Some(message)) = (text("code"), text("message")) else {
            return Self::new(Code::Internal, "the server sent an error without a code and a message");
        };
        let code = CODES.iter().find(|(_, known)| *known == name).map_or(Code::Unknown, |(code, _)| *code);
        let mut error = Self::new(code, message);
        error.retryable = fields.get("retryable").and_then(Value::as_bool).unwrap_or(error.retryable);
        error.data = fields.get("data").cloned().unwrap_or_default();
        error
    }
}

impl fmt::Display for CellError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.message)
    }
}

impl std::error::Error for CellError {}
