//! Cases that use the clients as a Rust program does. A case that fails panics.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::sync::mpsc;
use std::time::{Duration, SystemTime};

use crate::executor;
use crate::suite::{self, SuiteClient};
use crate::types::*;

pub fn run(name: &str) {
    let (types, suite) = (TypesClient::new(), SuiteClient::new());
    match name {
        "structs, options and dates" => structs(&types),
        "enums, unions and tuples" => unions(&types),
        "absent and null are two things" => absent_and_null(),
        "values that Rust has and the wire has not" => misfits(&types),
        "a stream that answers each item before the next is made" => ping_pong(&suite),
        "an item that does not fit, and an iterator that panics" => broken_items(&types, &suite),
        "more futures on one thread than a connection takes" => many_futures(&suite),
        "a future and an asynchronous stream keep their deadline" => async_deadline(&suite),
        "a stream of one call is the parameter of another" => piped(&suite),
        "close ends a call that another thread waits for" => close_while_waiting(suite),
        "a child process cannot use or harm the client of its parent" => forked(suite),
        "errors of two clients go through one question mark" => two_clients(&types, &suite).unwrap(),
        other => panic!("no case {other}"),
    }
}

fn ada() -> Person {
    Person {
        name: "Ada".to_owned(),
        born: SystemTime::UNIX_EPOCH - Duration::from_millis(4_861_728_000_001),
        addresses: vec![Address { street: "St James's Square".to_owned(), ..Address::default() }],
        contact: None,
        _carried: Default::default(),
    }
}

fn structs(types: &TypesClient) {
    assert_eq!(types.person(&ada()).wait().unwrap(), ada());
    let point = |x, y| Point { x, y, ..Point::default() };
    assert_eq!(types.mirror(&point(1.5, -2.0)).wait().unwrap(), point(-1.5, 2.0));
    assert_eq!(types.sum("m", None, &[1.0, 2.0]).wait().unwrap().total, 3.0);
    assert_eq!(types.sum("m", Some(2.0), &[1.0, 2.0]).wait().unwrap().total, 6.0);
    assert_eq!(types.maybe(None).wait().unwrap(), None);
    assert_eq!(types.huge(u64::MAX.into()).wait().unwrap(), (1 << 64) - 1);
    let totals = types.totals(&BTreeMap::from([("a".to_owned(), vec![1.0, 2.5])])).wait().unwrap();
    assert_eq!(totals["a"], 3.5);
    let anything = types.anything(&Value::from_iter([("id", 7)])).wait().unwrap();
    assert_eq!(anything.get("id").and_then(Value::as_f64), Some(7.0));
}

fn unions(types: &TypesClient) {
    assert_eq!(types.direction(Direction::West).wait().unwrap().to_string(), "west");
    assert_eq!(types.color(Some(Color::Green)).wait().unwrap(), Some(Color::Green));
    let shapes = [
        Shape::Circle { radius: 2.0, _carried: Default::default() },
        Shape::Polygon { corners: vec![Point::default()], _carried: Default::default() },
    ];
    assert_eq!(types.gather(shapes.clone()).wait().unwrap(), shapes);
    let deleted = Found::Deleted { id: "a".to_owned(), _carried: Default::default() };
    assert_eq!(types.found(&deleted).wait().unwrap(), deleted);
    let (x, _, label, tags) = types.tuple(&(1.0, 2.0, None, vec![true])).wait().unwrap();
    assert_eq!((x, label, tags), (1.0, None, vec![true]));
    assert_eq!(types.countdown(3).collect::<Result<Vec<_>, _>>().unwrap(), [3, 2, 1]);
}

fn absent_and_null() {
    use crate::vectors::{Ping, Pong, dispatch::written};
    let pong = |ping| Pong { ping, ..Pong::default() };
    assert_eq!(written(&pong(None)), b"\x80");
    assert_eq!(written(&pong(Some(None))), b"\x81\xa4ping\xc0");
    assert_eq!(written(&pong(Some(Some(Box::new(Ping::default()))))), b"\x81\xa4ping\x80");
}

#[track_caller]
fn assert_refused<T: Debug>(call: Call<T>, place: &str) {
    let error = call.wait().unwrap_err();
    assert_eq!(error.code, Code::InvalidArgument, "{error}");
    assert!(error.message.contains(place) && !error.may_have_started(), "{error}");
}

fn far_future() -> SystemTime {
    SystemTime::UNIX_EPOCH + Duration::from_secs(1 << 50)
}

fn misfits(types: &TypesClient) {
    // A closed client could send nothing.
    types.close();
    assert_refused(types.huge(1 << 64), "args[0]: expected a bigint of at most 64 bits");
    assert_refused(types.person(&Person { born: far_future(), ..ada() }), "args[0].born:");
    assert_refused(types.map(&[(2.0, far_future())]), "args[0].get(2):");
    assert_refused(types.map(&[(0.0, ada().born), (-0.0, ada().born)]), "args[0]: expected each key once");
    assert_refused(types.dictionary(&BTreeMap::from([("__proto__".to_owned(), 1)])), "args[0]: expected no key");
    let others = BTreeMap::from([("id".to_owned(), String::new())]);
    assert_refused(types.attributes(&Attributes { id: String::new(), others }), "args[0]: expected each key once");
    assert_refused(types.anything(&Value::from_iter([("a b", Value::BigInt(i128::MIN))])), "args[0][\"a b\"]:");
    let deep = (0..129).fold(Value::Null, |inner, _| Value::Array(vec![inner]));
    assert_refused(types.anything(&deep), "at most 128 levels");
}

fn ping_pong(suite: &SuiteClient) {
    let (sender, receiver) = mpsc::channel();
    let mut answers = suite.prefixed(">", receiver);
    for word in ["a", "b", "c"] {
        sender.send(word.to_owned()).unwrap();
        assert_eq!(answers.next().unwrap().unwrap(), format!(">{word}"));
    }
    drop(sender);
    assert!(answers.next().is_none());
}

fn broken_items(types: &TypesClient, suite: &SuiteClient) {
    let error = types.echo([ada(), Person { born: far_future(), ..ada() }]).last().unwrap().unwrap_err();
    assert!(error.code == Code::InvalidArgument && error.message.contains("item.born:"), "{error}");
    let items = (0..3).map(|item| if item < 2 { 1.0 } else { std::panic::resume_unwind(Box::new(())) });
    assert_eq!(suite.total(items, None).wait().unwrap_err().code, suite::Code::Cancelled);
    assert_eq!(suite.add(1.0, 2.0).wait().unwrap(), 3.0);
}

fn many_futures(suite: &SuiteClient) {
    let sums = executor::run_all((0..1500).map(|number| suite.add(number.into(), 1.0)));
    assert!(sums.into_iter().map(Result::unwrap).eq((1..=1500).map(f64::from)));
}

fn async_deadline(suite: &SuiteClient) {
    fn sendable<F: Send>(future: F) -> F {
        future
    }
    executor::run(sendable(async {
        let late = suite.hang("rust").timeout(Duration::from_millis(20)).await;
        assert_eq!(late.unwrap_err().code, suite::Code::DeadlineExceeded);
        let (_sender, silent) = mpsc::channel();
        let mut answers = suite.prefixed("", silent).timeout(Duration::from_millis(20));
        assert_eq!(answers.next_async().await.unwrap().unwrap_err().code, suite::Code::DeadlineExceeded);
        assert!(answers.next_async().await.is_none());
        assert_eq!(suite.count(1, None).next_async().await.unwrap().unwrap(), 0);
    }));
}

fn piped(suite: &SuiteClient) {
    let numbers = suite.count(20_000, None).map(|number| f64::from(number.unwrap()));
    assert_eq!(suite.total(numbers, None).wait().unwrap(), 199_990_000.0);
}

fn close_while_waiting(suite: SuiteClient) {
    let key = format!("rust {:?}", SystemTime::now());
    let call = suite.hang(&key);
    let waiter = std::thread::spawn(|| call.wait());
    while suite.state(&key).wait().unwrap() != suite::State::Running {}
    suite.close();
    assert_eq!(waiter.join().unwrap().unwrap_err().code, suite::Code::Cancelled);
}

fn forked(suite: SuiteClient) {
    unsafe extern "C" {
        fn fork() -> i32;
        fn waitpid(pid: i32, status: &mut i32, options: i32) -> i32;
        fn _exit(status: i32) -> !;
    }
    let late = |suite: &SuiteClient| executor::run(suite.hang("rust").timeout(Duration::from_millis(20))).unwrap_err();
    let (sender, receiver) = mpsc::channel();
    let mut answers = suite.prefixed(">", receiver);
    sender.send("a".to_owned()).unwrap();
    assert_eq!(answers.next().unwrap().unwrap(), ">a");
    // This starts the thread of the timers, which a child lacks.
    late(&suite);
    let child = unsafe { fork() };
    if child == 0 {
        let checked = std::panic::catch_unwind(std::panic::AssertUnwindSafe(move || {
            let error = suite.add(1.0, 2.0).wait().unwrap_err();
            assert!(error.code == suite::Code::FailedPrecondition && !error.may_have_started());
            assert_eq!(answers.next().unwrap().unwrap_err().code, suite::Code::FailedPrecondition);
            suite.close();
            drop((answers, suite));
            assert_eq!(late(&SuiteClient::new()).code, suite::Code::DeadlineExceeded);
        }));
        unsafe { _exit(checked.is_err().into()) }
    }
    let mut status = 0;
    assert_eq!((unsafe { waitpid(child, &mut status, 0) }, status), (child, 0));
    sender.send("b".to_owned()).unwrap();
    assert_eq!(answers.next().unwrap().unwrap(), ">b");
}

fn two_clients(types: &TypesClient, suite: &SuiteClient) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    assert_eq!(types.amount(suite.add(1.0, 2.0).wait()?).wait()?, 3.0);
    let error = suite.fail("gone", &7.into()).wait().unwrap_err();
    assert_eq!((error.to_string().as_str(), error.data.as_f64()), ("NOT_FOUND: gone", Some(7.0)));
    Ok(())
}
