import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { type PolledLink, polledLinks } from "../testing/polled_links.ts";
import { connect, NUMBER, serviceOf, unary } from "../testing/test_service.ts";

const METHODS = { add: unary([NUMBER, NUMBER], NUMBER, (a: number, b: number) => a + b) };

/** A client that has made one call, so that its next request leaves before its call is entered. */
async function acquainted() {
  const [there, here] = polledLinks();
  const pair = connect(METHODS, { links: [there, here], client: { schema: serviceOf(METHODS).schema } });
  here.beforeReceiving = () => there.receiveNow();
  const hello = pair.client.hello();
  here.receiveNow();
  await hello;
  expect(pair.client.callSync("add", [1, 2])).toBe(3);
  return { ...pair, there, here };
}

/** The link takes the next frame and is lost before `commit` returns, as a ring is whose peer has damaged it. */
function breakInCommit(link: PolledLink): void {
  const commit = link.commit.bind(link);
  link.commit = () => {
    commit();
    link.destroy(new CellError("UNAVAILABLE", "broken"));
  };
}

test("a call whose link breaks while its request is committed fails, and may have started", async () => {
  const { client, here } = await acquainted();
  breakInCommit(here);
  const answer = client.call("add", [1, 2]);
  expect(client.inFlight).toBe(0);
  await expect(answer).rejects.toMatchObject({ code: "UNAVAILABLE", data: undefined });
});

test("a call whose link breaks while its answer is committed is counted once", async () => {
  const { client, server, there } = await acquainted();
  breakInCommit(there);
  expect(() => client.callSync("add", [1, 2])).toThrow("was lost");
  expect(server.stats()).toMatchObject({ inFlight: 0, calls: 2 });
  expect(server.totals().callers).toMatchObject([{ calls: 2 }]);
});

test("the error of a lost connection states the loss once, and names the peer's node", async () => {
  const { client, here } = await acquainted();
  Object.assign(here, { peer: { kind: "instance", nodeName: "attic" } });
  const answer = client.call("add", [1, 2]);
  const nested = "the connection to nucleus was lost: the caller is gone: the connection is lost: the peer ended it";
  here.destroy(new CellError("UNAVAILABLE", nested));
  await expect(answer).rejects.toMatchObject({
    message: "the connection to demo was lost: the peer ended it (node attic)",
  });
});
