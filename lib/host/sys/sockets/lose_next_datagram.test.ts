import { expect, test } from "bun:test";
import { loseNextDatagram } from "../mod.ts";

test.if(process.platform === "linux").each(["0.0.0.0", "::"])(
  "of a socket at %s one datagram is lost, also one that the kernel refuses, and no other one",
  async (hostname) => {
    const heard: string[] = [];
    const listener = await Bun.udpSocket({
      hostname: "127.0.0.1",
      socket: { data: (_, bytes) => void heard.push(bytes.toString()) },
    });
    const sender = await Bun.udpSocket({ hostname });
    const say = (text: string, host = "127.0.0.1") => sender.send(text, listener.port, host);
    // The kernel sends nothing to all hosts of a network for a program that did not ask for that.
    const refused = () => say("refused", "127.255.255.255");
    expect(refused).toThrow("EACCES");
    loseNextDatagram(sender.port, () => {
      refused();
      say("one");
      expect(refused).toThrow("EACCES");
    });
    loseNextDatagram(sender.port, () => say("lost"));
    loseNextDatagram(sender.port, () => {});
    say("two");
    while (heard.length < 2) await new Promise((resolve) => setImmediate(resolve));
    expect(heard).toEqual(["one", "two"]);
    for (const each of [sender, listener]) each.close();
  },
);
