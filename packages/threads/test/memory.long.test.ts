/** The memory of a shared store while a gigabyte passes through it. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { expect, test } from "vitest";

test("overwritten large values are freed beside an idle member, which lets the process exit", async () => {
  const program = `
    import { setImmediate } from "node:timers/promises";
    import { SharedKhonsu } from ${JSON.stringify(new URL("../src/index.ts", import.meta.url))};
    import { filled } from ${JSON.stringify(new URL("./data.ts", import.meta.url))};
    import { peakMemoryBytes } from ${JSON.stringify(import.meta.resolve("@khonsu/properties/peak-memory"))};
    const db = await SharedKhonsu.open({ watchHistoryCommits: 0 });
    await SharedKhonsu.join(db.handle);
    const { data, schema, constructor } = filled(1, 125_000);
    for (let i = 0; i < 1000; i++) {
      const copy = new constructor(schema, data.clone(data.type, 0, data.length, 0, [], [data.children[0].clone()]));
      await db.transact((tx) => tx.write("large", copy));
      await setImmediate();
    }
    console.log(peakMemoryBytes() / 2 ** 20);`;
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
  // A gigabyte was written. The peak is about 200 MB, and over 500 if the collector gets little CPU time.
  expect(Number(stdout)).toBeLessThan(800);
});
