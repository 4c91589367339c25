import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { writeLayout } from "../../../lib/image/testing/mod.ts";
import { type Case, compare, interleave, runTool, skipsWithout } from "../../harness/mod.ts";
import { APP_SOURCE, WebHome } from "../web/fronts.ts";
import { loadWithWrk } from "../web/request_rate.ts";

const ROUNDS = { warmUps: 2, rounds: 15 };

/** The image has this machine's Bun and its libraries, so both sides run the same code behind one gateway. */
export const imageRate: Case = {
  name: "image-rate",
  summary: "requests to a program in an image, beside the same program without one (needs wrk)",
  needsBinary: true,
  async measure(context) {
    if (skipsWithout(context, "wrk")) return [];
    const layout = context.resources.temporaryDirectory();
    const libraries = (await runTool(["ldd", process.execPath], layout)).match(/\/\S+/g) ?? [];
    const files = [
      { path: "bun", content: readFileSync(process.execPath) },
      ...libraries.map((path) => ({ path, content: readFileSync(path) })),
    ];
    writeLayout(layout, { layers: [files], config: { Cmd: ["/bun", "/app/image.ts"] } });
    const web = await WebHome.start(context);
    const folder = dirname(web.home.write("image", APP_SOURCE.replace("127.0.0.1", "0.0.0.0")));
    writeFileSync(
      join(folder, "cell.toml"),
      `[cell]\nimage = "oci:${layout}"\nmounts = { "/app" = "." }\n[cell.http]\nhosts = ["image.test"]\n`,
    );
    await web.home.cell("deploy", folder);
    const plain = await web.deploy("program");
    const rateOf = (host: string) => async (): Promise<number> => (await loadWithWrk({ ...plain, host }, layout)).rate;
    const rates = await interleave(ROUNDS, rateOf("image.test"), rateOf(plain.host));
    return [
      compare(rates, { metric: "requests", unit: "1/s", reference: "without an image", target: { ratioMin: 0.9 } }),
    ];
  },
};
