import { expect, test } from "bun:test";
import { dataPolicy, type DataSituation, type PolicyKeys, type ReservationCause } from "./mod.ts";

const FUTILE: DataSituation = { futileFailover: "two members" };

test.each<[PolicyKeys, DataSituation, number, ReservationCause | undefined]>([
  [{ copies: 3 }, {}, 2, undefined],
  [{ copies: 3 }, FUTILE, 2, undefined],
  [{ copies: 3 }, { waiver: "new", isOnlyCopy: true }, 1, "only copy"],
  [{ copies: 1 }, {}, 1, "only copy"],
  [{ copies: 3, minCopies: 3 }, { waiver: "new" }, 3, undefined],
  [{ copies: 3, minCopies: 3 }, { waiver: "takeover" }, 1, undefined],
  [{ copies: 3, failover: "manual" }, {}, 2, "manual"],
  [{ copies: 3, stayUp: true }, {}, 1, undefined],
  [{ copies: 3, stayUp: true }, FUTILE, 1, "two members"],
  [{ copies: 3, stayUp: true, minCopies: 2, failover: "automatic" }, FUTILE, 2, undefined],
])("with %j in %j, a write needs %d copies, and the data is reserved for: %s", (keys, situation, minCopies, cause) => {
  expect(dataPolicy(keys, situation)).toMatchObject({ minCopies, reservedFor: cause });
});
