/** Runs the same seeded programs on the embedded store and on a node, and compares them with SQLite. */
import { howMany } from "@khonsu/properties/how-many";
import { inMemory, onDisk, oneNode } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("the embedded store in memory", inMemory, {
  seeds: howMany(3, 8),
  length: howMany(50, 100),
  schemaChanges: howMany(2, 10),
});
testSubject("the embedded store on disk", () => onDisk(false), {
  seeds: howMany(1, 3),
  length: howMany(30, 80),
  schemaChanges: howMany(2, 10),
});
testSubject("one node", () => oneNode(false), {
  seeds: howMany(1, 3),
  length: howMany(30, 80),
  schemaChanges: howMany(0, 5),
});
