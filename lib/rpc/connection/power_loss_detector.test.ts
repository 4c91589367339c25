import { afterEach, beforeEach, expect, jest, test } from "bun:test";
import { PowerLossDetector } from "./power_loss_detector.ts";

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

/** A connection with a call in flight, whose request the peer's kernel has acknowledged. */
class Connection {
  isBusy = true;
  isLost = false;
  isPeerFull = false;
  pings = 0;
  readonly backlog = { bytes: 0, segmentsIn: 5, rttMs: 20 };
  readonly receivedBytes = 0;
  readonly deliveredBytes = 0;
  readonly lostAddress = undefined;
  readonly #detector: PowerLossDetector;

  constructor(pings = true) {
    this.#detector = new PowerLossDetector(this, this, pings);
    this.#detector.onCall();
  }
  readTcpState(): this {
    return this;
  }
  sendPing(): void {
    this.pings++;
    this.backlog.bytes += 40;
  }
  onSilence(): void {
    this.isLost = true;
    this.#detector.stop();
  }
}

test("a machine that acknowledges nothing is given up within 2.25 s", () => {
  const connection = new Connection();
  jest.advanceTimersByTime(2000);
  expect(connection.isLost).toBe(false);
  jest.advanceTimersByTime(250);
  expect(connection.isLost).toBe(true);
});

test("a frozen process, a trickling message and a full buffer are no power loss", () => {
  const signs: ((connection: Connection) => unknown)[] = [
    ({ backlog }) => backlog.bytes = 0,
    ({ backlog }) => backlog.segmentsIn++,
    (connection) => connection.isPeerFull = true,
  ];
  for (const sign of signs) {
    const connection = new Connection();
    for (let round = 0; round < 40; round++) {
      sign(connection);
      jest.advanceTimersByTime(1500);
    }
    expect(connection.isLost).toBe(false);
  }
});

test("a slow path gets five more round trips", () => {
  const connection = new Connection();
  connection.backlog.rttMs = 2000;
  jest.advanceTimersByTime(12_000);
  expect(connection.isLost).toBe(false);
  jest.advanceTimersByTime(250);
  expect(connection.isLost).toBe(true);
});

test("an idle connection and a relay send no pings, and a relay judges by the bytes that it passes on", () => {
  const [idle, relay] = [new Connection(), new Connection(false)];
  idle.isBusy = false;
  jest.advanceTimersByTime(60_000);
  expect([idle.pings, relay.pings, idle.isLost, relay.isLost]).toEqual([0, 0, false, false]);
  relay.backlog.bytes = 60;
  jest.advanceTimersByTime(1750);
  expect(relay.isLost).toBe(true);
});
