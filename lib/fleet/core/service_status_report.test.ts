import { expect, test } from "bun:test";
import { withHello } from "./testing/hello_service_fixture.ts";

test("a node whose surplus instance is ending is waited for, but is no finding", () => {
  const { world, holders: [holder], others: [other] } = withHello({ nodes: 2 }, { keep: 1 });
  const { host } = holder!;
  const view = host.view.bind(host);
  let isUp = true;
  host.view = (service) => view(service) && { ...view(service)!, isUp, isSettled: false };
  world.until(() => !other!.status("hello").isSettled, "the drain to be reported");
  expect(other!.status("hello").problems).toEqual([]);

  isUp = false;
  world.until(() => other!.status("hello").problems.length > 0, "the start to be reported");
  expect(other!.status("hello").problems).toEqual([`${holder!.name} is starting`]);
});
