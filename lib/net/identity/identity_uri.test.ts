import { expect, test } from "bun:test";
import { formatIdentity, parseIdentity } from "./identity_uri.ts";

const PLAIN = `cell://${"a".repeat(32)}/${"b".repeat(32)}/web/web@1`;

test.each(["shop", "shop/pr-1"])("an identity keeps its confinement to %s", (confinedTo) => {
  const identity = { ...parseIdentity(PLAIN)!, confinedTo };
  expect(parseIdentity(formatIdentity(identity))).toEqual(identity);
});

test.each(["/", "/shop", "/confined", "/confined/", "/confined/shop/", "/confined/a/b/c"])(
  "an identity that goes on with %s is none",
  (rest) => expect(parseIdentity(PLAIN + rest)).toBeUndefined(),
);
