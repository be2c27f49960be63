import { testMutants } from "../../src/mutants/test-mutants.ts";

await testMutants("sql");
