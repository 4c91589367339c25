/**
 * @soak 10 minutes
 */
import { expect, test } from "bun:test";
import { IS_SOAK, SOAK_LIMIT_MS } from "../../lib/base/testing/mod.ts";
import { BINARY } from "../harness/mod.ts";
import { DebianGuest, lacksGuest } from "../machines/fixtures/debian_guest.ts";
import { makeCable } from "../machines/fixtures/emulator.ts";
import { guestImage } from "../machines/fixtures/guest_image.ts";

/** No interface has this address: it is translated to that of the VPS, as in a cloud. Only the cable between the guests has it. */
const PUBLIC = "203.0.113.7";
const NAT = `table ip cloud {
  chain inbound { type nat hook prerouting priority -100; ip daddr ${PUBLIC} dnat to 172.31.0.5; }
  chain outbound { type nat hook postrouting priority 100; oifname eth1 snat to ${PUBLIC}; }
}
`;

test.skipIf(!IS_SOAK || lacksGuest())(
  "a board joins a VPS behind a one-to-one NAT, and nobody edits a node.toml",
  async () => {
    const cable = makeCable();
    await using vps = await DebianGuest.boot({ cable: cable[0] });
    await using attic = await DebianGuest.boot({ name: "attic", cable: cable[1] });
    await vps.shell("ip link set eth1 up; ip address add 172.31.0.5 peer 192.168.1.2 dev eth1");
    await vps.shell("cat > nat; nft -f nat", vps.laptop.write("nat", NAT));
    await attic.shell("ip link set eth1 up; ip address add 192.168.1.2/32 dev eth1");
    await attic.shell(`ip route add ${PUBLIC} via 172.31.0.5 dev eth1 onlink`);

    // The board is also the laptop, because only it reaches the public address.
    await attic.shell("install -m 600 /dev/stdin .ssh/id_ed25519", `${guestImage("amd64")}/key`);
    await attic.shell(
      `printf 'Host vps\\nHostName ${PUBLIC}\\nStrictHostKeyChecking no\\nKexAlgorithms curve25519-sha256\\n' > .ssh/config`,
    );
    await attic.shell("install /dev/stdin /usr/local/bin/cell", BINARY);
    expect(await attic.shell("cell setup root@vps --public")).toContain(`addresses = ["${PUBLIC}"]`);
    expect(await attic.shell("cell setup --join root@vps")).toContain('add to node.toml: preset = "wan"\n');

    expect(await attic.shell("cell members")).toMatch(/vps .*alive +203\.0\.113\.7:9043/);
    await vps.until("cell status --on attic");
    expect(await attic.shell("cell setup --join root@vps --dry-run")).toContain("nothing to change");
  },
  SOAK_LIMIT_MS,
);
