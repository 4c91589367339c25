/** `odd_records.test.ts` damages the envelope of an extension. This file damages the payloads of known types. */
import { expect } from "bun:test";
import { PORT_MAX, SECOND, SERVICE_NAME } from "../../base/mod.ts";
import { forEachFixedSeed, inLongRun, mutateBytes, SOAK_LIMIT_MS, soakSize } from "../../base/testing/mod.ts";
import { publishPortClaims, recordedPortClaims } from "./port_claims.ts";
import { preferredOwnerOf, publishOwnerClaim } from "./preferred_owner.ts";
import { NO_VERSION } from "./record_types.ts";
import { portClaim, portOf } from "./site_claims.ts";
import { publishStatements, recordedStatements } from "./site_rules.ts";
import { CURRENT, withHello } from "./testing/hello_service_fixture.ts";

const ROUNDS = 3;
const SITE = { service: "hello", isKept: true, pageSha256: "", redirectTo: "shop.internal", redirectFrom: [] };

inLongRun("odd payloads give only valid claims, and hide no statement of another node", async () => {
  await forEachFixedSeed(soakSize(15, 1500), (random) => {
    const { world } = withHello({ nodes: [CURRENT, CURRENT] }, {});
    const ann = world.nodes[0]!.core;
    const bob = world.nodes[1]!.core;
    for (let round = 0; round < ROUNDS; round++) {
      const port = { ...portClaim("hello", random.integer(1, PORT_MAX)), isKept: true };
      const site = { ...SITE, hasPassword: random.withProbability(0.5) };
      const owner = { epoch: random.integer(1, 2 ** 40), movesId: NO_VERSION, returns: round, returnedAtMs: 1 };
      for (const core of [ann, bob]) {
        publishPortClaims([port], core, 1);
        publishStatements([site], core);
        publishOwnerClaim(core.extensions, "hello", owner);
      }
      for (const { body, writer } of [...bob.records.table.group("extension", "")]) {
        if (writer !== bob.self.id || body.key !== "hello") continue;
        const key = random.pick(["hello", "hello", "other", "../x", ""]);
        bob.extensions.write(
          { name: body.type, since: "0.3.0", version: 1, signers: "managers" },
          key,
          mutateBytes(body.payload, random),
        );
      }
      world.until(() => ann.records.table.sums.join() === bob.records.table.sums.join(), "both agree", 60 * SECOND);
      const claims = recordedPortClaims(ann);
      const statements = recordedStatements(ann);
      for (const { service } of [...claims, ...statements]) expect(service).toMatch(SERVICE_NAME);
      for (const claim of claims) expect(portOf(claim)).toBeWithin(1, PORT_MAX + 1);
      expect(claims).toContainEqual(expect.objectContaining(port));
      expect(statements).toContainEqual({ ...site, node: ann.self.id });
      expect(preferredOwnerOf(ann.plan("hello")!, ann.extensions, ann.context)?.epoch).toBeWithin(owner.epoch, 2 ** 53);
    }
  });
}, SOAK_LIMIT_MS);
