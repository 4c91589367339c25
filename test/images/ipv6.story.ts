/** An image on a machine whose only address is IPv6. */
import { expect, test } from "bun:test";
import { join } from "node:path";
import { lacksTools, skipsWithout } from "../../lib/base/testing/mod.ts";
import { canMount } from "../../lib/host/sys/mod.ts";
import { NodeMachine } from "../agent/harness/mod.ts";
import { busyboxImage } from "./kit/mod.ts";

const isSkipped = lacksTools("bwrap", "busybox", "slirp4netns", "ip", "nsenter") ||
  (!canMount() && skipsWithout("root that may mount"));
const ADDRESS = "2001:db8::1";
const NETWORK =
  `ip link set lo up && ip address add ${ADDRESS} dev lo && mount --bind "$0" /etc/resolv.conf && exec "$@"`;
/** A web server on all addresses, loopback included, and a name server that answers every AAAA query with the machine. */
const SERVERS = `Bun.serve({ hostname: "::", port: 81, fetch: () => new Response("reached") });
await Bun.udpSocket({ hostname: "${ADDRESS}", port: 53, socket: { data(socket, query, port, host) {
  const end = query.indexOf(0, 12) + 5;
  const isKnown = query[end - 3] === 28;
  const record = isKnown ? [0xc0, 12, 0, 28, 0, 1, 0, 0, 0, 0, 0, 16, 0x20, 1, 0xd, 0xb8, ...Array(11).fill(0), 1] : [];
  const header = [query[0], query[1], 0x81, 0x80, 0, 1, 0, Number(isKnown), 0, 0, 0, 0];
  socket.send(Buffer.from([...header, ...query.subarray(12, end), ...record]), port, host);
} } }); console.log("listening")`;
const REACHED = [`[${ADDRESS}]`, "machine.home.test"];
const SCRIPT = `for host in '${REACHED.join("' '")}' '[::1]' '[fd00::2]' '[fd00::3]' '[fd00::4]'; do
  if timeout 5 wget -qO /dev/null "http://$host:81/"; then echo "$host"; fi; done; ip -6 route | grep -oE "^(default|2000::/3)"`;
const RESOLVERS = [
  { kind: "an IPv6 name server", nameServers: [ADDRESS] },
  { kind: "an unreachable IPv4 name server too", nameServers: ["192.0.2.1", ADDRESS] },
];
const story = test.skipIf(isSkipped).each(RESOLVERS);

story("with $kind, an image reaches the network and its names, but not loopback", async ({ nameServers }) => {
  await using machine = new NodeMachine();
  const resolver = machine.write("resolv.conf", nameServers.map((one) => `nameserver ${one}\n`).join(""));
  await machine.ok(["up"], { command: ["unshare", "-mn", "sh", "-c", NETWORK, resolver, machine.binary] });
  const { pid } = await machine.status();
  await using servers = Bun.spawn(["nsenter", `--net=/proc/${pid}/ns/net`, process.execPath, "-e", SERVERS]);
  await servers.stdout.getReader().read();

  const settings = `[cell]\nimage = "oci:${busyboxImage(join(machine.folder, "image"))}"\n`;
  machine.write("alone/cell.toml", `${settings}[cell.http]`);
  // In a shared network, the worker's name server passes the queries on.
  machine.write("app/cell.toml", '[app]\nname = "app"\nnetwork = "shared"');
  machine.write("app/web/cell.toml", `${settings}name = "app-web"\n[cell.http]`);
  for (const folder of ["./alone", "./app"]) await machine.ok(["deploy", folder]);
  for (const service of ["alone", "app-web"]) {
    const { stdout } = await machine.ok(["exec", service, "--", "sh", "-c", SCRIPT]);
    expect(stdout.trim().split("\n"), service).toEqual([...REACHED, "2000::/3"]);
  }
});
