// Included once for each client, beside the function `method` that the driver writes.

use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::time::{Duration, SystemTime};

use super::runtime::{self as rt, Codec};
use super::*;
use crate::{AnyClient, Command, Items, Reply, error_json, hex};

pub fn open(command: &Command) -> Box<dyn AnyClient> {
    let (service, home) = (command.0.get("service").cloned(), command.0.get("home").map(Into::into));
    Box::new(Client::with_options(ClientOptions { service, home, timeout: None }))
}

impl AnyClient for Client {
    fn connect(&self) -> Reply {
        self.connect().wait().map(|()| "true".to_owned()).map_err(failure)
    }

    fn close(&self) {
        self.close();
    }

    fn call(&self, command: &Command) -> Items {
        let timed = command.number("timeoutMs").map(|ms| self.with_timeout(Duration::from_millis(ms as u64)));
        method(command.text("method"))(timed.as_ref().unwrap_or(self), command)
    }

    fn as_any(&self) -> &dyn std::any::Any {
        self
    }
}

pub fn failure(error: CellError) -> String {
    let data = (error.data != Value::Null).then(|| rt::encode::<Value>(&error.data).unwrap());
    error_json(error.code.as_str(), &error.message, error.retryable, data.as_deref())
}

fn argument<C: Codec>(command: &Command, index: usize) -> Option<C::Value> {
    command.values("args").get(index)?.as_ref().map(|bytes| rt::decode::<C>(bytes).unwrap())
}

fn rest<C: Codec>(command: &Command, first: usize) -> Vec<C::Value> {
    command.values("args").iter().skip(first).flatten().map(|bytes| rt::decode::<C>(bytes).unwrap()).collect()
}

fn items<C: Codec>(command: &Command) -> impl Iterator<Item = C::Value> + use<C> {
    let values = command.values("items");
    let count = values.len() * command.number("repeat").unwrap_or(1);
    values.into_iter().flatten().cycle().take(count).map(|bytes| rt::decode::<C>(&bytes).unwrap())
}

fn answer<C: Codec>(result: Result<C::Value, CellError>) -> Reply {
    result.map(|value| hex(&rt::encode::<C>(value.borrow()).unwrap())).map_err(failure)
}

fn call<C: Codec>(call: Call<C::Value>) -> Items {
    Box::new(std::iter::once(answer::<C>(call.wait())))
}

fn stream<C: Codec + 'static>(stream: Stream<C::Value>) -> Items {
    Box::new(stream.map(answer::<C>))
}

pub fn written<T: Codec<View = T>>(value: &T) -> Vec<u8> {
    rt::encode::<T>(value).unwrap()
}
