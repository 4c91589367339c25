/** @network Maven downloads a tool for the checks. */
import { driver } from "./java/build_driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
