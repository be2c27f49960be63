import { expect, test } from "vitest";
import { Writes } from "./writes.ts";

test("a few entries wait for the end of the turn, and many are flushed immediately together with earlier ones", async () => {
  const calls: string[] = [];
  const storage = {
    write: async ({ records }: { records: unknown[] }) => void calls.push(`write ${records.length}`),
    hurry: () => calls.push("hurry"),
  };
  const writes = new Writes(storage as never, { durable() {}, failed() {} });
  const add = (count: number) =>
    writes.add({ records: [{ kind: "accepted", entries: Array(count) }] } as never);
  add(1);
  add(8);
  add(1);
  expect(calls).toEqual(["write 2", "hurry"]);
  await Promise.resolve();
  expect(calls).toEqual(["write 2", "hurry", "write 1"]);
});
