/** Runs seeded programs on the embedded store in memory, and compares them with SQLite. */
import { howMany } from "@khonsu/properties/how-many";
import { inMemory } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("the embedded store in memory", inMemory, {
  seeds: howMany(3, 8),
  length: howMany(50, 100),
  schemaChanges: howMany(2, 10),
});
