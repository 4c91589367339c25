import { setDefaultTimeout } from "bun:test";
import { describeMixedCluster } from "./mixed_cluster.ts";
import { BUILD_MS_MAX } from "./released_binary.ts";

setDefaultTimeout(BUILD_MS_MAX);

describeMixedCluster("cfcee229");
