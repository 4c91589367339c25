/** @network pip downloads the tools for the checks. */
import { driver } from "./python/build_driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
