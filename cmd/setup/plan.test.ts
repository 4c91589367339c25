import { expect, spyOn, test } from "bun:test";
import * as dns from "node:dns/promises";
import { lacksTools } from "../../lib/base/testing/mod.ts";
import { nodeFileText } from "../../lib/host/home/mod.ts";
import type { HostFacts } from "./host_facts.ts";
import { configureNode } from "./node_settings.ts";
import { assertManageable, assertNothingInTheWay, firewallNotes, planRemoval, planSetup, sudoNotes } from "./plan.ts";
import { isAdvertised, reachedAddress } from "./reached_address.ts";
import { UNIT_TEXT } from "./systemd_unit.ts";

const BINARY = { bytes: new Uint8Array(1), sha256: "new", source: "dist/cell" };
const NODE_FILE = nodeFileText({ id: "vps" });
const PLAIN = configureNode(NODE_FILE, { isPublic: false });
const PUBLIC = configureNode(NODE_FILE, { isPublic: true, address: "203.0.113.7" });
const FRESH: HostFacts = {
  platform: "linux-x64",
  hostname: "vps",
  systemd: "/run/systemd/system",
  hypervisor: "",
  interfaces: "2: eth0 inet 10.0.0.5/24",
  firewall: "",
  account: "",
  homeOwner: "",
  homeFiles: "",
  commandHash: "",
  agentHash: "",
  unit: "",
  enabled: "",
  active: "",
  nodeFile: "",
  runningHomes: "",
  cluster: "",
  peers: "",
  backup: "",
  group: "",
  sudoPath: "",
  pending: "",
  packageManager: "",
  missingPackages: "",
  missingBuilders: "",
  lacksIds: "",
  restrictedBwrap: "",
  confinedBwrap: "",
  sshd: "",
  sshdFile: "",
};
const DONE: HostFacts = {
  ...FRESH,
  account: "cell:x:999:999::/var/lib/cell:/usr/sbin/nologin",
  homeOwner: "cell",
  commandHash: "new",
  agentHash: "new",
  unit: UNIT_TEXT.trimEnd(),
  enabled: "enabled",
  active: "active",
  runningHomes: "/var/lib/cell",
};
const BY_HAND: HostFacts = { ...DONE, agentHash: "", unit: "User=cell\nEnvironment=CELL_HOME=/var/lib/cell" };

function titles(facts: HostFacts, config = PLAIN): string {
  assertManageable(facts);
  assertNothingInTheWay(facts, BINARY);
  return planSetup(facts, BINARY, config).map(({ title }) => title).join("\n");
}

test("a machine gets only the steps that it lacks", () => {
  expect(titles(FRESH)).toMatch(
    /^copy .*add the user.*make the home.*own binary.*write .*every boot\nstart the agent$/s,
  );
  expect(titles(DONE)).toBe("");
  expect(titles({ ...DONE, active: "", runningHomes: "" })).toBe("start the agent");
  expect(titles(DONE, PUBLIC)).toMatch(/^add to node.toml: .*\nrestart the agent; services go on$/);
  expect(titles(BY_HAND)).toMatch(/own binary.*save the present unit.*start them again$/s);
  expect(titles({ ...FRESH, homeOwner: "root" })).toContain("make the home");
});

test("another build replaces root's binary, and never the agent's", () => {
  expect(titles({ ...DONE, commandHash: "old", agentHash: "old" })).toBe("copy dist/cell to /usr/local/bin/cell");
});

test.each<[string, HostFacts]>([
  ["@reboot", { ...FRESH, systemd: "" }],
  ["leaves it alone", { ...BY_HAND, unit: "User=cell\nEnvironment=CELL_HOME=/var/lib/cell2" }],
  ["exists with another home", { ...FRESH, account: "cell:x:1000:1000::/home/cell:/bin/sh" }],
  ["has files of root", { ...FRESH, homeOwner: "root", homeFiles: "state.db" }],
  ["an agent runs in /home/pi/.cell", { ...FRESH, runningHomes: "/home/pi/.cell" }],
  ["an agent runs in /var/lib/cell", { ...DONE, active: "" }],
  ["cell upgrade", { ...BY_HAND, commandHash: "old" }],
])("a refusal says: %s", (words, facts) => {
  expect(() => titles(facts)).toThrow(words);
});

test("the shell can parse every step", () => {
  const steps = [...[FRESH, DONE, BY_HAND].flatMap((facts) => planSetup(facts, BINARY, PUBLIC)), ...planRemoval(DONE)];
  const stdin = Buffer.from(steps.map(({ script }) => script).join("\n"));
  expect(Bun.spawnSync(["sh", "-n"], { stdin }).stderr.toString()).toBe("");
});

test("a removal spares the home, and a cell that setup has not installed", () => {
  expect(JSON.stringify(planRemoval(DONE))).not.toContain("/var/lib");
  expect(planRemoval({ ...FRESH, commandHash: "new" })).toEqual([]);
});

test("a public node gets wan, its address and a gateway; a joining node gets the cluster's preset", () => {
  expect(PUBLIC.settings).toMatchObject({
    network: { preset: "wan", addresses: ["203.0.113.7"] },
    gateway: { isPublic: true },
  });
  expect(configureNode(PUBLIC.text, { isPublic: true, address: "203.0.113.7" })).toMatchObject({
    text: PUBLIC.text,
    added: [],
    conflicts: [],
  });
  expect(configureNode(NODE_FILE, { isPublic: true, preset: "lan" }).settings.network.preset).toBe("lan");
});

test("a key that the user has written stays", () => {
  const { text, conflicts } = configureNode(PUBLIC.text, { isPublic: false, preset: "lan" });
  expect([text, conflicts]).toEqual([PUBLIC.text, [expect.stringContaining('keeps its preset = "wan"')]]);
  expect(() => configureNode('network.port = 1\n[node]\nid = "a"', { isPublic: true })).toThrow("no line [network]");
});

test("others are told the address of a VPS, and not that of a board, its router or a tunnel", () => {
  const told = (facts: HostFacts, isPublic: boolean): string[] =>
    ["203.0.113.7", "10.9.9.9", "10.0.0.5", "127.0.0.1"].filter((address) => isAdvertised(address, facts, isPublic));
  expect(told(FRESH, true)).toEqual(["10.9.9.9"]);
  expect(told({ ...FRESH, interfaces: "2: eth0 inet 203.0.113.7/24" }, true)).toContain("203.0.113.7");
  expect(told({ ...FRESH, hypervisor: "kvm" }, false)).toEqual(["203.0.113.7"]);
  expect(told(FRESH, false)).toEqual([]);
});

test("a firewall is named with the ports to open", () => {
  expect(firewallNotes(FRESH, PLAIN.settings)).toEqual([]);
  expect(firewallNotes({ ...FRESH, firewall: "ufw" }, PUBLIC.settings)[0]).toMatch(
    /^ufw .*443.*9044.*9043.*20000-20999/,
  );
});

test("a unit that lacks only NotifyAccess and the watchdog is replaced without stopping the services", () => {
  const unit = DONE.unit.replace(/^#.*\nNotifyAccess=.*\n/m, "").replace(/^.*watchdog.*\n/gim, "");
  const script = planSetup({ ...DONE, unit }, BINARY, PLAIN).map((step) => step.script).join("\n");
  expect(script).toEndWith("systemctl daemon-reload");
  expect(script).not.toMatch(/systemctl restart|touch /);
});

test("a second run makes the restart that an interrupted run has left out", () => {
  const scriptOf = (facts: HostFacts, config = PLAIN): string =>
    planSetup(facts, BINARY, config).map(({ script }) => script).join("\n");
  expect(scriptOf(DONE, PUBLIC)).toMatch(/touch \S+\/node\n.*node\.toml.*restart nucleus\nrm -rf \/run\/cell-setup$/s);
  expect(scriptOf(BY_HAND)).toMatch(/touch \S+\/unit\n.*systemctl restart.*\nrm -rf \/run\/cell-setup$/s);
  expect(titles({ ...DONE, pending: "node" })).toBe("restart the agent; services go on");
  expect(scriptOf({ ...DONE, pending: "node\nunit" })).toMatch(/^systemctl daemon-reload\nsystemctl restart/);
  expect(scriptOf({ ...DONE, pending: "unit", active: "" })).toMatch(/^systemctl daemon-reload\nsystemctl start/);
});

test("a member of a cluster keeps the default preset when it becomes public", () => {
  const { added, conflicts } = configureNode(NODE_FILE, { isPublic: true, hasPeers: true });
  expect(added.join()).not.toContain("preset");
  expect(conflicts).toEqual([expect.stringContaining('keeps the preset "lan"')]);
  expect(configureNode(PUBLIC.text, { isPublic: true, hasPeers: true }).conflicts).toEqual([]);
});

test("the user joins a group cell that exists", () => {
  expect(JSON.stringify(planSetup({ ...FRESH, group: "cell:x:999:" }, BINARY, PLAIN))).toContain("--gid cell");
});

test("a sudo that does not find the command is named", () => {
  expect(sudoNotes({ ...FRESH, sudoPath: "/sbin:/bin:/usr/sbin:/usr/bin" })[0]).toContain("secure_path");
  expect(sudoNotes({ ...FRESH, sudoPath: "/usr/local/bin:/usr/bin" })).toEqual([]);
  expect(sudoNotes(FRESH)).toEqual([]);
});

test.skipIf(lacksTools("ssh"))("a host whose name cannot be looked up has no address", async () => {
  using lookup = spyOn(dns, "lookup").mockRejectedValue(new Error("ENOTFOUND"));
  expect(await reachedAddress("localhost")).toBeUndefined();
  expect(lookup).toHaveBeenCalled();
});
