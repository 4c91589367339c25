/** Debian's Chromium, driven through the runtime's WebView. */
import { test } from "bun:test";
import { skipsWithout } from "../../../lib/base/testing/mod.ts";
import { until } from "../../harness/mod.ts";

const CHROMIUM = Bun.which("chromium") ?? Bun.which("chromium-browser") ?? undefined;
/** The browser asks nobody but the gateway on loopback. Its sandbox does not start as root or in a container. */
const FLAGS = [
  "--disable-background-networking",
  "--disable-component-update",
  "--disable-sync",
  "--disable-quic",
  "--no-first-run",
  "--no-proxy-server",
  "--host-resolver-rules=MAP gateway.test 127.0.0.1, MAP *.localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
  "--no-sandbox",
  "--disable-dev-shm-usage",
  "--hide-scrollbars",
];

/** A test that needs the browser. Without one it is skipped and says so; with CI=true it fails. */
export function testInBrowser(title: string, run: () => Promise<void>): void {
  test.skipIf(CHROMIUM === undefined && skipsWithout("chromium"))(title, run);
}

/** The screen that a page is shown on. */
export interface Screen {
  readonly width: number;
  readonly height: number;
  readonly scheme: "light" | "dark";
}

export const DESK: Screen = { width: 1280, height: 800, scheme: "light" };
export const PHONE: Screen = { width: 375, height: 720, scheme: "light" };

/** One tab. `using` closes it; `Bun.WebView.closeAll()` ends the browser. */
export class Tab implements Disposable {
  /** Uncaught errors, and everything that the page's policy has blocked. */
  readonly errors: string[] = [];
  /** The addresses of all requests. */
  readonly requests: string[] = [];
  readonly view: Bun.WebView;

  private constructor(path: string | undefined) {
    if (path === undefined) throw new Error("chromium is not installed");
    this.view = new Bun.WebView({ backend: { type: "chrome", url: false, path, argv: FLAGS } });
  }

  /** `program` starts the browser, unless one runs already. */
  static async open(url: string, screen: Screen = DESK, program: string | undefined = CHROMIUM): Promise<Tab> {
    const tab = new Tab(program);
    const { view, errors, requests } = tab;
    await view.navigate("about:blank");
    view.addEventListener("Runtime.exceptionThrown", ({ data }: MessageEvent) => errors.push(JSON.stringify(data)));
    view.addEventListener<{ entry: { source: string; text: string } }>("Log.entryAdded", ({ data: { entry } }) => {
      if (entry.source !== "network") errors.push(entry.text);
    });
    view.addEventListener<{ request: { url: string } }>("Network.requestWillBeSent", ({ data }) => {
      requests.push(data.request.url);
    });
    for (const domain of ["Runtime", "Log", "Network"]) await view.cdp(`${domain}.enable`);
    await view.cdp("Emulation.setFocusEmulationEnabled", { enabled: true });
    await tab.show(screen);
    await view.navigate(url);
    return tab;
  }

  async show({ width, height, scheme }: Screen, pixelsPerPoint = 1): Promise<void> {
    const metrics = { width, height, deviceScaleFactor: pixelsPerPoint, mobile: width < 600 };
    await this.view.cdp("Emulation.setDeviceMetricsOverride", metrics);
    await this.view.cdp("Emulation.setEmulatedMedia", { features: [{ name: "prefers-color-scheme", value: scheme }] });
  }

  /** The text of each element that fits. */
  texts(selector: string): Promise<string[]> {
    return this.view.evaluate(
      `[...document.querySelectorAll(${JSON.stringify(selector)})].map((one) => one.textContent)`,
    );
  }

  /** Waits until an element that fits has such a text, and returns the text. */
  async shows(selector: string, wanted: RegExp = /./): Promise<string> {
    let texts: string[] = [];
    const find = async () => (texts = await this.texts(selector)).find((text) => wanted.test(text));
    return await until(find, () => `${selector} to show ${wanted}; it shows ${JSON.stringify(texts)}. ${this.errors}`);
  }

  /** Clicks twice on an element, as a person does. `between` runs after the first click. */
  async doubleClick(selector: string, between: () => Promise<unknown> = () => Promise.resolve()): Promise<void> {
    const click = async (clickCount: number): Promise<void> => {
      const spot = await this.view.evaluate<object>(`((element) => {
        element.scrollIntoView({ block: "center" });
        const { x, y, width, height } = element.getBoundingClientRect();
        return { x: x + width / 2, y: y + height / 2 };
      })(document.querySelector(${JSON.stringify(selector)}))`);
      for (const type of ["mousePressed", "mouseReleased"]) {
        await this.view.cdp("Input.dispatchMouseEvent", { type, button: "left", clickCount, ...spot });
      }
    };
    await click(1);
    await between();
    await click(2);
  }

  /** Red, green and blue of the page's CSS variables, as they are in the present scheme. */
  async colours(variables: readonly string[]): Promise<number[][]> {
    const texts = await this.view.evaluate<string[]>(`${JSON.stringify(variables)}.map((name) => {
      const probe = document.body.appendChild(document.createElement("i"));
      probe.style.color = "var(--" + name + ")";
      const { color } = getComputedStyle(probe);
      probe.remove();
      return color;
    })`);
    return texts.map((text) => text.match(/\d+/g)!.map(Number));
  }

  /** A PNG of the page from its top: all of it, or `height` points. */
  async picture(height?: number): Promise<Uint8Array> {
    const [width, whole] = await this.view.evaluate<number[]>("[innerWidth, document.documentElement.scrollHeight]");
    const clip = { x: 0, y: 0, width, height: height ?? whole, scale: 1 };
    const { data } = await this.view.cdp<{ data: string }>("Page.captureScreenshot", {
      clip,
      captureBeyondViewport: true,
    });
    return Buffer.from(data, "base64");
  }

  [Symbol.dispose](): void {
    this.view.close();
  }
}
