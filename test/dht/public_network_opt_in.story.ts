import { expect, test } from "bun:test";
import { PUBLIC_ROUTERS } from "../../lib/dht/network/dht_settings.ts";
import { BINARY, Machine, whyNoLan } from "../harness/mod.ts";

const why = whyNoLan();

/** Grants every mapping by PCP as 203.0.113.7:40000, and prints the lifetime that was asked for. */
const GATEWAY = `await Bun.udpSocket({ hostname: "192.168.77.1", port: 5351, socket: { data(socket, asked, port, host) {
  console.log("asked for " + asked.readUInt32BE(4) + " s");
  const answer = Buffer.from(asked);
  answer[1] = 0x81;
  answer.writeUInt16BE(40000, 42);
  answer.set([203, 0, 113, 7], 56);
  socket.send(answer, port, host);
} } });
console.error("the gateway is ready");`;

/** It runs in a network with nothing but a loopback interface, where the routers' names lead to a node of its own. */
const SCRIPT = `
mount --bind hosts /etc/hosts
ip link set lo up
ip addr add 192.168.77.2/24 dev lo
ip route add default via 192.168.77.1 dev lo
start() { name=$1; shift; CELL_HOME=$PWD/$name "$@" 2>$name.log & until grep -qs 'is ready' $name.log; do sleep 0.02; done; }
stats() { CELL_HOME=$PWD/$1 "$CELL" dht stats | grep '^nodes\\|^mapped'; }
start gateway "$BUN" gateway.js
start router "$CELL" dht --port 6881
start private "$CELL" dht
CELL_HOME=$PWD/private "$CELL" dht put k v
stats private
start public "$CELL" dht --public
until stats public | tr -d '\\n' | grep -q 'PCPnodes *1'; do sleep 0.02; done
stats public
kill $!
wait $!
`;

test.skipIf(why !== undefined)(
  `only --public asks the routers and the gateway${why ? ` (skipped: ${why})` : ""}`,
  async () => {
    await using machine = new Machine();
    machine.write("hosts", PUBLIC_ROUTERS.map((router) => `127.0.0.1 ${router.split(":")[0]}\n`).join(""));
    machine.write("gateway.js", GATEWAY);
    // Everything ends with the first process of its pid namespace.
    const command = ["unshare", "--net", "--mount", "--pid", "--mount-proc", "--kill-child", "sh", "-ec", SCRIPT];
    const { exit, stdout, stderr } = await machine.cell([], { command, env: { CELL: BINARY, BUN: process.execPath } });
    expect({ exit, stderr }).toMatchObject({ exit: 0 });
    expect(stdout.split("\n").filter((line, at, lines) => line !== lines[at - 1])).toEqual([
      "nodes     0",
      "asked for 7200 s",
      "mapped    203.0.113.7:40000 by PCP",
      "nodes     1",
      "asked for 0 s",
      "",
    ]);
  },
);
