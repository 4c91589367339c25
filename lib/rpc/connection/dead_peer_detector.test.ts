import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { type CellError, SECOND } from "../../base/mod.ts";
import { DeadPeerDetector } from "./dead_peer_detector.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** A connection with a call of 1,000 bytes in flight: the watch's owner, its link and the state of its line. */
class Connection {
  isBusy = true;
  pings = 0;
  end: string | undefined;
  committedBytes = 1000;
  receivedBytes = 0;
  deliveredBytes = 0;
  isPeerFull = false;
  lostAddress: string | undefined;
  readonly backlog = { bytes: 0, segmentsIn: 0, rttMs: 0 };
  readonly peer = { kind: "anonymous", address: "192.0.2.1:1" } as const;
  readonly watch = new DeadPeerDetector(this, this);

  constructor() {
    this.watch.onCall();
  }
  readTcpState(): this {
    return this;
  }
  sendPing(): void {
    this.pings++;
    this.committedBytes += 20;
  }
  onSilence(silentMs: number): void {
    this.destroy({ message: `silent for ${silentMs}` });
  }
  destroy(error?: Pick<CellError, "message">): void {
    this.end = error?.message;
    this.watch.stop();
  }
}

function pass(seconds: number, eachSecond: () => unknown = () => {}): void {
  for (let second = 0; second < seconds; second++) {
    eachSecond();
    jest.advanceTimersByTime(SECOND);
  }
}

test("a silent peer is pinged after 5 s and given up after 15 s, also when its calls have timed out", () => {
  const connection = new Connection();
  connection.isBusy = false;
  pass(4);
  expect(connection.pings).toBe(0);
  pass(10);
  expect([connection.pings, connection.end]).toEqual([1, undefined]);
  pass(1);
  expect(connection.end).toBe("silent for 15000");
});

test("a frozen process is given up although its kernel takes call after call", () => {
  const connection = new Connection();
  pass(15, () => connection.deliveredBytes = connection.committedBytes += 50);
  expect(connection.end).toBe("silent for 15000");
});

test("a peer is kept while a message trickles in or out, or it has no buffer space, and given up 10 s after that ends", () => {
  const signs: ((connection: Connection) => unknown)[] = [
    (connection) => connection.receivedBytes++,
    (connection) => connection.deliveredBytes++,
    (connection) => connection.isPeerFull = true,
  ];
  for (const sign of signs) {
    const connection = new Connection();
    pass(100, () => sign(connection));
    connection.isPeerFull = false;
    pass(9);
    expect(connection.end).toBeUndefined();
    pass(6);
    expect(connection.end).toBe("silent for 15000");
  }
});

test("a connection from an address that this machine has lost ends at the next check", () => {
  const connection = new Connection();
  connection.lostAddress = "192.0.2.7";
  pass(1);
  expect(connection.end).toContain("this machine no longer has the address 192.0.2.7");
});

test("a connection whose calls are answered has no timer until the next call", () => {
  const connection = new Connection();
  connection.receivedBytes++;
  connection.isBusy = false;
  pass(1);
  expect([connection.pings, jest.getTimerCount()]).toEqual([0, 0]);
  connection.watch.onCall();
  pass(15);
  expect(connection.end).toBe("silent for 15000");
});
