//! The Rust program of the suite. `../README.md` has its commands.

// Only a whole crate may allow the letters that the client `names` has.
#![allow(uncommon_codepoints, mixed_script_confusables, confusable_idents)]

mod executor;
mod own_cases;

use std::collections::HashMap;
use std::io::{self, Write};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::{self, JoinHandle};

macro_rules! client {
    ($name:ident) => {
        pub mod $name {
            include!(concat!(stringify!($name), ".rs"));

            #[allow(dead_code, deprecated, unused)]
            pub mod dispatch {
                include!("dispatch.rs");
                include!(concat!(stringify!($name), "_methods.rs"));
            }
        }
    };
}

client!(types);
client!(suite);
client!(vectors);
client!(names);

/// The JSON of `ok`, or that of `error`.
type Reply = Result<String, String>;
/// The result of a call, or the items of a stream, each as a JSON string.
type Items = Box<dyn Iterator<Item = Reply>>;

pub struct Command(HashMap<String, String>);

impl Command {
    fn parse(line: &str) -> Self {
        let unquoted = |text: &str| text.trim_matches('"').to_owned();
        let fields = line[1..line.len() - 1].split(",\"").map(|field| field.split_once(':').unwrap());
        let mut command = HashMap::new();
        for (key, value) in fields {
            command.insert(unquoted(key), unquoted(value));
        }
        Self(command)
    }

    fn text(&self, key: &str) -> &str {
        self.0.get(key).map_or("", String::as_str)
    }

    fn number(&self, key: &str) -> Option<usize> {
        self.0.get(key).map(|number| number.parse().unwrap())
    }

    /// The values in a list of hex; None for one that is absent.
    fn values(&self, key: &str) -> Vec<Option<Vec<u8>>> {
        let bytes =
            |hex: &str| (0..hex.len() / 2).map(|at| u8::from_str_radix(&hex[2 * at..][..2], 16).unwrap()).collect();
        self.text(key).split_terminator(',').map(|hex| (hex != "-").then(|| bytes(hex))).collect()
    }
}

fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]).map(|digit| char::from_digit(digit.into(), 16));
    format!("\"{}\"", digits.flatten().collect::<String>())
}

fn error_json(code: &str, message: &str, retryable: bool, data: Option<&[u8]>) -> String {
    let escaped: String = message.encode_utf16().map(|unit| format!("\\u{unit:04x}")).collect();
    let data = data.map(|data| format!(",\"data\":{}", hex(data))).unwrap_or_default();
    format!("{{\"code\":\"{code}\",\"message\":\"{escaped}\",\"retryable\":{retryable}{data}}}")
}

/// One of the four clients.
pub trait AnyClient {
    fn connect(&self) -> Reply;
    fn close(&self);
    fn call(&self, command: &Command) -> Items;
    fn as_any(&self) -> &dyn std::any::Any;
}

#[derive(Default)]
struct Program {
    client: Option<Box<dyn AnyClient>>,
    stream: Option<Items>,
    started: Option<executor::Task>,
    is_loading: Arc<AtomicBool>,
    loaders: Vec<JoinHandle<Result<u32, String>>>,
}

impl Program {
    fn client(&self) -> &dyn AnyClient {
        self.client.as_deref().unwrap()
    }

    fn suite(&self) -> suite::SuiteClient {
        self.client().as_any().downcast_ref::<suite::SuiteClient>().unwrap().clone()
    }

    fn perform(&mut self, command: &Command) -> Reply {
        match command.text("do") {
            "open" => self.open(command),
            "connect" => return self.client().connect(),
            "close" => self.client().close(),
            "call" => return self.client().call(command).next().unwrap(),
            "stream" => self.stream = Some(self.client().call(command)),
            "take" => {
                let items = self.stream.as_mut().unwrap().take(command.number("count").unwrap());
                return Ok(format!("[{}]", items.collect::<Result<Vec<_>, _>>()?.join(",")));
            }
            "leave" => self.stream = None,
            "start" => self.started = Some(executor::Task::spawn(self.suite().hang(command.text("key")))),
            "cancel" => self.started = None,
            "load" => self.load(command.number("threads").unwrap()),
            "unload" => {
                self.is_loading.store(false, Ordering::Relaxed);
                let counts: Vec<_> = self.loaders.drain(..).map(|loader| loader.join().unwrap()).collect();
                return counts.into_iter().sum::<Result<u32, _>>().map(|calls| calls.to_string());
            }
            "own" => own_cases::run(command.text("name")),
            other => panic!("no command {other}"),
        }
        Ok("true".to_owned())
    }

    fn open(&mut self, command: &Command) {
        self.client.iter().for_each(|client| client.close());
        self.client = Some(match command.text("client") {
            "types" => types::dispatch::open(command),
            "suite" => suite::dispatch::open(command),
            "vectors" => vectors::dispatch::open(command),
            _ => names::dispatch::open(command),
        });
    }

    /// Every second thread awaits its calls.
    fn load(&mut self, threads: usize) {
        self.is_loading.store(true, Ordering::Relaxed);
        for index in 0..threads as u32 {
            let (client, is_loading) = (self.suite(), self.is_loading.clone());
            self.loaders.push(thread::spawn(move || {
                let mut calls = 0;
                while calls == 0 || is_loading.load(Ordering::Relaxed) {
                    let call = client.add(index.into(), calls.into());
                    let sum = if index % 2 == 0 { call.wait() } else { executor::run(call) };
                    assert_eq!(sum.map_err(suite::dispatch::failure)?, f64::from(index + calls));
                    calls += 1;
                }
                Ok(calls)
            }));
        }
    }
}

fn main() -> io::Result<()> {
    let mut program = Program::default();
    for line in io::stdin().lines() {
        match program.perform(&Command::parse(&line?)) {
            Ok(value) => writeln!(io::stdout(), "{{\"ok\":{value}}}")?,
            Err(error) => writeln!(io::stdout(), "{{\"error\":{error}}}")?,
        }
    }
    Ok(())
}
