import { expect, test } from "bun:test";
import { type Peer, tunnelLink } from "../../../net/mod.ts";
import { createClient, createServer } from "../../../rpc/mod.ts";
import { AGENT_SCHEMA } from "../../../service/agent_api/mod.ts";
import { bindPerson, handlersOf, type Person, serveBytes } from "../../../service/people/mod.ts";
import type { LocalServices } from "../../services/mod.ts";
import { type SecretsParts, SecretsService } from "./secrets_service.ts";

test("a limited person changes no secret of a node's own service", async () => {
  const local = { supervisor: { deployed: new Map([["web", { releases: [] }]]) } } as unknown as LocalServices;
  const secrets = new SecretsService(local, { fleet: { isKept: async () => false } } as unknown as SecretsParts);
  const handlers = handlersOf({ setSecrets: secrets.setSecrets.bind(secrets) });
  const schema = { ...AGENT_SCHEMA, methods: { setSecrets: AGENT_SCHEMA.methods["setSecrets"]! } };
  const server = createServer({ schema, instance: "nucleus", handlers });
  const peer: Peer = { kind: "process", uid: process.getuid!(), pid: 0 };
  bindPerson(peer, () => ({ grant: { level: "deploy" }, owns: () => true }) as unknown as Person);
  const { link } = tunnelLink((bytes) => serveBytes(server, bytes, peer), { ...peer });
  await using client = createClient(link, { schema, service: "nucleus" });
  const answer = await client.call("setSecrets", ["web", [{ name: "NODE_OPTIONS", value: "-v" }]]).catch(String);
  expect(answer).toContain("is not confined");
});
