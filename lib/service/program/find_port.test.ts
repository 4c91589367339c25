import { expect, test } from "bun:test";
import { likeliestPorts } from "./find_port.ts";

test.each<[string, Record<number, number>, number[], number[]]>([
  ["the only one", { 3000: 404 }, [], [3000]],
  ["an exposed one before another", { 3000: 404, 9229: 200 }, [3000, 8000], [3000]],
  ["a page before metrics", { 8080: 302, 9090: 404 }, [], [8080]],
  ["HTTP before TLS", { 8080: 200, 8443: 400 }, [8080, 8443], [8080]],
  ["80 before another", { 80: 200, 81: 200 }, [80, 81], [80]],
  ["both, if nothing tells them apart", { 9000: 403, 9001: 200 }, [], [9000, 9001]],
])("the likeliest port is %s", (_, statuses, exposed, expected) => {
  const candidates = Object.entries(statuses).map(([port, status]) => ({ port: Number(port), status }));
  expect(likeliestPorts(candidates, exposed)).toEqual(expected);
});
