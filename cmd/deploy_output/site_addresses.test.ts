import { expect, spyOn, test } from "bun:test";
import { DistantAgent } from "../../lib/deploy/testing/distant_agent.ts";
import * as agentClient from "../../lib/service/agent_client/connect_to_agent.ts";
import * as opening from "../../lib/service/client/mod.ts";
import * as stderr from "../terminal/stderr.ts";
import { saySiteAddresses } from "./site_addresses.ts";

test.each([false, true])("a deploy says how to visit a site unless it is stopped (%p)", async (isStopped) => {
  using say = spyOn(stderr, "say").mockImplementation(() => {});
  const agent = {
    sites: async () => [{ service: "wiki", hosts: [], path: "/" }],
    kept: async () => ({ isStopped }),
    discover: async () => [],
  };
  await saySiteAddresses(agent as never, ["wiki"], false);
  expect(say).toHaveBeenCalledTimes(isStopped ? 0 : 1);
});

/** The agent of a public node that serves each service at `SERVICE.example.com`. The `broken` ones answer with 500. */
function publicAgent(services: readonly string[], broken: readonly string[] = []): DistantAgent {
  const hostOf = (service: string): string => `${service}.example.com`;
  const domains = services.map((service) => ({ host: hostOf(service), services: [service], certificate: "plain" }));
  const gateway = { httpPort: 80, httpsPort: 443 };
  const answers = {
    sites: async () => services.map((service) => ({ service, hosts: [hostOf(service)], path: "/" })),
    kept: async () => ({ wanted: 1, holders: [] }),
    members: async () => [{ id: "1", name: "ann", state: "alive", isSelf: true }],
    discover: async () => [],
    publicNode: async () => ({ node: "ann", domains, gateway, isLoaded: true, ordering: [] }),
    visitSite: async ({ service }: { service: string }) => ({ status: broken.includes(service) ? 500 : 200 }),
  };
  const distant = new DistantAgent(answers);
  Object.assign(distant.agent, { [Symbol.asyncDispose]: async () => {} });
  return distant;
}

test("the addresses of four sites take as many round trips as those of one", async () => {
  using say = spyOn(stderr, "say").mockImplementation(() => {});
  const roundTripsOf = async (services: string[]): Promise<number> => {
    const distant = publicAgent(services);
    using _ = spyOn(agentClient, "connectToAgent").mockResolvedValue(distant.agent);
    await saySiteAddresses(distant.agent, services, false);
    for (const service of services) expect(say).toHaveBeenCalledWith(`GET http://${service}.example.com: 200`);
    return distant.roundTrips;
  };
  expect(await roundTripsOf(["a", "b", "c", "d"])).toBe(await roundTripsOf(["wiki"]));
});

test("all sites are tried, and the error names each that fails", async () => {
  using say = spyOn(stderr, "say").mockImplementation(() => {});
  const { agent } = publicAgent(["a", "b", "c"], ["a", "c"]);
  using _ = spyOn(agentClient, "connectToAgent").mockResolvedValue(agent);
  await expect(saySiteAddresses(agent, ["a", "b", "c"], false)).rejects.toThrow(
    /^a is deployed, .*\nc is deployed, .*$/,
  );
  expect(say).toHaveBeenCalledWith("GET http://b.example.com: 200");
});

test("all visits at a private gateway share one connection to its node", async () => {
  using say = spyOn(stderr, "say").mockImplementation(() => {});
  const { agent } = publicAgent(["a", "b", "c"]);
  Object.assign(agent, { publicNode: async () => null, discover: async () => [{ node: "ann", nodeId: "1" }] });
  const gateway = { call: async () => ({ http: "127.0.0.1:8080" }), [Symbol.asyncDispose]: async () => {} };
  using _ = spyOn(opening, "openService").mockReturnValue(gateway as never);
  using connect = spyOn(agentClient, "connectToAgent").mockResolvedValue(agent);
  await saySiteAddresses(agent, ["a", "b", "c"], false);
  expect(say).toHaveBeenCalledWith("GET http://c.localhost:8080/: 200");
  expect(connect.mock.calls.filter(([options]) => options?.node === "1")).toHaveLength(1);
});
