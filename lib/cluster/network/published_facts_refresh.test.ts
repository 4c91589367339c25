import { expect, test } from "bun:test";
import { CellError } from "../../base/mod.ts";
import { eachAtTime, eachOnSteadyClock } from "../../base/testing/mod.ts";
import { eachWithInterfaces, four } from "../testing/fake_network_interfaces.ts";
import { PeriodicRefresh } from "./published_facts_refresh.ts";

const clock = eachAtTime(0);
eachOnSteadyClock();
const machine = eachWithInterfaces();

function world() {
  machine.addresses = [four("192.0.2.1")];
  const state = {
    known: ["192.0.2.1"],
    jumps: 0,
    refreshes: 0,
    refuses: false,
    lines: [] as string[],
  };
  const periodicRefresh = new PeriodicRefresh({
    network: { host: "0.0.0.0" },
    addresses: () => state.known,
    onAddresses(addresses) {
      state.known = addresses;
    },
    onClockJump: () => void state.jumps++,
    refresh() {
      state.refreshes++;
      if (state.refuses) throw new CellError("INTERNAL", "no");
    },
    log: (line) => state.lines.push(line),
  });
  return { state, periodicRefresh };
}

test("a machine that has other addresses says so, and one whose network is away keeps those that it had", () => {
  const { state, periodicRefresh } = world();
  using _periodicRefresh = periodicRefresh;
  periodicRefresh.check();
  machine.addresses = [];
  periodicRefresh.check();
  expect([state.known, state.lines]).toEqual([["192.0.2.1"], []]);
  machine.addresses = [four("192.0.2.9")];
  periodicRefresh.check();
  periodicRefresh.check();
  expect(state.known).toEqual(["192.0.2.9"]);
  expect(state.lines).toEqual(["this machine's addresses have changed: 192.0.2.9 after 192.0.2.1"]);
});

test("a machine that slept makes its certificates anew, whatever else goes wrong, and a failure is told once", () => {
  const { state, periodicRefresh } = world();
  using _periodicRefresh = periodicRefresh;
  state.refuses = true;
  periodicRefresh.check();
  clock.nowMs = 3_600_000;
  periodicRefresh.check();
  expect([state.jumps, state.refreshes]).toEqual([1, 2]);
  expect(state.lines).toEqual([
    "error: telling others of this node: no",
    "the time of day has jumped by 3600 s: this node's certificates are made anew",
  ]);
});
