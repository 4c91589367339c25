import { afterEach, expect, test } from "bun:test";
import { PipeTransport } from "./pipe_transport.ts";

const NAMES = ["GIT_OBJECT_DIRECTORY", "GIT_COMMON_DIR", "GIT_NAMESPACE", "GIT_QUARANTINE_PATH"];
const before = NAMES.map((name) => [name, process.env[name]] as const);

afterEach(() => {
  for (const [name, value] of before) {
    if (value === undefined) delete process.env[name];
    else process.env[name] = value;
  }
});

test("a server does not inherit the variables of the caller's repository", async () => {
  for (const name of NAMES) process.env[name] = "inherited";
  // With none of them set, this is git's empty list of refs.
  const script = `printf '%s0000' "${NAMES.map((name) => `$${name}`).join("")}"`;
  const transport = new PipeTransport(() => ["sh", "-c", script], new AbortController().signal);
  expect(Buffer.from(await transport.advertise("git-receive-pack")).toString()).toBe("0000");
});
