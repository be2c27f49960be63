/** The plugin keeps the logs of a node apart, and refuses what would lose or fork one. */
import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LogApplication } from "@khonsu/cluster";
import { expect, test } from "vitest";
import { SingleNodeConsensus } from "../src/plugin.ts";

const self = { node: 1, incarnation: 1 };
const application: LogApplication = { apply: () => {}, save: () => [], restore: () => {} };

test("a dropped log cannot be restarted, and the others keep their entries", async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), "plugin-"));
  const logs = new SingleNodeConsensus({ data: directory.path, bootstrap: [self] });
  await logs.start();
  for (const group of [1, 10]) {
    const log = await logs.open(group, application, { self, start: { kind: "found", voters: [self] } });
    await log.propose(Uint8Array.of(group));
  }
  await logs.drop(1);
  expect(logs.report(1)).toBeUndefined();
  await logs.close();
  await logs.start();
  const restart = (group: number) => logs.open(group, application, { self, start: { kind: "restart" } });
  await expect(restart(1)).rejects.toMatchObject({ code: "KHONSU_IDENTITY_MISMATCH" });
  await restart(10);
  expect(logs.report(10)).toEqual({ role: "leader", applied: 1, leader: 1 });
  await logs.close();
});

test("a node that joins, or bootstraps with others, is refused", () => {
  for (const bootstrap of [undefined, [self, { ...self, node: 2 }]])
    expect(() => new SingleNodeConsensus({ data: "unused", bootstrap })).toThrow("exactly one node");
});
