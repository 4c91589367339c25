import { expect, test } from "bun:test";
import { askServer } from "./ask_server.ts";
import { RCODE, TYPE } from "./dns_message.ts";
import { listenDns } from "./dns_server.ts";
import { REPLIES_PER_SECOND, ReplyRate } from "./reply_rate.ts";

const host = "127.0.0.1";

function exhaust(rate: ReplyRate, address: string, nowMs: number): void {
  for (let count = 0; count < REPLIES_PER_SECOND; count++) expect(rate.judge(address, nowMs)).toBe("answer");
}

test.each([
  ["192.0.2.1", "::ffff:192.0.2.200", "192.0.3.1"],
  ["2001:db8:0:100::1", "2001:db8:0:1ff::2", "2001:db8:0:200::1"],
])("%s shares its rate with %s, and not with %s", (address, neighbour, stranger) => {
  const rate = new ReplyRate();
  exhaust(rate, address, 0);
  expect([neighbour, neighbour, neighbour, stranger].map((one) => rate.judge(one, 0)))
    .toEqual(["truncate", "drop", "truncate", "answer"]);
  exhaust(rate, address, 1000);
});

test("beyond its rate a client gets an empty datagram, and its answer over TCP", async () => {
  const rate = new class extends ReplyRate {
    override judge = (address: string) => super.judge(address, 0);
  }();
  const answers = [{ type: "A", address: "192.0.2.1" }] as const;
  const listener = await listenDns({ host, port: 0 }, () => ({ rcode: RCODE.NOERROR, answers }), { rate });
  using _ = { [Symbol.dispose]: listener.close };
  const ask = (transport: "udp" | "tcp") => askServer({ host, port: listener.port }, ["a", "b"], TYPE.A, transport);
  exhaust(rate, host, 0);
  expect(await ask("udp")).toMatchObject({ isTruncated: true, records: [] });
  expect((await ask("tcp"))?.records).toEqual([{ name: "a.b", type: TYPE.A, value: "192.0.2.1" }]);
});
