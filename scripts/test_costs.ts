/** Rewrites test/suite/costs.tsv from the latest measurements in this clone. */
import { rewriteCosts } from "./test_runner/costs.ts";
import { jobsOf } from "./test_runner/jobs.ts";

const jobs = (["short", "long", "machines"] as const).flatMap((target) => jobsOf(target, []));
// A story on Debian 13 uses the row of the same story with this machine's programs.
rewriteCosts(jobs.filter((job) => !job.isOnDebian13).map((job) => job.name));
