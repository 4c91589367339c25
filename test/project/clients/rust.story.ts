import { driver } from "./rust/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
