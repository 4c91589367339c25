/** What a customer does in the shop's page. */
import { expect } from "bun:test";
import { join } from "node:path";
import type { Tab } from "../gateway/clients/browser.ts";
import { until } from "../harness/mod.ts";

const PHOTO = join(import.meta.dir, "../../docs/operating/monitoring/dashboard.png");

/** Presses the first button that fits, once it is visible. */
export async function press({ view }: Tab, selector: string): Promise<void> {
  const button = `document.querySelector(${JSON.stringify(selector)})`;
  await until(() => view.evaluate<boolean>(`${button}?.checkVisibility() === true`), `${selector} to be visible`);
  await view.evaluate(`${button}.click()`);
}

/** Sets the fields of a form, by their names. */
export async function fill({ view }: Tab, form: string, fields: Record<string, string>): Promise<void> {
  for (const [name, value] of Object.entries(fields)) {
    await view.evaluate(`document.querySelector("${form} [name=${name}]").value = ${JSON.stringify(value)}`);
  }
}

/** Registers as Ada, and waits for the greeting. */
export async function register(tab: Tab): Promise<void> {
  await fill(tab, "#login", { name: "Ada", password: "correct horse" });
  await press(tab, "[value=register]");
  await tab.shows("#greeting", /Hello, Ada/);
}

/** Uploads a poster for €12.50, and waits until the shelf shows its photo. */
export async function sellPoster(tab: Tab): Promise<void> {
  await fill(tab, "#sell", { title: "Poster", price: "12.50" });
  const { result } = await tab.view.cdp<{ result: { objectId: string } }>("Runtime.evaluate", {
    expression: `document.querySelector("[type=file]")`,
  });
  await tab.view.cdp("DOM.setFileInputFiles", { objectId: result.objectId, files: [PHOTO] });
  await press(tab, "#sell button");
  await tab.shows("article:first-child", /Poster.*from Ada/);
  await until(() => tab.view.evaluate<boolean>(`document.querySelector("article img").naturalWidth > 0`), "the photo");
}

/** Buys the newest product, and fetches its receipt when the page offers it. */
export async function buyNewest(tab: Tab): Promise<void> {
  await press(tab, "article button");
  await tab.shows("#orders a", /Receipt/);
  const pdf = await tab.view.evaluate<string>(
    `fetch(document.querySelector("#orders a").href).then((got) => got.text())`,
  );
  expect(pdf).toStartWith("%PDF");
  expect(pdf).toContain(Buffer.from("Thank you, Ada!").toString("hex"));
}
