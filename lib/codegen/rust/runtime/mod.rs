//! The runtime of a client: the standard library alone, and no `unsafe`.
//!
//! Calls are futures that need no executor of a certain kind; `wait` runs one on the caller's thread. From the top:
//! `client` and `call` are what generated methods use, `request` repeats calls, `dialer` and `sockets` find an instance,
//! `connection` greets it, `link` moves the bytes of a `session`. The other modules write and read values.

mod absence;
mod call;
mod carried;
mod client;
mod codec;
mod connection;
mod dialer;
mod error;
mod frame;
mod link;
mod literal;
mod msgpack;
mod object;
mod owner;
mod refusal;
mod request;
mod session;
mod sockets;
mod tuple;
mod value;
mod variants;
mod waiting;

pub use self::call::{Call, Stream};
pub use self::carried::{Carried, carry};
pub use self::client::{Arguments, Client, ClientOptions};
pub use self::codec::{Bytes, Codec, Key, Nullable, Pairs, decode, encode};
pub use self::connection::{Method, Service};
pub use self::error::{CellError, Code};
pub use self::literal::{Literal, read_member};
pub use self::msgpack::{Reader, Writer};
pub use self::object::{Properties, keep, keep_other, read_object, required, skip_other};
pub use self::refusal::Checked;
pub use self::tuple::{Elements, Tuple, view};
pub use self::value::Value;
pub use self::variants::{Place, Test, Union};
