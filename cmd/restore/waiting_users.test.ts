import { expect, test } from "bun:test";
import { withWaitingUsers } from "./waiting_users.ts";

test("a service that is down waits if it uses a waiting one, also through another service", () => {
  const states = { web: "down", api: "down", db: "waits", cache: "up", mailer: "down", admin: "up" } as const;
  const outcomes = Object.entries(states).map(([name, state]) => ({ name, state, reason: "it fails" }));
  const usedBy = new Map([["web", ["api"]], ["api", ["cache", "db"]], ["mailer", ["cache"]], ["admin", ["db"]]]);
  const found = withWaitingUsers(outcomes, usedBy);
  expect(found.map(({ state }) => state)).toEqual(["waits", "waits", "waits", "up", "down", "up"]);
  expect(found[1]!.reason).toBe("it uses db. For now, it fails");
});
