import { expect, test } from "bun:test";
import { rejection } from "../../../base/testing/mod.ts";
import { asLimitedPerson } from "../../../service/testing/mod.ts";
import { SecretsService } from "./secrets_service.ts";

test("a limited person changes no secret of a node's own service", async () => {
  const local = { supervisor: { deployed: new Map([["web", { releases: [] }]]) } };
  const secrets = new SecretsService(Object(local), Object({ fleet: { isKept: async () => false } }));
  const change = asLimitedPerson(
    "web",
    async () => await secrets.setSecrets("web", [{ name: "NODE_OPTIONS", value: "-v" }]),
  );
  expect((await rejection(change)).message).toContain("is not confined");
});
