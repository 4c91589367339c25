import { expect, test } from "bun:test";
import { formatToken } from "../../lib/net/identity/mod.ts";
import { readInvitation } from "./join_words.ts";

const addresses = ["192.0.2.7:9043"];
const token = formatToken({ fingerprint: new Uint8Array(32).fill(7), secret: new Uint8Array(16).fill(9), addresses });
const parts = [token.slice(0, 30), token.slice(30, 60), token.slice(60)];

test("a token may come in pieces, and an address after it without its port or brackets", () => {
  const none = undefined;
  expect(readInvitation([token])).toEqual({ token, addresses, address: none });
  expect(readInvitation(parts)).toEqual({ token, addresses, address: none });
  expect(readInvitation([parts.join("\n")])).toEqual({ token, addresses, address: none });
  expect(readInvitation([`cell join ${token}`])).toEqual({ token, addresses, address: none });
  expect(readInvitation(["cell", "join", token])).toEqual({ token, addresses, address: none });
  const cases = [["pi.local", "pi.local:9043"], ["fd00::7", "[fd00::7]:9043"], ["10.0.0.7:1", "10.0.0.7:1"]] as const;
  for (const [typed, address] of cases) {
    expect(readInvitation([token, typed])).toEqual({ token, addresses, address });
    expect(readInvitation([...parts, typed])).toEqual({ token, addresses, address });
  }
});

test("what is wrong is said of the part that it is about", () => {
  expect(() => readInvitation([token, "fd00::7:9043"])).toThrow(
    "fd00::7:9043 can mean [fd00::7:9043]:9043 or [fd00::7]:9043. Write it as one of them",
  );
  expect(() => readInvitation([token, "http://pi"])).toThrow("expected an address HOST:PORT");
  expect(() => readInvitation([parts[0]!, "10.0.0.7"])).toThrow("it is cut off");
  expect(() => readInvitation(["hello"])).toThrow('a token begins with "cell-"');
});
