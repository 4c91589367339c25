import { expect, test } from "bun:test";
import { formatToken } from "../../lib/net/identity/mod.ts";
import { readJoinArguments } from "./join_arguments.ts";

const addresses = ["192.0.2.7:9043"];
const token = formatToken({ fingerprint: new Uint8Array(32).fill(7), secret: new Uint8Array(16).fill(9), addresses });
const parts = [token.slice(0, 30), token.slice(30, 60), token.slice(60)];

test("a token may come in pieces, and an address after it without its port or brackets", () => {
  const none = undefined;
  expect(readJoinArguments([token])).toEqual({ token, addresses, address: none });
  expect(readJoinArguments(parts)).toEqual({ token, addresses, address: none });
  expect(readJoinArguments([parts.join("\n")])).toEqual({ token, addresses, address: none });
  expect(readJoinArguments([`cell join ${token}`])).toEqual({ token, addresses, address: none });
  expect(readJoinArguments(["cell", "join", token])).toEqual({ token, addresses, address: none });
  const cases = [["pi.local", "pi.local:9043"], ["fd00::7", "[fd00::7]:9043"], ["10.0.0.7:1", "10.0.0.7:1"]] as const;
  for (const [typed, address] of cases) {
    expect(readJoinArguments([token, typed])).toEqual({ token, addresses, address });
    expect(readJoinArguments([...parts, typed])).toEqual({ token, addresses, address });
  }
});

test("what is wrong is said of the part that it is about", () => {
  expect(() => readJoinArguments([token, "fd00::7:9043"])).toThrow(
    "fd00::7:9043 can mean [fd00::7:9043]:9043 or [fd00::7]:9043. Write it as one of them",
  );
  expect(() => readJoinArguments([token, "http://pi"])).toThrow("expected an address HOST:PORT");
  expect(() => readJoinArguments([parts[0]!, "10.0.0.7"])).toThrow("it is cut off");
  expect(() => readJoinArguments(["hello"])).toThrow('a token begins with "cell-"');
});
