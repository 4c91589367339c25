import { driver } from "./typescript/driver.ts";
import { testClient } from "./suite/client_suite.ts";

testClient(driver);
