import { expect, test } from "bun:test";
import { CLUSTER_SERVICES } from "../lib/base/mod.ts";
import { NUCLEUS } from "../lib/host/home/mod.ts";
import { ROLES } from "./roles.ts";

test("stages know every role as a service of the cluster", () => {
  expect(CLUSTER_SERVICES).toEqual([NUCLEUS, ...ROLES.map(({ name }) => name)]);
});
