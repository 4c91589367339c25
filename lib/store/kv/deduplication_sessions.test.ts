import { expect, test } from "bun:test";
import type { Answer } from "./mod.ts";
import { SESSION_BYTES_MAX, SESSION_REQUESTS_MAX, SESSIONS_MAX, VALUE_BYTES_MAX } from "./store_limits.ts";
import { DirectClient, put } from "./testing/direct_client.ts";

function open(user: DirectClient, lease = 0): number {
  const answer = user.send({ kind: "open_session", lease });
  if (answer.kind !== "session") throw new Error(JSON.stringify(answer));
  return answer.session;
}

/** Puts a key in a numbered request. */
function write(user: DirectClient, session: number, number: number, key: string, firstOpen = 1): Answer {
  const action = { kind: "transaction", conditions: [], success: [put(key)], failure: [] } as const;
  return user.send(action, user.name, { session, number, firstOpen });
}

test("a request that comes again gets its old answer and changes nothing", () => {
  const user = new DirectClient();
  const session = open(user);
  const answer = write(user, session, 1, "a");
  user.put("b");
  expect(write(user, session, 1, "a")).toEqual(answer);
  expect(user.store.revision).toBe(2);
});

test("a refusal is remembered too: a copy of the request that comes later does not succeed", () => {
  const user = new DirectClient();
  const session = open(user);
  user.send({ kind: "configure", settings: { bytesMax: 0 } });
  expect(write(user, session, 1, "a")).toMatchObject({ kind: "refused", code: "RESOURCE_EXHAUSTED" });
  user.send({ kind: "configure", settings: { bytesMax: 1_000 } });
  expect(write(user, session, 1, "a").kind).toBe("refused");
  expect(write(user, session, 2, "a").kind).toBe("transaction");
});

test("a request whose answer was acknowledged is refused, and not done again", () => {
  const user = new DirectClient();
  const session = open(user);
  write(user, session, 1, "a");
  write(user, session, 2, "b", 2);
  expect(write(user, session, 1, "a")).toMatchObject({ kind: "refused", code: "FAILED_PRECONDITION" });
});

test("a session ends with its lease, and says what to do", () => {
  const user = new DirectClient();
  const lease = user.grant();
  const session = open(user, lease);
  write(user, session, 1, "a");
  user.send({ kind: "end_leases", leases: [lease] });
  const answer = write(user, session, 1, "a");
  expect(answer).toMatchObject({ kind: "refused", code: "FAILED_PRECONDITION" });
  expect(answer).toHaveProperty("message", expect.stringContaining("Open a new session"));
});

test("of too many sessions the longest unused one ends", () => {
  const user = new DirectClient();
  const first = open(user);
  const second = open(user);
  write(user, first, 1, "a");
  for (let count = 2; count <= SESSIONS_MAX; count++) open(user);
  expect(write(user, second, 1, "b").kind).toBe("refused");
  expect(write(user, first, 1, "a").kind).toBe("transaction");
});

test("a client that acknowledges nothing loses its session", () => {
  const user = new DirectClient();
  const session = open(user);
  for (let number = 1; number <= SESSION_REQUESTS_MAX; number++) write(user, session, number, "a");
  expect(write(user, session, SESSION_REQUESTS_MAX + 1, "a").kind).toBe("refused");
  expect(write(user, session, SESSION_REQUESTS_MAX + 1, "a", SESSION_REQUESTS_MAX).kind).toBe("refused");
});

test("a client that reads much loses its own session, and no other", () => {
  const user = new DirectClient();
  const other = open(user);
  const reader = open(user);
  write(user, other, 1, "a");
  const valueBytes = VALUE_BYTES_MAX - 1_000;
  for (let index = 0; index < 3; index++) user.put(`large/${index}`, "x".repeat(valueBytes));
  const range = { kind: "range", selection: { prefix: "large/" }, options: {} } as const;
  const action = { kind: "transaction", conditions: [], success: [range, range, range, range], failure: [] } as const;
  const read = (number: number) => user.send(action, user.name, { session: reader, number, firstOpen: 1 }).kind;
  const count = Math.ceil(SESSION_BYTES_MAX / (12 * valueBytes));
  for (let number = 1; number <= count; number++) expect(read(number)).toBe("transaction");
  expect(read(count + 1)).toBe("refused");
  expect(write(user, other, 2, "b").kind).toBe("transaction");
});

test("nobody can use the session of another caller", () => {
  const user = new DirectClient();
  const session = open(user);
  const request = { session, number: 1, firstOpen: 1 };
  expect(user.send({ kind: "grant_lease", ttlMs: 5_000 }, "other", request)).toMatchObject({
    code: "PERMISSION_DENIED",
  });
});
