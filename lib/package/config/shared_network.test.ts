import { expect, test } from "bun:test";
import type { PeerNames } from "../../service/proxy_protocol/mod.ts";
import { programSettings } from "./program_settings.ts";
import { parseServiceConfig } from "./service_config.ts";
import { networkMembers, withPeers } from "./shared_network.ts";

function peersIn(app: Record<string, string>, name: string): PeerNames | undefined {
  const services = Object.entries(app)
    .map(([name, text]) => ({ name, config: parseServiceConfig("cell.toml", `[cell]\nimage = "any"\n${text}`) }));
  const { config } = services.find((one) => one.name === name)!;
  return programSettings(withPeers(config, name, networkMembers(services))).peers;
}

test("a service reaches those with which it shares a network, by all their names", () => {
  const app = { web: "", api: 'networks = ["default", "back"]\naliases = ["My_API"]', db: 'networks = ["back"]' };
  expect(peersIn(app, "web")).toEqual({ web: ["web"], api: ["api", "my_api"] });
  expect(Object.keys(peersIn(app, "api")!)).toEqual(["web", "api", "db"]);
  expect(peersIn({ ...app, alone: "networks = []" }, "alone")).toEqual({ alone: ["alone"] });
});

test("a name of two services leads to the used one, and otherwise to the one that is named so", () => {
  const app = { a: 'uses = ["mysql"]', b: "", db: "", mysql: 'aliases = ["db"]' };
  expect(peersIn(app, "a")).toMatchObject({ db: [], mysql: ["db", "mysql"] });
  expect(peersIn(app, "b")).toMatchObject({ db: ["db"], mysql: ["mysql"] });
});

test("aliases need a shared network, and cannot add lines to /etc/hosts", () => {
  const config = parseServiceConfig("cell.toml", '[cell]\naliases = ["db"]');
  expect(() => withPeers(config, "pg", undefined)).toThrow('network = "shared"');
  expect(() => parseServiceConfig("cell.toml", '[cell]\naliases = ["a\\n1.2.3.4 b"]')).toThrow("names such as");
});
