import { expect, test } from "bun:test";
import { RCODE, type Reply } from "./dns_message.ts";
import { listenDns } from "./dns_server.ts";
import { FORWARDED_MAX, forwardTo } from "./forward_query.ts";

const host = "127.0.0.1";

function queryFor(label: string): Uint8Array {
  return Uint8Array.of(0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, label.length, ...Buffer.from(label), 0, 0, 1, 0, 1);
}

function replyWith(address: string): Reply {
  return { rcode: RCODE.NOERROR, answers: [{ type: "A", address }] };
}

test.each(["udp", "tcp"] as const)(
  "a server answers its own names and forwards the others, over %s",
  async (transport) => {
    using cleanup = new DisposableStack();
    const outer = await listenDns({ host, port: 0 }, () => replyWith("192.0.2.1"));
    cleanup.defer(() => outer.close());
    const own = ({ name }: { name: readonly string[] }): Reply | undefined =>
      name[0] === "db" ? replyWith("10.0.2.128") : undefined;
    const inner = await listenDns({ host, port: 0 }, own, { forward: forwardTo({ host, port: outer.port }) });
    cleanup.defer(() => inner.close());
    const ask = forwardTo({ host, port: inner.port });
    const addresses = ["db", "other"].map(async (name) =>
      (await ask(queryFor(name), transport))!.subarray(-4).join(".")
    );
    expect(await Promise.all(addresses)).toEqual(["10.0.2.128", "192.0.2.1"]);
  },
);

test("queries beyond the limit are not forwarded", async () => {
  const outer = await listenDns({ host, port: 0 }, () => replyWith("192.0.2.1"));
  const ask = forwardTo({ host, port: outer.port });
  const replies = Array.from({ length: FORWARDED_MAX + 1 }, () => ask(queryFor("db"), "udp"));
  expect([await replies[0], await replies.at(-1)]).toEqual([expect.any(Uint8Array), undefined]);
  outer.close();
});
