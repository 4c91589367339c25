import { expect, test } from "bun:test";
import { MINUTE, SECOND } from "../../base/mod.ts";
import { FailingSites } from "./failing_sites.ts";

const WEB = { service: "web", nodeId: "a", instance: "web@1", release: 1 };

/** A site with a visitor every two seconds. */
class Scene {
  nowMs = 0;
  instances = [WEB];
  readonly sites = new FailingSites(() => this.instances, () => this.nowMs);

  /** Returns the texts of the findings after these answers. */
  async after(...statuses: number[]): Promise<string[]> {
    for (const status of statuses) {
      this.nowMs += 2 * SECOND;
      this.sites.onAnswer("web", status);
    }
    return (await this.sites.findings(() => undefined)).map(({ text }) => text);
  }
}

test("a site fails from its third failed request until most requests succeed again", async () => {
  const scene = new Scene();
  expect(await scene.after(200, 200, 500, 500)).toEqual([]);
  expect(await scene.after(500)).toEqual(["3 of the last 3 requests were answered with 500. See cell logs web"]);
  expect(await scene.after(...Array(100).fill(500), 200, 200, 302, 200)).toHaveLength(1);
  expect(await scene.after(200)).toEqual([]);
});

test("one broken page among good ones is no failing site", async () => {
  expect(await new Scene().after(500, 200, 200, 500, 200, 200, 500, 200, 200, 500)).toEqual([]);
});

test("scanners and the redirect to HTTPS neither hide failures nor count as any", async () => {
  expect(await new Scene().after(308, 503, 404, 404, 308, 503, 401, 429, 308, 503)).toHaveLength(1);
  expect(await new Scene().after(501, 505, 501, 404, 499)).toEqual([]);
});

test("the finding ends when an instance starts, or a minute after the last requests", async () => {
  const scene = new Scene();
  scene.instances = [];
  expect((await scene.after(503, 503, 503))[0]).toContain("cell restart web");
  scene.instances = [WEB];
  expect(await scene.after()).toEqual([]);
  expect(await scene.after(500, 500, 500)).toHaveLength(1);
  scene.nowMs += MINUTE;
  expect(await scene.after()).toEqual([]);
});
