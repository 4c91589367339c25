import { expect, spyOn, test } from "bun:test";
import * as stderr from "../terminal/stderr.ts";
import { saySiteAddresses } from "./site_addresses.ts";

test.each([false, true])("a deploy says how to visit a site unless it is stopped (%p)", async (isStopped) => {
  using say = spyOn(stderr, "say").mockImplementation(() => {});
  const agent = {
    sites: async () => [{ service: "wiki", hosts: [], path: "/" }],
    kept: async () => ({ isStopped }),
    discover: async () => [],
  };
  await saySiteAddresses(agent as never, "wiki", false);
  expect(say).toHaveBeenCalledTimes(isStopped ? 0 : 1);
});
