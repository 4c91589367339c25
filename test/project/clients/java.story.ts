import { driver } from "./java/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
