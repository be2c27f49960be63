/** Runs the same seeded programs on the embedded store and on a node, and compares them with SQLite. */
import { howMany } from "@khonsu/properties/how-many";
import { test } from "vitest";
import { runProgram } from "./run-program.ts";
import { inMemory, onDisk, oneNode } from "./subjects.ts";
import { testSubject } from "./test-subject.ts";

testSubject("the embedded store in memory", inMemory, {
  seeds: howMany(1, 6),
  length: 80,
  schemaChanges: howMany(2, 8),
});
testSubject("the embedded store on disk", () => onDisk(false), {
  seeds: howMany(1, 2),
  length: howMany(30, 80),
  schemaChanges: howMany(2, 8),
});
testSubject("one node", () => oneNode(false), {
  seeds: 1,
  length: howMany(30, 80),
  schemaChanges: howMany(0, 4),
});

test("an update keeps the member of a union whose value is null", async () => {
  const subject = await inMemory();
  await runProgram(subject, 19, 80).finally(() => subject.close());
});
