/** The runs of a service on the dashboard. */
import { afterAll, beforeAll, expect, setDefaultTimeout, test } from "bun:test";
import { MINUTE } from "../../lib/base/mod.ts";
import type { Status } from "../../lib/gateway/role_api.ts";
import type { InstanceStatus } from "../../lib/service/agent_api/mod.ts";
import { PHONE, Tab, testInBrowser } from "../gateway/clients/browser.ts";
import { FREE_PORTS } from "../gateway/test_gateway.ts";
import { type ClusterNode, QUICK_HEARTBEAT, TestCluster, until } from "../harness/mod.ts";
import { ORDERS, untilRun } from "./runs_fixture.ts";

setDefaultTimeout(3 * MINUTE);

const MARKUP = "bad<img src=x>";

let cluster: TestCluster;
let pi: ClusterNode;
let url: string;
beforeAll(async () => {
  cluster = TestCluster.ofHomes({ pi: { node: [QUICK_HEARTBEAT] } });
  pi = cluster.node("pi");
  await pi.up();
  pi.write("orders/index.ts", ORDERS);
  pi.write("orders/cell.toml", '[cell.biology]\nmin_replicas = 0\nidle_after = "2s"\n');
  await pi.ok(["deploy", "./orders"]);
  await pi.ok(["deploy", "gateway", "--no-tokens", ...FREE_PORTS]);
  url = `http://${(await pi.call<Status>("gateway", "status")).http}`;
  for (const key of [MARKUP, "o-1", "o-2"]) await pi.ok(["call", "orders", "order", key]);
  await pi.ok(["call", "orders", "confirm", "o-1"]);
  await untilRun((args) => pi.cell(args), "o-1", "done");
});
afterAll(async () => {
  Bun.WebView.closeAll();
  await cluster[Symbol.asyncDispose]();
});

function untilAsleep(): Promise<unknown> {
  const isAsleep = async () => !(await pi.ask<InstanceStatus[]>("instances")).some((one) => one.service === "orders");
  return until(isAsleep, "the service to scale to zero");
}

test("only a token that observes the service sees its runs, and a GET does not wake it", async () => {
  await untilAsleep();
  const ask = async (method: string, ...rights: string[]): Promise<unknown> => {
    const token = (await pi.ok(["gateway", "token", "create", ...rights])).stdout.trim();
    const response = await fetch(`${url}/_cell/runs/orders`, { method, headers: { Authorization: `Bearer ${token}` } });
    return response.ok ? (await response.json() as { kind: string }).kind : response.status;
  };
  expect(await ask("POST", "--service", "orders")).toBe(403);
  expect(await ask("POST", "--observe", "--service", "other")).toBe(403);
  expect(await ask("GET", "--observe", "--service", "orders")).toBe("asleep");
  expect(await ask("POST", "--observe", "--service", "orders")).toBe("runs");
});

testInBrowser("the page lists the runs, failed ones first, and draws the steps of one", async () => {
  await untilAsleep();
  using tab = await Tab.open(`${url}/#/orders`);
  const click = (selector: string) => tab.view.evaluate(`document.querySelector("${selector}").click()`);
  await tab.shows("#runs-wake");
  await click("#runs-wake");
  expect(await tab.shows("#run-timeline .run-error")).toContain(`declined ${MARKUP}`);
  expect(await tab.texts("#run-list b, #runs img")).toEqual([MARKUP, "o-2", "o-1"]);
  await click("[data-run=o-1]");
  await tab.shows("#run-timeline .run-state", /done/);
  expect(await tab.texts("#run-timeline .step-name")).toEqual(["charge", "wait confirmed", "ship"]);
  await tab.show(PHONE);
  expect(await tab.view.evaluate<boolean>("document.documentElement.scrollWidth <= innerWidth")).toBe(true);
  await untilAsleep();
  await tab.shows("#runs-wake");
  expect(await tab.texts("#run-list b")).toHaveLength(3);
});
