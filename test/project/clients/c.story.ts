import { driver } from "./c/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
