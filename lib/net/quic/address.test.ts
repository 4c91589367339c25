import { expect, test } from "bun:test";
import { formatAddress } from "../../base/mod.ts";
import { splitAddress } from "./address.ts";

test.each([["192.0.2.7", 9043], ["2001:db8::7", 1], ["::ffff:192.0.2.7", 65_535]])(
  "%s with port %d is taken apart as it was put together",
  (host, port) => {
    expect(splitAddress(formatAddress(host, port))).toEqual({ host, port });
  },
);
