/** What a person does with the dashboard's controls. */
import { until } from "../../harness/mod.ts";
import type { Tab } from "./browser.ts";

/** Gives a control a value, as a choice or a paste does. A word stands for the field of that name. */
export async function enter(tab: Tab, values: Record<string, string>): Promise<void> {
  for (const [name, value] of Object.entries(values)) {
    const selector = name.startsWith("#") ? name : `[data-name=${name}]`;
    await until(async () => (await tab.texts(selector)).length > 0, selector);
    await tab.view.evaluate(`((control) => {
      control.focus();
      control.value = ${JSON.stringify(value)};
      control.dispatchEvent(new Event("input", { bubbles: true }));
    })(document.querySelector("${selector}"))`);
  }
}

/** Clicks an element, once it is there. */
export async function click(tab: Tab, selector: string): Promise<void> {
  await until(async () => (await tab.texts(selector)).length > 0, selector);
  await tab.view.evaluate(`document.querySelector("${selector}").click()`);
}
