import { expect, test } from "bun:test";
import { unitStartCommand } from "./systemd_unit.ts";

test("an agent in a unit is started by systemctl, and one in a login is not", () => {
  expect(unitStartCommand("0::/system.slice/cell-nucleus.service/agent\n")).toEndWith(
    "sudo systemctl start cell-nucleus.service",
  );
  const user = "0::/user.slice/user-1000.slice/user@1000.service";
  expect(unitStartCommand(`${user}/app.slice/cell.service\n`)).toEndWith("systemctl --user start cell.service");
  for (const cgroups of ["", "0::/\n", `${user}/app.slice/terminal.scope\n`, "0::/system.slice/cron.service\n"]) {
    expect(unitStartCommand(cgroups)).toBeUndefined();
  }
});
