import { expect, test } from "bun:test";
import { lowPortAdvice } from "./low_port_advice.ts";

test("the agent's own unit gets the capability, and other set-ups get the kernel's setting", () => {
  for (const group of ["cell-nucleus.service", "cell-nucleus.service/agent"]) {
    expect(lowPortAdvice(443, `0::/system.slice/${group}\n`))
      .toMatch(
        /AmbientCapabilities=CAP_NET_BIND_SERVICE.*CELL_LOW_PORTS=gateway.*system\/cell-nucleus\.service\.d\/.*restart cell-nucleus/,
      );
  }
  for (
    const group of ["", "system.slice/cron.service", "user.slice/user@1000.service/app.slice/cell-nucleus.service"]
  ) {
    expect(lowPortAdvice(443, `0::/${group}\n`)).toContain("ip_unprivileged_port_start=80 ");
  }
  expect(lowPortAdvice(53, "")).toContain("ip_unprivileged_port_start=53 ");
});
