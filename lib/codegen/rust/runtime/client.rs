//! The part of a client that is the same for every service.

use std::borrow::Borrow;
use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

use super::call::{Call, Stream};
use super::codec::{Codec, decode_from, encode_for};
use super::connection::{Method, Service};
use super::dialer::Dialer;
use super::error::CellError;
use super::msgpack::Writer;
use super::refusal::Checked;
use super::request::{Request, Upload};
use super::tuple::Elements;

/// Where a client finds its service, and how long it waits.
#[derive(Clone, Debug, Default)]
pub struct ClientOptions {
    /// The name under which the service runs. Default: the name that the client was generated from.
    pub service: Option<String>,
    /// Default: `$CELL_HOME`, or else `~/.cell`.
    pub home: Option<PathBuf>,
    /// How long each call may take. Default: as long as the server allows.
    pub timeout: Option<Duration>,
}

/// The arguments of a call as MessagePack, the items of its stream parameter, and the service that gets them.
pub struct Arguments(Checked<Vec<u8>>, Option<Upload>, Arc<str>);

impl Arguments {
    pub fn with_items<C: Codec + 'static>(self, items: impl IntoIterator<Item = C::Value> + Send + 'static) -> Self {
        let service = self.2.clone();
        let encode = move |item: C::Value| encode_for::<C>(Some(service.clone()), item.borrow());
        Self(self.0, Some(Box::new(|send| _ = items.into_iter().map(encode).all(send))), self.2)
    }
}

/// The service that a process of an application with a prefix means by this name.
fn in_app(service: String) -> String {
    let prefixed = std::env::var("CELL_APP_SERVICES").unwrap_or_default();
    match std::env::var("CELL_APP") {
        Ok(app) if prefixed.split(',').any(|name| name == service) => format!("{app}-{service}"),
        _ => service,
    }
}

/// The service that a process of a stage means by this name.
fn in_stage(service: String) -> String {
    let Ok(stage) = std::env::var("CELL_STAGE") else { return service };
    let suffix = format!("--{stage}");
    let shared = std::env::var("CELL_STAGE_SHARED").unwrap_or_default();
    if service.contains('/') || service.ends_with(&suffix) || shared.split(',').any(|name| name == service) {
        return service;
    }
    service + &suffix
}

#[derive(Clone)]
pub struct Client {
    dialer: Arc<Dialer>,
    name: Arc<str>,
    timeout: Option<Duration>,
}

impl Client {
    pub fn new(service: &'static Service, options: ClientOptions) -> Self {
        let name = in_stage(in_app(options.service.unwrap_or_else(|| service.name.to_owned())));
        let dialer = Arc::new(Dialer::new(service, name, options.home));
        Self { name: dialer.name.as_str().into(), dialer, timeout: options.timeout }
    }

    pub fn with_timeout(&self, timeout: Duration) -> Self {
        Self { timeout: Some(timeout), ..self.clone() }
    }

    pub fn arguments(&self, write: impl FnOnce(&mut Elements<'_>) -> Checked<()>) -> Arguments {
        let mut w = Writer::for_arguments();
        w.service = Some(self.name.clone());
        Arguments(Elements::write(&mut w, write).map(|()| w.bytes), None, self.name.clone())
    }

    pub fn connect(&self) -> Call<()> {
        let dialer = self.dialer.clone();
        Call::new(self.dialer.owner, self.timeout, |deadline| async move {
            dialer.connection(deadline).await.map(drop).map_err(CellError::not_started)
        })
    }

    pub fn close(&self) {
        self.dialer.close();
    }

    pub fn call<C: Codec + 'static>(&self, method: &'static Method, arguments: Arguments) -> Call<C::Value> {
        let request = self.request(method, arguments);
        Call::new(self.dialer.owner, self.timeout, |deadline| async move {
            let callee = request.callee();
            let (_, result) = request.send(deadline).await?;
            decode_from::<C>(Some(callee.service()), &result.unwrap_or_default())
                .map_err(|refusal| callee.misfit("result", &refusal))
        })
    }

    pub fn stream<C: Codec>(&self, method: &'static Method, arguments: Arguments) -> Stream<C::Value> {
        Stream::new(self.timeout, self.request(method, arguments), decode_from::<C>)
    }

    fn request(&self, method: &'static Method, Arguments(args, upload, _): Arguments) -> Request {
        Request { dialer: self.dialer.clone(), method, args, upload }
    }
}

impl fmt::Debug for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Client").field("service", &self.dialer.name).field("timeout", &self.timeout).finish()
    }
}
