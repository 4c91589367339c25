import { SECOND } from "../../../lib/base/mod.ts";
import { ADDRESSES, until, whyNoHomeStage } from "../../../test/harness/mod.ts";
import { lacksPublicStage, PublicStage } from "../../../test/https/fixtures/public_stage.ts";
import { type Case, compare, takeTurns } from "../../harness/mod.ts";

const ROUNDS = { warmUps: 0, rounds: 7 };

/**
 * Each round has a new stage. So the time includes the making of the account, and the seconds for which an agent that has just
 * started listens for other public nodes. Pebble validates without a delay of its own.
 */
export const webFirstCertificate: Case = {
  name: "web-certificate",
  summary: "from a deploy on a board to the first answer over HTTPS at a VPS 30 ms away, with pebble (needs root)",
  needsBinary: true,
  async measure({ progress }) {
    if (whyNoHomeStage() === undefined) await import("../../../test/https/install_tools.ts");
    if (lacksPublicStage()) {
      progress("skipped: it needs the home stage, curl and pebble");
      return [];
    }
    const times = await takeTurns(ROUNDS, {
      ours: () => secondsToFirstAnswer(new URL("https://shop.example.com/")),
      reference: () => secondsToFirstAnswer(new URL("http://shop.internal/")),
    });
    const reference = "a name without a certificate, over HTTP";
    return [compare(times, { metric: "deploy to first answer", unit: "s", reference, target: { valueMax: 10 } })];
  },
};

async function secondsToFirstAnswer({ host, href }: URL): Promise<number> {
  await using stage = await PublicStage.start({ rttMs: 30, nodes: { vps: { network: [] }, ann: { network: [] } } });
  await stage.makePublic("vps");
  await stage.pebble.setAddresses(host, ADDRESSES.vps);
  const startedAtMs = performance.now();
  const answers = async (): Promise<boolean> => (await stage.curl([href])).stdout === `Hello from ${host}`;
  const [answeredAtMs] = await Promise.all([
    until(answers, `an answer at ${href}`).then(() => performance.now()),
    stage.deploySite("web", host),
  ]);
  return (answeredAtMs - startedAtMs) / SECOND;
}
