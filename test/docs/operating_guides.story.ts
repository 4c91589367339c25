/** The commands of docs/operating that one machine can run, typed as the guides print them, from an empty home. */
import { expect, test } from "bun:test";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { CommandMachine } from "../harness/mod.ts";
import { recipe, type } from "../recipes/manual.ts";

const HELLO = "export const greet = (): string => 'Hello';";

/** The commands under a heading of a guide, without those that follow a log until Ctrl-C. */
function commands(page: string, heading: string): string[] {
  return recipe(`operating/${page}`, heading).filter((line) => !line.endsWith(" -f"));
}

test.concurrent("a service is deployed, rolled back, scaled and removed as the guides say", async () => {
  await using machine = new CommandMachine();
  machine.write("hello.ts", HELLO);
  machine.write("shop/main.ts", "export const money = (): string => `${process.env.CURRENCY} ${process.env.VAT}`;");
  machine.write("shop.env", "VAT=19\n");
  try {
    await type(machine, commands("deploying", "Deploying a service"));
    await type(machine, commands("deploying", "Setting variables"));
    expect((await type(machine, ["cell call shop money"])).stdout).toBe('"USD 19"\n');

    machine.write("hello.ts", HELLO.replace("Hello", "Hi"));
    await type(machine, commands("scripting", "Scripting Cell").slice(0, 2));
    expect((await type(machine, ["cell call hello greet"])).stdout).toBe('"Hi"\n');
    await type(machine, commands("releases", "Going back"), { "--to 4": "--to 1" });
    expect((await type(machine, ["cell call hello greet"])).stdout).toBe('"Hello"\n');

    await type(machine, commands("deploying", "Numbers of instances"));
    await type(machine, commands("agent", "History"));
    await type(machine, commands("agent", "Managing a service"));
    expect((await machine.cell(["call", "hello", "greet"])).exit).toBe(3);
  } finally {
    await machine.cell(["down"]);
  }
});

test.concurrent("an application and its stage are deployed, and a file is copied, as the guides say", async () => {
  await using machine = new CommandMachine();
  machine.write("cell.toml", '[app]\nname = "shop"\n');
  machine.write("orders/cell.toml", "");
  machine.write("orders/main.ts", "export const key = (): string => process.env.API_KEY ?? 'none';");
  machine.write("prices.csv", "tea,3\n");
  try {
    await type(machine, commands("applications", "Deploying"));
    await type(machine, commands("agent", "Logs"));
    await type(machine, commands("agent", "Copying a file to or from a service"), {
      "cat report.pdf": "cat prices.csv",
    });
    expect(readFileSync(join(machine.folder, "report.pdf"), "utf8")).toBe("tea,3\n");

    const [setSecret, deploy, remove] = commands("stages", "Stages");
    await type(machine, [`printf of-the-stage | ${setSecret}`, deploy!]);
    expect((await type(machine, ["cell call orders key --stage pr-17"])).stdout).toBe('"of-the-stage"\n');
    // At a terminal, the command asks instead.
    await type(machine, [`${remove} --yes`]);
    expect((await type(machine, ["cell call orders key"])).stdout).toBe('"none"\n');
  } finally {
    await machine.cell(["down"]);
  }
});
