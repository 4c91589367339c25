/** Rewrites test/suite/costs.tsv from the latest measurements in this clone. */
import { rewriteCosts } from "./test_runner/costs.ts";
import { jobsOf } from "./test_runner/jobs.ts";

rewriteCosts((["short", "long", "machines"] as const).flatMap((target) => jobsOf(target, [])).map((job) => job.name));
