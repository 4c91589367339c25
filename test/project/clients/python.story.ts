import { driver } from "./python/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
