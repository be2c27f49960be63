import { testSeeds } from "./test-seeds.ts";

testSeeds("core", 500);
testSeeds("workers", 200);
