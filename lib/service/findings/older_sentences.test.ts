import { expect, test } from "bun:test";
import { healthOf, lineOf } from "./finding.ts";
import {
  findingOfOlderLine,
  findingsOfOlderAgent,
  findingsOfOlderKept,
  findingsOfOlderRole,
} from "./older_sentences.ts";

/** Lines of cfcee229, each after its code and subject. The guard of an upgrade compares these with today's. */
const LINES = `
service-starting||shop is starting, 0 of 2 up
instance-crash-looping|shop@2|shop@2 is crash-looping: exited: no majority
health-check-failing|shop@1|shop@1 fails its health check: 500
sandbox-missing||guest is installed from elsewhere and runs without a sandbox, so it can read this node's keys
network-off||this node was removed from its cluster, and its network is off
disk-full|/my home/logs|the disk of /my home/logs is full: 1.0 of 64 MiB free
disk-read-only||the disk of /x is read-only. What runs goes on
events-unreadable||the stored events cannot be read: disk I/O error
key-copied|two|node two was at 192.0.2.1:9044 and at 192.0.2.2:9044 at once: its key was copied. Stop one of them
authority-demoted||the authority that admitted this node was demoted by a node that did not know this one
clock-skewed||the clock of this node is about 40 min behind that of node one
node-renamed||node.toml calls this node a, and it is b: a member keeps the name that it joined with
listener-closed|public_https|gateway: public_https is off: listening at [::]:443: the port is taken
proxy-without-tokens||gateway: a proxy forwards requests without a token to the whole gateway
store-no-majority||consensus: no majority: 1 of 3 members answers
store-replaced||consensus: this node has a store of its own, and clients use another one
port-lost|port 80 and port 81|shop: port 80 and port 81, which the instance before had, is open no more. See: cell logs
host-taken|a.test/api|blog: it gets no requests for a.test/api, which belongs to shop
program-exposed||shop: it listens at 0.0.0.0:80, where other machines reach it
certificate-missing|shop2.test|gateway: shop2.test has no certificate: port 80 is closed
certificate-not-renewed|a.test|gateway: the certificate of a.test is valid until 2027-04-02, and its renewal has failed
certificate-expiring|*.a.test|gateway: *.a.test: your own certificate expires at 2027-04-02
certificates-not-shared|bob|gateway: the public node bob shares no certificates or challenges with this one
certificates-not-stored||gateway: certificates would be lost in a restart: the disk is full
writes-failing||db: writes fail, because 1 of the 2 copies that they need is in sync: bob is unreachable
copies-missing||db: its data has 2 of 3 copies: no other node can take one
single-copy-writes||db: with min_copies = 1, it answers writes that only one node has
data-without-store||db: it runs without the store since a takeover, and cannot fail over
files-set-aside|/x/diverged-2|db: files that differed from the owner's are in /x/diverged-2. Delete that folder
files-unprotected||db: 2 files are not protected, so it does not fail over by itself
backup-failing||db: its backup in s3://b fails: 403
dead-letters|jobs.step2|jobs: jobs.step2 has dead letters: 1 on this node. See cell events dead
schedule-failed|jobs.tick|jobs: the run of jobs.tick for 2027-01-01T00:00Z has failed: no majority
schedule-overdue|jobs.tick|jobs: the run of jobs.tick for 2027-01-01T00:00Z is overdue: no store
schedule-run-lost|jobs.tick|jobs: the run of jobs.tick for 2027-01-01T00:00Z has no result, because bob went silent
`.trim().split("\n").map((row) => row.split("|") as [string, string, string]);

test.each(LINES)("an older line gets the code %s, and is printed as it came", (code, subject, line) => {
  const finding = findingOfOlderLine(line);
  expect([finding.code, finding.subject ?? "", lineOf(finding)]).toEqual([code, subject, line]);
});

test("only the nodes that a sentence blames are its causes", () => {
  const causesOf = (text: string): string[] | undefined => findingOfOlderLine(`db: ${text}`).causedBy;
  expect(causesOf("its data has 1 of 3 copies: ann is unreachable, bob is catching up")).toEqual(["ann", "bob"]);
  expect(causesOf("its backup in /x fails: ann is unreachable")).toBeUndefined();
  const problems = ["it waits for ann, which is away and has its files", "release 2 rolls out"];
  expect(findingsOfOlderKept({ problems }))
    .toMatchObject([{ code: "files-awaited", causedBy: ["ann"] }, { code: "rolling-out" }]);
});

test.each([true, false])("an older agent's verdict %p holds, whatever it says", (healthy) => {
  const health = { healthy, problems: ["something else"] };
  expect(healthOf(findingsOfOlderAgent(health, "the clock of this node is wrong"))).toEqual(health);
});

test("a role's warning that needs no repair is no finding", () => {
  expect(findingsOfOlderRole(["http at 192.0.2.1:80 is open to other machines", "dns is off: the port is taken"]))
    .toMatchObject([{ code: "listener-closed", subject: "dns" }]);
});
